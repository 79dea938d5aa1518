#include "cli/project_files.h"

#include <cstdlib>
#include <filesystem>

#include "base/base64.h"
#include "cli/process.h"
#include "docker/compose_project.h"

namespace cli {
namespace {

// Paths start at the root of this machine, so that a project may refer to "../shared".
std::string projectPath(const std::string& given) {
  return std::filesystem::absolute(given).lexically_normal().string().substr(1);
}

std::vector<docker::FileEntry> localFilesAt(const std::string& path) {
  namespace fs = std::filesystem;
  const fs::path top = "/" + path;
  if (fs::is_regular_file(top)) return {{path, fs::file_size(top)}};
  std::vector<docker::FileEntry> files;
  std::error_code error;
  if (!fs::is_directory(top)) return files;
  // A directory that cannot be read holds a container's data, as does one that is too large.
  for (fs::recursive_directory_iterator each(top, error), end;
       !error && each != end && files.size() <= docker::maxProjectFiles; each.increment(error)) {
    if (each->path().filename() == ".git") each.disable_recursion_pending();
    if (!each->is_regular_file()) continue;
    if (::access(each->path().c_str(), R_OK) != 0) return {{path, docker::maxProjectBytes + 1}};
    files.push_back({each->path().string().substr(1), each->file_size()});
  }
  if (error) return {{path, docker::maxProjectBytes + 1}};
  return files;
}

}  // namespace

bool writeLocalProject(Context& context, base::JsonWriter& json) {
  const std::string here = docker::resolvePath("", projectPath(".")).value_or("");
  const std::string piped = *docker::resolvePath(here, "stdin.yaml");
  docker::Files files;
  Words composeFiles, extra;
  for (const std::string& each : context.values("compose-file")) {
    composeFiles.push_back(each == "-" ? piped : projectPath(each));
    files[composeFiles.back()] = readInput(each, docker::maxProjectBytes);
  }
  if (composeFiles.empty())
    composeFiles = docker::defaultComposeFiles(
        here, [](const std::string& path) { return std::filesystem::exists("/" + path); });
  if (composeFiles.empty()) return false;
  for (const std::string& each : context.values("include")) {
    if (!std::filesystem::exists(each)) throw std::runtime_error(each + " does not exist");
    extra.push_back(projectPath(each));
  }
  docker::ProjectSearch search(composeFiles, extra, localFilesAt);
  for (Words paths; !(paths = search.next(files)).empty();) {
    for (const std::string& each : paths) {
      if (!files.contains(each)) files[each] = readInput("/" + each, docker::maxProjectBytes);
    }
  }
  for (const std::string& each : search.tooLarge())
    printWarnings(context, {"/" + each + " is not sent, because it is unreadable or exceeds the " +
                            "limit of 512 KiB in 256 files; the service does not see its content"});
  std::string root = docker::directoryOf(composeFiles.front());
  for (const auto& each : files) {
    while (!docker::isWithin(each.first, root)) root = docker::directoryOf(root);
  }
  const size_t skipped = root.empty() ? 0 : root.size() + 1;
  json.object("BinaryFiles");
  for (const auto& [path, content] : files)
    json.member(path.substr(skipped), base::toBase64(content));
  json.endObject().list("ComposeFiles");
  for (const std::string& each : composeFiles) json.value(each.substr(skipped));
  json.endList().object("Environment");
  for (const std::string& name : search.variables()) {
    // On the server, PWD is the project's directory.
    if (const char* value = std::getenv(name.c_str()); value && name != "PWD")
      json.member(name, value);
  }
  json.endObject();
  return true;
}

}  // namespace cli
