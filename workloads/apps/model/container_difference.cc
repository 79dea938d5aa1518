#include "workloads/apps/model/container_difference.h"

#include <algorithm>

#include "base/text.h"
#include "docker/create_request.h"
#include "docker/image_reference.h"
#include "docker/loopback_address.h"
#include "docker/mount_source.h"
#include "labels/routes.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/specs.h"

namespace apps {
namespace {

// A service's spec escapes these, because it takes them for a template.
bool hasTemplateBraces(const std::string& text) {
  return text.contains("{{");
}

std::string nameOfVariable(const std::string& entry) {
  return entry.substr(0, entry.find('='));
}

std::string differentVariable(const Json& task, const JsonEdit& container, const JsonEdit& image) {
  const std::vector<std::string> wanted = base::texts(task, "Env"),
                                 running = base::texts(container.json(), "Env"),
                                 defaults = base::texts(image["Config"], "Env");
  for (const std::string& each : wanted) {
    if (each.contains('=') && !hasTemplateBraces(each) && !std::ranges::contains(running, each))
      return "another value of the variable " + nameOfVariable(each);
  }
  if (image["Config"].IsNull()) return {};
  for (const std::string& each : running) {
    // Compose adds the proxies of the client's configuration.
    const bool isOwn = each.contains('=') && !std::ranges::contains(defaults, each) &&
                       !base::lowered(nameOfVariable(each)).ends_with("_proxy");
    if (isOwn && !hasTemplateBraces(each) && !std::ranges::contains(wanted, each))
      return "no variable " + nameOfVariable(each);
  }
  return {};
}

bool hasPrefix(const std::string& key, std::initializer_list<std::string_view> prefixes) {
  return std::ranges::any_of(prefixes, [&key](auto each) { return key.starts_with(each); });
}

// Compose and drover add labels of their own. Of drover's, these decide who reaches a service, and
// how its data is protected.
bool isComparedLabel(const std::string& key) {
  return !hasPrefix(key, {"com.docker.", "desktop.docker.io/", "drover.", "io.drover."}) ||
         hasPrefix(key, {"io.drover.lb.", "io.drover.publish.", "io.drover.policy.",
                         "io.drover.backup.", "io.drover.snapshot.", "io.drover.failover.",
                         "io.drover.replica.", "io.drover.cron."});
}

// A port label alone would be a new route, which serves every host.
bool isPortOfRoute(const std::string& key, const Labels& running) {
  constexpr std::string_view option = "port";
  if (!key.ends_with(".port")) return false;
  const std::string prefix =
      key.starts_with("traefik.") ? "traefik." : key.substr(0, key.size() - option.size());
  return std::ranges::any_of(
      running, [&prefix](const auto& each) { return each.first.starts_with(prefix); });
}

std::string differentLabel(const Json& task, const JsonEdit& container, const JsonEdit& image) {
  const Labels wanted = textMembers(base::child(task, "Labels")),
               running = textMembers(container["Labels"]),
               defaults = textMembers(image["Config.Labels"]);
  // A stack may need a label for the port that the container's routes have by default.
  const std::vector<uint16_t> exposed =
      labels::routeSource(docker::CreateRequest(container.text()), "").tcpPorts;
  const std::string defaultPort = std::to_string(exposed.empty() ? 80 : exposed.front());
  for (const auto& [key, value] : wanted) {
    if (!running.contains(key)) {
      if (configuresRoute(key) && !(isPortOfRoute(key, running) && value == defaultPort))
        return "the additional label " + key;
    } else if (isComparedLabel(key) && running.at(key) != value && !hasTemplateBraces(value)) {
      return "another value of the label " + key;
    }
  }
  if (image["Config"].IsNull()) return {};
  for (const auto& [key, value] : running) {
    const bool isOfImage = defaults.contains(key) && defaults.at(key) == value;
    if (isComparedLabel(key) && !isOfImage && !wanted.contains(key)) return "no label " + key;
  }
  return {};
}

// What the service does not set comes from its image.
std::string differentProcess(const Json& task, const JsonEdit& container, const JsonEdit& image) {
  const Json& defaults = image["Config"];
  const auto differs = [&defaults](const auto& wanted, const auto& running, const auto& ofImage) {
    return wanted.empty() ? !defaults.IsNull() && !running.empty() && running != ofImage
                          : wanted != running;
  };
  if (differs(base::texts(task, "Args"), base::texts(container.json(), "Cmd"),
              base::texts(defaults, "Cmd")))
    return "another command";
  // One empty word resets the entrypoint.
  const std::vector<std::string> entrypoint = base::texts(task, "Command");
  if ((entrypoint.empty() || !entrypoint.front().empty()) &&
      differs(entrypoint, base::texts(container.json(), "Entrypoint"),
              base::texts(defaults, "Entrypoint")))
    return "another entrypoint";
  if (differs(base::text(task, "User"), base::text(container.json(), "User"),
              base::text(defaults, "User")))
    return "another user";
  const auto directory = [](const Json& object, const char* name) {
    const std::string_view path = base::text(object, name);
    return path.empty() ? std::string() : docker::cleanSource(path);
  };
  const std::string running = directory(container.json(), "WorkingDir"),
                    wanted = directory(task, "Dir");
  // The root directory is the default of an image that names none.
  if ((running != "/" || !wanted.empty()) &&
      differs(wanted, running, directory(defaults, "WorkingDir")))
    return "another working directory";
  return {};
}

std::string differentLimit(const JsonEdit& service, const JsonEdit& container) {
  const Json& host = container["HostConfig"];
  if (base::isTrue(service["TaskTemplate.ContainerSpec"], "ReadOnly") !=
      base::isTrue(host, "ReadonlyRootfs"))
    return "another value of read_only";
  const uint64_t wanted = base::number(service["TaskTemplate.Resources.Limits"], "MemoryBytes"),
                 running = base::number(host, "Memory");
  return wanted != 0 && (running == 0 || wanted < running) ? "a lower memory limit" : "";
}

std::string additionalPort(const JsonEdit& service, const docker::CreateRequest& container) {
  const std::vector<docker::PortBinding> bound = container.portBindings();
  for (const Json& port : base::elements(service["EndpointSpec.Ports"])) {
    const std::string target = std::to_string(base::number(port, "TargetPort")),
                      published = std::to_string(base::number(port, "PublishedPort"));
    const auto isSame = [&](const docker::PortBinding& each) {
      return each.port.substr(0, each.port.find('/')) == target &&
             (published == "0" || each.hostPort == published || each.hostPort.contains('-'));
    };
    if (std::ranges::none_of(bound, isSame))
      return "the additional published port " + (published == "0" ? target : published);
  }
  return {};
}

std::string unpublishedPort(const JsonEdit& service, const docker::CreateRequest& container) {
  if (container.networkMode() == "host") return {};  // the engine ignores its ports
  Labels given = textMembers(service["TaskTemplate.ContainerSpec.Labels"]);
  const JsonEdit host(given["io.drover.host-config"]);
  const std::vector<docker::PortBinding> bound =
      docker::CreateRequest(JsonEdit().set("HostConfig", host).text()).portBindings();
  for (const docker::PortBinding& each : container.portBindings()) {
    // The engine chooses a port that is empty, 0 or a range.
    if (each.hostPort.empty() || each.hostPort == "0" || each.hostPort.contains('-')) continue;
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
    if (!std::ranges::contains(sources, volume, &Labels::value_type::second))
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

bool configuresRoute(const std::string& key) {
  return hasPrefix(key, {"traefik.", "io.drover.lb."});
}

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
  const JsonEdit defaults(image);
  for (const std::string& each :
       {differentProcess(task, running, defaults), differentVariable(task, running, defaults),
        differentLabel(task, running, defaults), unpublishedPort(spec, request),
        additionalPort(spec, request), missingMount(task, request, volumes),
        differentLimit(spec, running)}) {
    if (!each.empty()) return each;
  }
  return {};
}

}  // namespace apps
