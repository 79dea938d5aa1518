#include "workloads/apps/model/route_ports.h"

namespace apps {
namespace {

void exposePort(JsonEdit& request, const std::string& port) {
  request.setMember("ExposedPorts", port, JsonEdit().json());
}

std::string targetOfServicePort(const Json& port) {
  const std::string protocol(base::text(port, "Protocol"));
  return std::to_string(base::number(port, "TargetPort")) + "/" +
         (protocol.empty() ? "tcp" : protocol);
}

// Returns what decides a task's routes, as a create request.
JsonEdit routedPartOfTask(const JsonEdit& service) {
  Labels all = textMembers(service["TaskTemplate.ContainerSpec.Labels"]);
  const JsonEdit host(std::string(
      base::text(service["TaskTemplate.ContainerSpec.Labels"], "io.drover.host-config")));
  all.merge(textMembers(service["Labels"]));
  JsonEdit request;
  request.setLabels("Labels", all)
      .setTexts("Env", base::texts(service["TaskTemplate.ContainerSpec"], "Env"));
  for (const Json& port : base::elements(service["EndpointSpec.Ports"])) {
    if (base::text(port, "PublishMode") == "host") exposePort(request, targetOfServicePort(port));
  }
  for (const auto& each : membersOf(host["PortBindings"])) exposePort(request, each.first);
  return request;
}

}  // namespace

std::optional<labels::RouteMove> routeMoveFromContainer(const JsonEdit& service,
                                                        const std::string& container,
                                                        const JsonEdit& image) {
  // Without the image's ports, every route on one of them would seem to move.
  if (image["Config"].IsNull()) return std::nullopt;
  JsonEdit task = routedPartOfTask(service);
  for (const auto& each : membersOf(image["Config.ExposedPorts"])) exposePort(task, each.first);
  JsonEdit earlier(task.text());
  earlier.erase("ExposedPorts");
  const JsonEdit running(container);
  for (const auto& each : membersOf(running["ExposedPorts"])) exposePort(earlier, each.first);
  return labels::findRouteMove(earlier.text(), task.text());
}

std::optional<labels::RouteMove> routeMoveToNodePort(const JsonEdit& service, const Json& expose) {
  const JsonEdit task = routedPartOfTask(service);
  if (task["ExposedPorts"].IsNull()) return std::nullopt;
  JsonEdit container(task.text());
  for (const Json& port : base::elements(service["EndpointSpec.Ports"]))
    exposePort(container, targetOfServicePort(port));
  for (const Json& port : base::elements(expose)) exposePort(container, plainText(port));
  return labels::findRouteMove(container.text(), task.text());
}

std::optional<labels::RouteMove> routeMoveByUpdate(const JsonEdit& running,
                                                   const JsonEdit& wanted) {
  // A route in the service's own labels does not follow the ports of its tasks, but a port there
  // holds for a route in its containers' labels.
  const auto routedPart = [](const JsonEdit& service) {
    Labels ports = textMembers(service["Labels"]);
    std::erase_if(ports, [](const auto& each) { return !each.first.ends_with(".port"); });
    JsonEdit copy(service.text());
    copy.erase("Labels");
    copy.setLabels("Labels", ports);
    return routedPartOfTask(copy).text();
  };
  return labels::findRouteMove(routedPart(running), routedPart(wanted));
}

std::string routeMoveWarning(const labels::RouteMove& move) {
  return "its route uses port " + std::to_string(move.to) + " instead of " +
         std::to_string(move.from) +
         ", unless the image exposes a lower one; set the route's port with a label";
}

}  // namespace apps
