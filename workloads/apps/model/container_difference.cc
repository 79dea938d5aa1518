#include "workloads/apps/model/container_difference.h"

#include <algorithm>
#include <array>

#include "base/text.h"
#include "docker/create_request.h"
#include "docker/image_reference.h"
#include "docker/loopback_address.h"
#include "docker/mount_source.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/specs.h"

namespace apps {
namespace {

// A service's spec escapes these, because it takes them for a template.
bool hasTemplateBraces(const std::string& text) {
  return text.find("{{") != text.npos;
}

std::string nameOfVariable(const std::string& entry) {
  return entry.substr(0, entry.find('='));
}

std::string differentVariable(const Json& task, const JsonEdit& container, const JsonEdit& image) {
  const std::vector<std::string> wanted = base::texts(task, "Env"),
                                 running = base::texts(container.json(), "Env"),
                                 defaults = base::texts(image["Config"], "Env");
  for (const std::string& each : wanted) {
    if (each.find('=') != each.npos && !hasTemplateBraces(each) &&
        std::ranges::count(running, each) == 0)
      return "another value of the variable " + nameOfVariable(each);
  }
  if (image["Config"].IsNull()) return {};
  for (const std::string& each : running) {
    // Compose adds the proxies of the client's configuration.
    const bool isOwn = each.find('=') != each.npos && std::ranges::count(defaults, each) == 0 &&
                       !base::lowered(nameOfVariable(each)).ends_with("_proxy");
    if (isOwn && !hasTemplateBraces(each) && std::ranges::count(wanted, each) == 0)
      return "no variable " + nameOfVariable(each);
  }
  return {};
}

// These decide who reaches a service, and how its data is protected.
bool isComparedLabel(const std::string& key) {
  return std::ranges::any_of(
      std::array{"traefik.", "io.drover.lb.", "io.drover.publish.", "io.drover.policy.",
                 "io.drover.backup.", "io.drover.snapshot."},
      [&key](const char* prefix) { return key.starts_with(prefix); });
}

std::string differentLabel(const Json& task, const JsonEdit& container) {
  const Labels running = textMembers(container["Labels"]);
  for (const auto& [key, value] : textMembers(base::child(task, "Labels"))) {
    if (isComparedLabel(key) && running.contains(key) && running.at(key) != value)
      return "another value of the label " + key;
  }
  return {};
}

std::string unpublishedPort(const JsonEdit& service, const docker::CreateRequest& container) {
  Labels given = textMembers(service["TaskTemplate.ContainerSpec.Labels"]);
  const JsonEdit host(given["io.drover.host-config"]);
  const std::vector<docker::PortBinding> bound =
      docker::CreateRequest(JsonEdit().set("HostConfig", host).text()).portBindings();
  for (const docker::PortBinding& each : container.portBindings()) {
    // The engine chooses a port that is empty, 0 or a range.
    if (each.hostPort.empty() || each.hostPort == "0" ||
        each.hostPort.find('-') != std::string::npos)
      continue;
    const bool isLoopback = docker::isLoopbackAddress(each.hostIp);
    const bool isEverywhere =
        each.hostIp.empty() || each.hostIp == "0.0.0.0" || each.hostIp == "::";
    const auto isBound = [&](const docker::PortBinding& own) {
      return own.hostPort == each.hostPort && docker::isLoopbackAddress(own.hostIp) == isLoopback &&
             (isEverywhere || isLoopback || own.hostIp == each.hostIp);
    };
    const auto isPublished = [&](const Json& port) {
      return isEverywhere && std::to_string(base::number(port, "PublishedPort")) == each.hostPort;
    };
    if (std::ranges::any_of(bound, isBound) ||
        std::ranges::any_of(base::elements(service["EndpointSpec.Ports"]), isPublished))
      continue;
    if (isLoopback) return "no loopback port " + each.hostPort;
    return ("no published port " + each.hostPort).append(isEverywhere ? "" : " on " + each.hostIp);
  }
  return {};
}

std::string missingMount(const Json& task, const docker::CreateRequest& container,
                         std::span<const std::string> volumes) {
  Labels sources;
  for (const Json& mount : base::elements(task, "Mounts")) {
    sources[docker::cleanSource(base::text(mount, "Target"))] =
        docker::cleanSource(base::text(mount, "Source"));
  }
  for (const std::string& volume : volumes) {
    if (std::ranges::count(sources, volume, &Labels::value_type::second) == 0)
      return "no mount of the volume " + volume;
  }
  // Compose passes secrets and configs as bind mounts.
  const bool hasFiles =
      !base::elements(task, "Secrets").empty() || !base::elements(task, "Configs").empty();
  for (const auto& [target, source] : container.mountTargets()) {
    if (sources.contains(target) ? sources.at(target) != source : !hasFiles)
      return ("no mount of " + source).append(" at ").append(target);
  }
  return {};
}

}  // namespace

std::string differenceFromContainer(const std::string& service, const std::string& container,
                                    const std::string& image,
                                    std::span<const std::string> volumes) {
  const JsonEdit spec(service), running(container);
  const docker::CreateRequest request(container);
  const Json& task = spec["TaskTemplate.ContainerSpec"];
  // The label has the image as the file names it, without a digest that the deploy has added.
  const std::string name(base::text(spec["Labels"], stackImageLabel));
  if (docker::listedImageName(name) != docker::listedImageName(request.image()))
    return "the image " + name + " instead of " + request.image();
  const std::vector<std::string> command = base::texts(task, "Args");
  if (!command.empty() && command != base::texts(running.json(), "Cmd")) return "another command";
  // One empty word resets the entrypoint.
  const std::vector<std::string> entrypoint = base::texts(task, "Command");
  if (!entrypoint.empty() && !entrypoint.front().empty() &&
      entrypoint != base::texts(running.json(), "Entrypoint"))
    return "another entrypoint";
  const std::string user(base::text(task, "User"));
  if (!user.empty() && user != base::text(running.json(), "User")) return "the user " + user;
  for (const std::string& each :
       {differentVariable(task, running, JsonEdit(image)), differentLabel(task, running),
        unpublishedPort(spec, request), missingMount(task, request, volumes)}) {
    if (!each.empty()) return each;
  }
  return {};
}

}  // namespace apps
