#include "workloads/apps/tools/compose.h"

#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>

#include "base/api_error.h"
#include "base/sandbox.h"
#include "base/yaml_tree.h"
#include "docker/env_file.h"
#include "docker/project_search.h"
#include "labels/text.h"
#include "workloads/apps/model/compose_errors.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/mapping.h"
#include "workloads/apps/model/working_directory.h"
#include "workloads/apps/tools/cli_plugin.h"
#include "workloads/apps/tools/shipped_files.h"

namespace apps {
namespace {

constexpr const char* pythonProgram = "/usr/bin/python3";

std::string findCompose(std::string configured) {
  if (auto found = findCliPlugin("compose", std::move(configured))) return *found;
  throw base::ApiError(501,
                       "Compose 2 is not installed on this node; install the package "
                       "docker-compose-plugin or docker-compose 2, or set compose_program");
}

bool isYamlFile(const docker::ComposeProject& project, const std::string& path) {
  return path.ends_with(".yml") || path.ends_with(".yaml") ||
         std::ranges::contains(project.composeFiles, path);
}

// Compose would use its whole time and memory on such a file.
void refuseYamlBombs(const docker::ComposeProject& project) {
  for (const auto& [path, text] : project.files) {
    if (!isYamlFile(project, path)) continue;
    const auto parsed = base::parseYamlDocuments(text);
    if (parsed.status().code() == 413) throw base::ApiError(400, path + ": " + parsed.why());
  }
}

// Returns the warnings of a program that has succeeded, and otherwise throws its error.
std::vector<std::string> warningsOfRun(const std::string& name, const base::CommandResult& result,
                                       const std::string& directory) {
  if (result.status == base::timedOutStatus)
    throw base::ApiError(400, name + " did not finish reading the files in 10 s");
  std::vector<std::string> warnings;
  std::string error, output = result.err.substr(0, 16'000);
  RE2::GlobalReplace(&output, RE2::QuoteMeta(directory) + "/(project/|env/)?", "");
  for (const labels::Part& each : labels::parts(output, '\n')) {
    std::string line(each.text), message;
    if (RE2::FullMatch(line, R"(time=\S+ level=\w+ msg=("(?:[^"\\]|\\.)*").*)", &message)) {
      line = plainText(base::parseJson(message));
      if (!line.contains("`version` is obsolete")) warnings.push_back(line);
    } else if (!line.empty()) {
      warnings.push_back(line);
      error.append(error.empty() ? "" : " ").append(line);
    }
  }
  if (result.status == 0) return warnings;
  if (const size_t start = error.rfind(name + ": "); start != error.npos)
    error.erase(0, start + name.size() + 2);  // the script's warnings come first
  if (error.empty() || result.status > 128 || error.contains("out of memory"))
    error = name + " failed with status " + std::to_string(result.status) +
            "; the files may exceed its limits on memory or output";
  if (RE2::PartialMatch(error, "permission denied|no such file|not found"))
    error += "; a stack can read only the files that were sent with it";
  throw base::ApiError(400, error.substr(0, 1000));
}

// Replaces the Compose file with the one that rancher-compose generates. Returns its warnings.
base::Task<std::vector<std::string>> convertRancherFiles(base::Loop& loop,
                                                         const base::SandboxDirectory& directory,
                                                         const docker::ComposeProject& project,
                                                         std::string name) {
  if (::access(pythonProgram, X_OK) != 0)
    throw base::ApiError(501, "Rancher's templates need the package python3-yaml on this node");
  const std::string file = "project/" + project.composeFiles.front();
  base::SandboxedCommand command{
      .words = {pythonProgram, "-I",
                directory.write("rancher-compose", shippedFiles("rancher-compose").at("")), "-f",
                directory.path() + "/" + file, "-p", name, "--variables",
                directory.write("variables.json",
                                JsonEdit().setLabels("", project.variables).text()),
                "--catalog", "convert"},
      .workingDirectory = docker::directoryOf(file),
      .readable = {"/usr/lib"}};
  const base::CommandResult result =
      co_await base::runSandboxed(loop, directory, std::move(command));
  std::vector<std::string> warnings = warningsOfRun("rancher-compose", result, directory.path());
  directory.write(file, result.out);
  co_return warnings;
}

// Variables go through files, so that none of them can affect the program itself. They come both
// before the project's env files, which may use them, and after those, which they override. Within
// a file, Compose would use an overridden value, so it gets copies without those assignments.
std::vector<std::string> envFileOptions(const base::SandboxDirectory& directory,
                                        const docker::ComposeProject& project,
                                        const docker::EnvFiles& selected) {
  const std::string text = docker::envFileOf(project.variables);
  const std::string own =
      *docker::resolvePath(docker::directoryOf(project.composeFiles.front()), ".env");
  if (std::ranges::none_of(project.files,
                           [&](const auto& each) { return docker::isWithin(each.first, own); }))
    directory.write("project/" + own, text);
  const std::string variables = "--env-file=" + directory.write("variables.env", text);
  std::vector<std::string> options{variables};
  docker::Variables overriding = project.variables;
  overriding.emplace("PWD", ".");
  auto add = [&](const std::string& path) {
    options.push_back("--env-file=" +
                      directory.write("env/" + path,
                                      docker::hideAssignments(project.files.at(path), overriding)));
  };
  if (!selected.outer.empty()) {
    add(selected.outer);
    // Only the names matter here, and Compose reports an invalid file.
    static_cast<void>(docker::readEnvFile(project.files.at(selected.outer),
                                          docker::ProjectOptions().variables, overriding));
  }
  for (const std::string& each : selected.named.value_or(std::vector{own})) {
    if (project.files.contains(each)) add(each);
  }
  options.push_back(variables);
  return options;
}

docker::ProjectSearch searchProject(const std::string& stack,
                                    const docker::ComposeProject& project) {
  docker::ProjectOptions options{
      .stack = stack, .composeFiles = project.composeFiles, .envFiles = project.envFiles};
  options.variables = [&project](const std::string& name) {
    return docker::findVariable(project.variables, name);
  };
  return docker::searchFiles(project.files, std::move(options));
}

// Returns an empty string if Compose does not tell its version.
base::Task<std::string> composeVersion(base::Loop& loop, const base::SandboxDirectory& directory,
                                       std::string program) {
  base::SandboxedCommand command{.words = {std::move(program), "version", "--short"}};
  const base::CommandResult result =
      co_await base::runSandboxed(loop, directory, std::move(command));
  std::string version;
  RE2::PartialMatch(result.out, R"(^v?([\w.+~-]{1,40}))", &version);
  co_return version;
}

// Compose does not print the content of a secret that comes from a variable. This further Compose
// file makes it print those variables. Returns an empty string if there are none.
std::string lookupFileOf(const docker::ComposeProject& project) {
  JsonEdit file;
  for (const auto& [path, text] : project.files) {
    if (!isYamlFile(project, path)) continue;
    const auto documents = base::parseYamlDocuments(text);
    if (!documents.ok() || documents.value().empty()) continue;
    for (const DataNames& names : dataKinds) {
      for (const base::YamlNode& each : documents.value().front()[names.composeKey].items) {
        const std::string& name = each["environment"].text;
        if (RE2::FullMatch(name, R"([A-Za-z_]\w*)"))
          file.setMember("x-values", name, textValue("${" + name + "-}"));
      }
    }
  }
  return file["x-values"].IsNull() ? std::string() : file.text();
}

}  // namespace

base::Task<LoadedProject> loadProject(base::Loop& loop, std::string program, std::string stack,
                                      const docker::ComposeProject& project) {
  refuseYamlBombs(project);
  const std::string name = docker::composeProjectName(stack);
  const docker::ProjectSearch search = searchProject(stack, project);
  program = findCompose(std::move(program));
  base::SandboxedCommand command{
      .words = {program, "--project-name=" + name},
      .environment = {"COMPOSE_EXPERIMENTAL_GIT_REMOTE=0", "COMPOSE_EXPERIMENTAL_OCI_REMOTE=0"},
      .workingDirectory = docker::directoryOf("project/" + project.composeFiles.front())};
  // In memory, because the files may contain secrets.
  const base::SandboxDirectory directory("/dev/shm", base::sandboxUser);
  for (const auto& [path, content] : project.files) directory.write("project/" + path, content);
  const std::string marked = markDirectory(directory.path() + "/" + command.workingDirectory);
  if (!project.variables.contains("PWD")) command.environment.push_back("PWD=" + marked);
  LoadedProject loaded;
  if (project.isRancher)
    loaded.warnings = co_await convertRancherFiles(loop, directory, project, name);
  std::vector<std::string>& words = command.words;
  for (std::string& each : envFileOptions(directory, project, search.envFiles()))
    words.push_back(std::move(each));
  for (const std::string& each : project.composeFiles)
    words.push_back("--file=" + directory.path() + "/project/" + each);
  for (const std::string& each : project.profiles) words.push_back("--profile=" + each);
  // Compose 2.26 rejects a file with an empty list if it has to merge another file into it.
  if (const std::string lookup = lookupFileOf(project); !lookup.empty())
    words.push_back("--file=" + directory.write("values.json", lookup));
  words.insert(words.end(), {"config", "--format=json", "--no-path-resolution"});
  base::CommandResult result = co_await base::runSandboxed(loop, directory, std::move(command));
  std::string version;
  if (result.status != 0 && mayNeedNewerCompose(result.err))
    version = co_await composeVersion(loop, directory, program);
  try {
    for (std::string& each : warningsOfRun("Compose", result, directory.path()))
      loaded.warnings.push_back(std::move(each));
  } catch (const base::ApiError& error) {
    throw base::ApiError(
        error.status(),
        withComposeVersion(withYamlFile(error.what(), project.files, search.documents()), version));
  }
  loaded.warnings.insert(loaded.warnings.end(), search.warnings().begin(), search.warnings().end());
  if (!base::hasLandlock())
    loaded.warnings.emplace_back(
        "this node's kernel has no Landlock, so Compose can read its world-readable files");
  // Compose makes the paths of included and extended files absolute.
  const std::string projectDirectory = docker::directoryOf(project.composeFiles.front());
  std::string root = ".";
  for (std::string rest = projectDirectory; !rest.empty(); rest = docker::directoryOf(rest))
    root += "/..";
  std::string json =
      withWorkingDirectory(std::move(result.out), marked, project.variables, loaded.warnings);
  loaded.json = replaced(std::move(json), directory.path() + "/project", root);
  co_return loaded;
}

}  // namespace apps
