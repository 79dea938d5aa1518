#include "apps/anonymous_volumes.h"

#include <algorithm>

#include "apps/model/json_edit.h"

namespace apps {
namespace {

constexpr const char* anonymousVolumeRemedy = "; mount a named volume there to keep its data";

// The engine gives an anonymous volume 64 hexadecimal digits as its name.
bool isAnonymousName(std::string_view name) {
  return name.size() == 64 && name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// Returns the inspection of a task's container that has an anonymous volume, or an empty string.
base::Task<std::string> inspectAnonymousUser(Site site, const services::Service* service) {
  if (!service) co_return "";
  for (const auto& [id, task] : site.services.directory.tasksOf(service->id)) {
    const catalog::ContainerIndex::Entry* entry =
        task.state == services::State::running ? site.context.index.find(task.container).entry
                                               : nullptr;
    if (!entry || std::ranges::none_of(entry->second.volumes, isAnonymousName)) continue;
    const std::optional<cluster::Node> node = site.context.locator.node(entry->second.owner);
    if (!node || !node->up) continue;
    const catalog::NodeReply reply =
        co_await site.context.nodeClient.inspect(*node, task.container);
    co_return reply.done ? reply.body : "";
  }
  co_return "";
}

}  // namespace

base::Task<> warnOfAnonymousVolumes(Site site, const Stacks& stacks, const StackSpecs& wanted,
                                    Plan& plan) {
  for (const Change& change : plan.changes) {
    if (change.kind != "service" || !(change.restarts || change.createsObject())) continue;
    const JsonEdit spec(wanted.services.at(change.name));
    const std::string subject = "service " + change.name;
    const std::string body = co_await inspectAnonymousUser(site, stacks.service(change.name));
    const JsonEdit running(body);
    for (const Json& each : base::elements(running["Mounts"])) {
      if (!isAnonymousName(base::text(each, "Name"))) continue;
      plan.warnings.push_back(subject + ": the files at " + plainText(at(each, "Destination")) +
                              " are in the anonymous volume " + plainText(at(each, "Name")) +
                              ", which its next task does not get" + anonymousVolumeRemedy);
    }
    for (const Json& each : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
      if (body.empty() && base::text(each, "Type") == "volume" &&
          base::text(each, "Source").empty())
        plan.warnings.push_back(subject + ": each task gets an empty volume at " +
                                plainText(at(each, "Target")) + anonymousVolumeRemedy);
    }
  }
}

}  // namespace apps
