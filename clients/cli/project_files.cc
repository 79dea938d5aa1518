#include "clients/cli/project_files.h"

#include <cstdlib>
#include <filesystem>

#include "base/base64.h"
#include "clients/cli/local_mounts.h"
#include "clients/cli/process.h"
#include "docker/project_search.h"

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

// Returns the variables of --set, of the shell, and those that the stack keeps, in the order in
// which the server applies them.
docker::VariableLookup localVariables(const Context& context, docker::Variables kept) {
  docker::Variables given;
  for (const std::string& each : context.values("set")) {
    const auto [name, value] = splitPair(each);
    given[name] = value;
  }
  for (const std::string& each : context.values("unset")) kept.erase(each);
  return [given = std::move(given),
          kept = std::move(kept)](const std::string& name) -> std::optional<std::string_view> {
    if (given.contains(name)) return given.at(name);
    if (const char* value = std::getenv(name.c_str())) return value;
    return docker::findVariable(kept, name);
  };
}

// Reads the files that the flags name, because they may be pipes.
docker::ProjectOptions readNamedFiles(const Context& context, docker::Files& files) {
  const std::string here = docker::resolvePath("", projectPath(".")).value_or("");
  docker::ProjectOptions options{.stack = context.operands[0], .directory = here, .isLocal = true};
  for (const std::string& each : namedComposeFiles(context)) {
    options.composeFiles.push_back(each == "-" ? *docker::resolvePath(here, "stdin.yaml")
                                               : projectPath(each));
    files[options.composeFiles.back()] = readInput(each, docker::maxProjectBytes);
  }
  Words envFiles;
  for (const std::string& each : context.values("env-file")) {
    const std::string piped = "piped-" + std::to_string(envFiles.size() + 1) + ".env";
    envFiles.push_back(std::filesystem::is_regular_file(each) ? projectPath(each)
                                                              : *docker::resolvePath(here, piped));
    files[envFiles.back()] = readInput(each, docker::maxProjectBytes);
  }
  if (!envFiles.empty()) options.envFiles.named = std::move(envFiles);
  for (const std::string& each : context.values("include")) {
    if (!std::filesystem::exists(each)) throw std::runtime_error(each + " does not exist");
    options.extra.push_back(projectPath(each));
  }
  return options;
}

}  // namespace

Words namedComposeFiles(const Context& context) {
  if (context.has("file") && context.has("compose-file"))
    throw UsageError("-f and -c mean the same; use one of them for all files");
  return context.values(context.has("file") ? "file" : "compose-file");
}

std::optional<LocalProject> addLocalProject(Context& context, docker::Variables kept,
                                            api::Deploy& deploy) {
  docker::Files files;
  docker::ProjectOptions options = readNamedFiles(context, files);
  options.variables = localVariables(context, kept);
  const Words excluded = excludedPaths(context);
  docker::ProjectSearch search(std::move(options), [&](const std::string& path) {
    if (files.contains(path)) return std::vector<docker::FileEntry>{{path, files.at(path).size()}};
    std::vector<docker::FileEntry> found = localFilesAt(path);
    // A file that the project names itself, such as .env, is needed although no mount gets it.
    std::erase_if(found, [&](const docker::FileEntry& each) {
      return each.path != path && isExcluded("/" + each.path, excluded);
    });
    return found;
  });
  for (Words paths; !(paths = search.next(files)).empty();) {
    for (const std::string& each : paths) {
      if (!files.contains(each)) files[each] = readInput("/" + each, docker::maxProjectBytes);
    }
  }
  const Words& composeFiles = search.composeFiles();
  if (composeFiles.empty()) return std::nullopt;
  Words mounted;
  for (const std::string& each : search.binds()) mounted.push_back("/" + each);
  for (const std::string& each : context.values("include"))
    mounted.push_back("/" + docker::resolvePath("", projectPath(each)).value_or(""));
  addLocalMounts(context, context.operands[0], "/" + docker::directoryOf(composeFiles.front()),
                 mounted, deploy);
  std::string root = docker::directoryOf(composeFiles.front());
  for (const auto& each : files) {
    while (!docker::isWithin(each.first, root)) root = docker::directoryOf(root);
  }
  const size_t skipped = root.empty() ? 0 : root.size() + 1;
  const auto relative = [skipped](Words paths) {
    for (std::string& each : paths) each.erase(0, skipped);
    return paths;
  };
  api::TextMap& encoded = deploy.binaryFiles.emplace();
  for (const auto& [path, content] : files) encoded[path.substr(skipped)] = base::toBase64(content);
  deploy.composeFiles = relative(composeFiles);
  if (const auto& named = search.envFiles().named) deploy.envFiles = relative(*named);
  if (const std::string& outer = search.envFiles().outer; !outer.empty())
    deploy.outerEnvFile = outer.substr(skipped);
  for (const std::string& name : search.variables()) {
    if (name == "PWD") {
      deploy.environment[std::string(docker::clientDirectoryVariable)].text =
          base::encodeJson("/" + docker::directoryOf(composeFiles.front()));
    } else if (const char* value = std::getenv(name.c_str());
               value && name != docker::clientDirectoryVariable) {
      deploy.environment[name].text = base::encodeJson(std::string(value));
    }
  }
  LocalProject project{std::move(files), composeFiles,      search.envFiles(), {},
                       std::move(kept),  search.documents()};
  for (const std::string& each : context.values("set"))
    project.given.insert_or_assign(splitPair(each).first, splitPair(each).second);
  for (const std::string& each : context.values("unset")) project.kept.erase(each);
  // Compose passes its variables on to programs, and other users may have stored these.
  std::erase_if(project.kept,
                [&search](const auto& each) { return !search.variables().contains(each.first); });
  return project;
}

}  // namespace cli
