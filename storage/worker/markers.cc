#include "storage/worker/markers.h"

#include <filesystem>

#include "base/offload.h"
#include "base/private_file.h"
#include "cluster/catalog/object_store.h"

namespace storage {

std::string newMarker(const std::string& directory, const std::string& prefix) {
  return directory + "/" + prefix + catalog::randomId();
}

base::Task<> writeMarker(base::Loop& loop, std::string path, std::string content) {
  std::function<void()> write = [path, content] {
    std::filesystem::create_directories(std::filesystem::path(path).parent_path());
    base::writePrivateFile(path, content);
  };
  co_await base::runOffLoop(loop, std::move(write));
}

// A file with an extension is one that is being written.
std::vector<std::string> leftMarkers(const std::string& directory, const std::string& prefix,
                                     const std::set<std::string>& inUse) {
  std::vector<std::string> markers;
  std::error_code missing;
  for (const auto& file : std::filesystem::directory_iterator(directory, missing)) {
    const std::string name = file.path().filename();
    if (name.starts_with(prefix) && !file.path().has_extension() && !inUse.contains(file.path()))
      markers.push_back(file.path());
  }
  return markers;
}

}  // namespace storage
