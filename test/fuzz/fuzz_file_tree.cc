// Any bytes as the text of a tree, a pack of objects, and an image's /etc/passwd in an archive. A
// tree that is accepted goes round, and none of its paths leaves it.

#include "docker/compose_project.h"
#include "docker/file_tree.h"
#include "test/fuzz/feed.h"
#include "workloads/services/spec/image_user.h"

#include <string>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  docker::unpack(text);
  services::resolveUser(text.substr(0, text.find('\n')), services::firstFileOfArchive(text));
  const std::optional<docker::FileTree> tree = docker::decodeTree(text);
  if (!tree) return 0;
  const std::string again = docker::encodeTree(*tree);
  fuzz::require(again.size() > docker::maxObjectBytes || docker::decodeTree(again) == tree);
  for (const auto& each : *tree) {
    fuzz::require(docker::resolvePath("", each.first) == each.first);
    fuzz::require(each.first.empty() || tree->at(docker::parentPath(each.first)).isDirectory());
  }
  return 0;
}
