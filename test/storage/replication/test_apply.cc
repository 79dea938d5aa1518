#include <criterion/criterion.h>

#include "storage/replication/attributes.h"
#include "test/storage/replication/sync.h"

Test(apply, a_hostile_stream_changes_nothing_outside) {
  using enum replication::Operation::Kind;
  using replication::Operation;
  const test::TempDir temporary;
  const std::string outside = temporary / "outside", file = outside + "/file";
  test::putFile(file, "secret");
  const test::Tree before = test::treeOf(outside);
  struct stat status {};
  status.st_uid = ::getuid();
  status.st_gid = ::getgid();
  status.st_mode = 0777;
  const std::string open = replication::readAttributes(-1, status);
  const Operation::Kind link = Operation::Kind::symlink, erase = Operation::Kind::remove;
  const Operation write{data, "", 0, 0, "x"};

  struct Case {
    bool isAccepted;
    std::vector<Operation> operations;
  };
  const std::vector<Case> cases{
      {false, {{createFile, "../outside/file", 1}, write}},
      {false, {{createFile, file, 1}, write}},
      {false, {{erase, ".."}}},
      {false, {{erase, ""}}},
      {false, {{erase, std::string_view("..\0x", 4)}}},
      {false, {{attributes, "..", 0, 0, open}}},
      {false, {{createFile, "toDirectory/file", 1}, write}},
      {false, {{erase, "toDirectory/file"}}},
      {false, {{directory, "toDirectory/new"}}},
      {false, {{special, "toDirectory/new", S_IFIFO}}},
      {false, {{attributes, "toDirectory/file", 0, 0, open}}},
      {false, {{updateFile, "toFile", 1}, write}},
      {false, {{hardLink, "x", 0, 0, "../outside/file"}}},
      {false, {{hardLink, "x", 0, 0, file}}},
      {false, {{hardLink, "x", 0, 0, "toDirectory/file"}}},
      {false, {{hardLink, "x", 0, 0, "toFile"}, {updateFile, "x", 1}, write}},
      {false, {{special, "x", S_IFIFO}, {updateFile, "x", 1}, write}},
      {false, {write}},
      {false, {{createFile, "x", 0}, write}},
      {false,
       {{directory, "d"},
        {createFile, "d/file"},
        {link, "d", 0, 0, outside},
        {createFile, "d/file"}}},
      // These act on the link itself.
      {true, {{attributes, "toFile", 0, 0, open}, {attributes, "toDirectory", 0, 0, open}}},
      {true, {{createFile, "toFile", 1}, write}},
      {true, {{erase, "toDirectory"}}},
      {true, {{directory, "toDirectory"}, {createFile, "toDirectory/file"}}},
  };
  for (size_t i = 0; i < cases.size(); i++) {
    const base::Fd root = replication::createDirectory(temporary / std::to_string(i));
    replication::Applier applier(root.get());
    replication::BatchWriter out([&](std::string_view batch) {
      for (const Operation& each : replication::decodeOperations(batch)) applier.apply(each);
    });
    out.add({link, "toDirectory", 0, 0, "../outside"});
    out.add({link, "toFile", 0, 0, file});
    for (const Operation& each : cases[i].operations) out.add(each);
    const std::string error = test::errorOf([&] { out.flush(); });
    cr_assert_eq(error.empty(), cases[i].isAccepted, "case %zu: %s", i, error.c_str());
    test::requireTree(outside, before);
    cr_assert_eq(std::filesystem::hard_link_count(file), 1);
  }
}
