#include "apps/tools/compose.h"

#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>

#include "apps/model/json_edit.h"
#include "apps/model/mapping.h"
#include "apps/tools/shipped_files.h"
#include "base/api_error.h"
#include "base/sandbox.h"
#include "base/yaml_tree.h"
#include "labels/text.h"

namespace apps {
namespace {

constexpr const char* pythonProgram = "/usr/bin/python3";

std::string findCompose(std::string configured) {
  if (!configured.empty()) {
    if (::access(configured.c_str(), X_OK) == 0) return configured;
    throw base::ApiError(501, "cannot run " + configured + "; check the setting compose_program");
  }
  for (const char* directory :
       {"/usr/local/lib", "/usr/local/libexec", "/usr/lib", "/usr/libexec"}) {
    std::string path = std::string(directory) + "/docker/cli-plugins/docker-compose";
    if (::access(path.c_str(), X_OK) == 0) return path;
  }
  throw base::ApiError(501,
                       "Compose 2 is not installed on this node; install the package "
                       "docker-compose-plugin or docker-compose 2, or set compose_program");
}

bool isYamlFile(const docker::ComposeProject& project, const std::string& path) {
  return path.ends_with(".yml") || path.ends_with(".yaml") ||
         std::ranges::count(project.composeFiles, path) > 0;
}

// Compose would use its whole time and memory on such a file.
void refuseYamlBombs(const docker::ComposeProject& project) {
  for (const auto& [path, text] : project.files) {
    if (!isYamlFile(project, path)) continue;
    const auto parsed = base::parseYamlDocuments(text);
    if (parsed.status().code() == 413) throw base::ApiError(400, path + ": " + parsed.why());
  }
}

std::string envFileOf(const docker::Variables& variables) {
  std::string file;
  for (const auto& [name, value] : variables) {
    if (!RE2::FullMatch(name, R"([\w.-]+)"))
      throw base::ApiError(400, "a variable's name must have only letters, digits and \"_.-\"");
    file += name + "=\"";
    for (const char each : value) {
      if (each == '\\' || each == '"' || each == '$' || each == '\n' || each == '\r') file += '\\';
      file += each == '\n' ? 'n' : each == '\r' ? 'r' : each;
    }
    file += "\"\n";
  }
  return file;
}

// Returns the warnings of a program that has succeeded, and otherwise throws its error.
std::vector<std::string> warningsOfRun(const std::string& name, const base::CommandResult& result,
                                       const std::string& directory) {
  if (result.status == base::timedOutStatus)
    throw base::ApiError(400, name + " did not finish reading the files in 10 s");
  std::vector<std::string> warnings;
  std::string error, output = result.err.substr(0, 16'000);
  RE2::GlobalReplace(&output, RE2::QuoteMeta(directory) + "/(project/)?", "");
  for (const labels::Part& each : labels::parts(output, '\n')) {
    std::string line(each.text), message;
    if (RE2::FullMatch(line, R"(time=\S+ level=\w+ msg=("(?:[^"\\]|\\.)*").*)", &message)) {
      line = plainText(base::parseJson(message));
      if (line.find("`version` is obsolete") == line.npos) warnings.push_back(line);
    } else if (!line.empty()) {
      warnings.push_back(line);
      error.append(error.empty() ? "" : " ").append(line);
    }
  }
  if (result.status == 0) return warnings;
  if (const size_t start = error.rfind(name + ": "); start != error.npos)
    error.erase(0, start + name.size() + 2);  // the script's warnings come first
  if (error.empty() || result.status > 128 || error.find("out of memory") != error.npos)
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
// before the project's .env file, which may use them, and after it, which they override.
std::vector<std::string> envFileOptions(const base::SandboxDirectory& directory,
                                        const docker::ComposeProject& project) {
  const std::string text = envFileOf(project.variables);
  const std::string own =
      *docker::resolvePath(docker::directoryOf(project.composeFiles.front()), ".env");
  if (!project.files.contains(own)) directory.write("project/" + own, text);
  const std::string variables = directory.write("variables.env", "PWD=.\n" + text);
  return {"--env-file=" + variables, "--env-file=" + directory.path() + "/project/" + own,
          "--env-file=" + variables};
}

// Compose does not print the content of a secret that comes from a variable. This further Compose
// file makes it print those variables.
std::string lookupFileOf(const docker::ComposeProject& project) {
  JsonEdit file(R"({"x-values":{}})");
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
  return file.text();
}

}  // namespace

base::Task<LoadedProject> loadProject(base::Loop& loop, std::string program, std::string stack,
                                      const docker::ComposeProject& project) {
  refuseYamlBombs(project);
  const std::string name = projectNameOf(stack);
  base::SandboxedCommand command{
      .words = {findCompose(std::move(program)), "--project-name=" + name},
      .environment = {"COMPOSE_EXPERIMENTAL_GIT_REMOTE=0", "COMPOSE_EXPERIMENTAL_OCI_REMOTE=0"},
      .workingDirectory = docker::directoryOf("project/" + project.composeFiles.front())};
  // In memory, because the files may contain secrets.
  const base::SandboxDirectory directory("/dev/shm", base::sandboxUser);
  for (const auto& [path, content] : project.files) directory.write("project/" + path, content);
  LoadedProject loaded;
  if (project.isRancher)
    loaded.warnings = co_await convertRancherFiles(loop, directory, project, name);
  std::vector<std::string>& words = command.words;
  for (std::string& each : envFileOptions(directory, project)) words.push_back(std::move(each));
  for (const std::string& each : project.composeFiles)
    words.push_back("--file=" + directory.path() + "/project/" + each);
  for (const std::string& each : project.profiles) words.push_back("--profile=" + each);
  words.push_back("--file=" + directory.write("values.json", lookupFileOf(project)));
  words.insert(words.end(), {"config", "--format=json", "--no-path-resolution"});
  base::CommandResult result = co_await base::runSandboxed(loop, directory, std::move(command));
  for (std::string& each : warningsOfRun("Compose", result, directory.path()))
    loaded.warnings.push_back(std::move(each));
  if (!base::hasLandlock())
    loaded.warnings.emplace_back(
        "this node's kernel has no Landlock, so Compose can read its world-readable files");
  // Compose makes the paths of included and extended files absolute.
  const std::string projectDirectory = docker::directoryOf(project.composeFiles.front());
  std::string root = ".";
  for (std::string rest = projectDirectory; !rest.empty(); rest = docker::directoryOf(rest))
    root += "/..";
  loaded.json = replaced(std::move(result.out), directory.path() + "/project", root);
  co_return loaded;
}

}  // namespace apps
