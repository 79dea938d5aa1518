#include "clients/cli/local_build.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <ostream>
#include <random>

#include "base/yaml_tree.h"
#include "clients/cli/process.h"
#include "docker/built_image.h"
#include "docker/env_file.h"

namespace cli {
namespace {

std::string writeTemporaryFile(const TemporaryDirectory& directory, const std::string& name,
                               std::string_view content) {
  std::string path = directory.path() + "/" + name;
  if (!(std::ofstream(path) << content << std::flush))
    throw std::runtime_error("cannot write " + path);
  return path;
}

// A service that names an image keeps that name too, because another Dockerfile may start from it.
std::string tagOverrides(std::span<const api::PlannedBuild> builds, api::TextMap& tags) {
  std::random_device random;
  const std::string tag =
      std::string(docker::temporaryTagPrefix) + std::to_string(random()) + std::to_string(random());
  base::JsonWriter json;
  json.object().object("services");
  for (const api::PlannedBuild& each : builds) {
    if (!docker::isBuiltImage(each.repository) || each.service.starts_with('-'))
      throw std::runtime_error("the server has planned an invalid build");
    // Services such as a_b and a-b share a repository.
    const std::string name = each.repository + ":" + tag + "-" + std::to_string(tags.size());
    tags[each.service] = name;
    json.object(each.service);
    if (each.hasImage) {
      json.object("build").members("tags", Words{name}).endObject();
    } else {
      json.member("image", name);
    }
    json.endObject();
  }
  return json.endObject().endObject().text();
}

Words composeFileOptions(const LocalProject& project, const TemporaryDirectory& directory) {
  const std::string root = docker::directoryOf(project.composeFiles.front());
  Words options{"--project-directory=/" + root};
  // A file that came through a pipe cannot be read again.
  const auto add = [&](const char* flag, const std::string& path) {
    if (std::filesystem::is_regular_file("/" + path) && !path.starts_with("dev/")) {
      options.push_back(flag + ("/" + path));
    } else if (project.files.contains(path)) {
      options.push_back(flag + writeTemporaryFile(directory, std::to_string(options.size()),
                                                  project.files.at(path)));
    }
  };
  for (const std::string& each : project.composeFiles) add("--file=", each);
  // The variables come both before the env files, which may use them, and after those.
  docker::Variables variables = project.given;
  variables.insert(project.kept.begin(), project.kept.end());
  const std::string own =
      "--env-file=" + writeTemporaryFile(directory, "variables.env", docker::envFileOf(variables));
  options.push_back(own);
  for (const std::string& each :
       project.envFiles.named.value_or(Words{*docker::resolvePath(root, ".env")}))
    add("--env-file=", each);
  if (!project.envFiles.outer.empty()) add("--env-file=", project.envFiles.outer);
  options.push_back(own);
  return options;
}

}  // namespace

bool mayBuild(const LocalProject& project) {
  const auto hasBuild = [](const base::YamlNode& file) {
    return std::ranges::any_of(file["services"].items,
                               [](const base::YamlNode& each) { return each.has("build"); });
  };
  return std::ranges::any_of(project.documents, [&](const std::string& path) {
    if (!project.files.contains(path)) return false;
    const auto documents = base::parseYamlDocuments(project.files.at(path));
    return documents.ok() && std::ranges::any_of(documents.value(), hasBuild);
  });
}

api::TextMap buildLocally(Context& context, const std::string& stack, const LocalProject& project,
                          std::span<const api::PlannedBuild> builds) {
  const Endpoint& endpoint = context.client.endpoint();
  Words command = endpoint.docker;
  if (!endpoint.socket.empty())
    command.insert(command.end(), {"--host", "unix://" + endpoint.socket});
  command.emplace_back("compose");
  Words probe = command;
  probe.emplace_back("version");
  const MemoryFile ignored;
  if (Process(probe, {ignored.fd(), ignored.fd(), ignored.fd()}).wait() != 0)
    throw std::runtime_error("building service " + printable(builds.front().service) +
                             " needs \"docker compose\" on this machine; install Compose and "
                             "Buildx, or deploy with --git");

  const TemporaryDirectory directory;
  api::TextMap tags;
  command.push_back("--project-name=" + docker::composeProjectName(stack));
  std::ranges::move(composeFileOptions(project, directory), std::back_inserter(command));
  command.push_back("--file=" +
                    writeTemporaryFile(directory, "tags.json", tagOverrides(builds, tags)));
  command.insert(command.end(), {"--profile=*", "build"});
  for (const api::PlannedBuild& each : builds) command.push_back(each.service);
  Words overridden;  // the shell's value would win over that of --set
  for (const auto& each : project.given) overridden.push_back(each.first);
  context.err.flush();
  if (Process(command, {STDIN_FILENO, STDERR_FILENO, STDERR_FILENO}, overridden).wait() != 0)
    throw std::runtime_error("the build has failed, so stack " + stack + " was not changed");
  return tags;
}

}  // namespace cli
