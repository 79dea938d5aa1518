#include "docker/file_tree.h"

#include <criterion/criterion.h>

#include "base/digest.h"

using docker::FileTree;
using docker::TreeEntry;

Test(file_tree, any_name_survives_the_text) {
  FileTree tree;
  docker::Objects chunks;
  const TreeEntry file =
      docker::fileEntry(std::string(docker::chunkBytes + 1, 'x'), 0751,
                        [&](const auto& name, std::string_view bytes) { chunks[name] = bytes; });
  cr_assert(docker::addEntry(tree, "a b/%\n\xff", file));
  cr_assert(docker::addEntry(tree, "link", {.kind = TreeEntry::Kind::link, .target = "../ x"}));
  cr_expect(docker::decodeTree(docker::encodeTree(tree)) == tree);
  cr_expect(chunks.size() == 2 && chunks.at(base::sha256("x")) == "x");
  cr_expect(docker::treeNameOf(docker::encodeTree(tree, "salt")) !=
            docker::treeNameOf(docker::encodeTree(tree)));
}

Test(file_tree, no_entry_leads_outside_of_the_tree) {
  const std::string root = "drover-tree 1 -\nd 755 0 0 /\n";
  cr_assert(docker::decodeTree(root + "l 777 0 0 /out /etc\nf 644 0 0 /empty 0\n"));
  for (const char* lines :
       {"l 777 0 0 /out /etc\nf 644 0 0 /out/passwd 0\n", "d 755 0 0 /..\n", "d 755 0 0 /%2e%2e\n",
        "d 755 0 0 //etc\n", "d 755 0 0 /a/b\n", "d 755 0 0 /a\nl 777 0 0 /a /etc\n",
        "d 755 0 0 /a%00\n", "f 4755 0 0 /setuid 0\n", "c 644 0 0 /device\n", "f 644 0 0 /a 1\n",
        "f 644 0 0 /a 1 ../other\n", "f 644 0 0 /a 268435457\n", "d 755 4294967295 0 /a\n"})
    cr_expect(!docker::decodeTree(root + lines), "%s", lines);
  cr_expect(!docker::decodeTree("drover-tree 1 -\nl 777 0 0 / /etc\n"));
}

Test(file_tree, parts_end_at_slashes) {
  FileTree tree;
  for (const char* path : {"a/x", "a.b", "a0", "ab/y"}) docker::addEntry(tree, path, {});
  cr_expect(docker::subtree(tree, "a") == (FileTree{{"", {}}, {"x", {}}}));
  docker::removeEntries(tree, "a");
  cr_expect(tree.size() == 5 && !tree.contains("a/x"));
  cr_expect(docker::mountNameOf("/home/app/www", "/home/app") == "./www");
  cr_expect(docker::mountNameOf("/home/shared", "/home/app") == "../shared");
  cr_expect(docker::mountNameOf("/home/app", "/home/app") == ".");
}

Test(file_tree, a_pack_has_only_objects_that_match_their_names) {
  std::string pack;
  docker::appendToPack(pack, base::sha256("a\nb"), "a\nb");
  docker::appendToPack(pack, docker::treeNameOf("tree"), "tree");
  cr_expect(docker::unpack(pack).value().at(base::sha256("a\nb")) == "a\nb");
  cr_expect(!docker::unpack(pack.substr(0, pack.size() - 1)));
  cr_expect(!docker::unpack(base::sha256("a") + " 1\nb"));
  cr_expect(!docker::unpack("../x 0\n"));
}
