#include "workloads/apps/anonymous_volumes.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/url.h"
#include "docker/mount_source.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {
namespace {

constexpr const char* anonymousVolumeRemedy = "; mount a named volume there to keep its data";
constexpr const char* anonymousDatabaseRemedy =
    "; dump it, mount a named volume there, deploy with --force, and restore the dump";

struct AnonymousUser {
  cluster::Node node;
  std::string container, inspection;
};

// Returns the running tasks. With `orEnded`, the newest task that has a container takes their place
// if there are none.
std::vector<const services::Task*> currentTasksOf(const Site& site,
                                                  const services::Service& service, bool orEnded) {
  std::vector<const services::Task*> running;
  const services::Task* ended = nullptr;
  for (const auto& [id, task] : site.services.directory.tasksOf(service.id)) {
    if (task.state == services::State::running) running.push_back(&task);
    if (services::isOver(task.state) && !task.container.empty() &&
        (!ended || task.created > ended->created))
      ended = &task;
  }
  if (running.empty() && orEnded && ended) running.push_back(ended);
  return running;
}

// Returns the inspection of a task's container that has an anonymous volume, if there is one.
base::Task<AnonymousUser> inspectAnonymousUser(Site site, const services::Service* service,
                                               bool orEnded) {
  if (!service) co_return AnonymousUser();
  for (const services::Task* task : currentTasksOf(site, *service, orEnded)) {
    const catalog::ContainerIndex::Entry* entry = site.context.index.find(task->container).entry;
    if (!entry || std::ranges::none_of(entry->second.volumes, docker::isAnonymousVolume)) continue;
    const std::optional<cluster::Node> node = site.context.locator.node(entry->second.owner);
    if (!node || !node->up) continue;
    AnonymousUser user{*node, task->container, ""};
    const catalog::NodeReply reply =
        co_await site.context.nodeClient.inspect(*node, user.container);
    if (reply.done) user.inspection = reply.body;
    co_return user;
  }
  co_return AnonymousUser();
}

// Returns the paths in a mount at which PostgreSQL, MySQL, MariaDB or MongoDB keep a small file.
std::vector<std::string> databaseMarkersIn(const std::string& mount, const JsonEdit& container) {
  std::vector<std::string> paths;
  for (const char* each : {"/PG_VERSION", "/auto.cnf", "/aria_log_control", "/WiredTiger"})
    paths.push_back(mount + each);
  constexpr std::string_view variable = "PGDATA=";
  for (const std::string& each : base::texts(container["Config"], "Env")) {
    if (!each.starts_with(std::string(variable) + mount + "/")) continue;
    const std::string directory = each.substr(variable.size()) + "/";
    const auto isCloser = [&](const Json& other) {
      const std::string target = plainText(at(other, "Destination"));
      return target.size() > mount.size() && directory.starts_with(target + "/");
    };
    if (std::ranges::none_of(base::elements(container["Mounts"]), isCloser))
      paths.push_back(directory + "PG_VERSION");
  }
  return paths;
}

base::Task<bool> hasAnyFile(Site site, AnonymousUser user, std::vector<std::string> paths) {
  for (const std::string& each : paths) {
    const std::string target =
        "/containers/" + user.container + "/archive?path=" + base::encodeQueryValue(each);
    const catalog::NodeReply reply = co_await site.context.nodeClient.get(user.node, target);
    if (reply.done) co_return true;
  }
  co_return false;
}

struct AnonymousVolume {
  std::string name, path;
  bool hasDatabase = false;

  std::string describe(const std::string& service) const {
    return "service " + service + (hasDatabase ? ": the database at " : ": the files at ") + path +
           (hasDatabase ? " is" : " are") + " in the anonymous volume " + name;
  }
};

base::Task<std::vector<AnonymousVolume>> anonymousVolumesOf(Site site,
                                                            const services::Service* service,
                                                            bool orEnded) {
  const AnonymousUser user = co_await inspectAnonymousUser(site, service, orEnded);
  const JsonEdit running(user.inspection);
  std::vector<AnonymousVolume> volumes;
  for (const Json& each : base::elements(running["Mounts"])) {
    AnonymousVolume volume{plainText(at(each, "Name")), plainText(at(each, "Destination"))};
    if (!docker::isAnonymousVolume(volume.name)) continue;
    volume.hasDatabase = co_await hasAnyFile(site, user, databaseMarkersIn(volume.path, running));
    volumes.push_back(std::move(volume));
  }
  co_return volumes;
}

bool removesTasks(const Change& change) {
  return change.removesObject() || std::ranges::any_of(change.fields, [](const FieldChange& each) {
           return each.name == "Replicas" && each.after.value_or("0") == "0";
         });
}

}  // namespace

base::Task<> warnOfAnonymousVolumes(Site site, const Stacks& stacks, const StackSpecs& wanted,
                                    Plan& plan) {
  for (const Change& change : plan.changes) {
    const bool isGone = removesTasks(change);
    if (change.kind != "service" || !(change.restarts || change.createsObject() || isGone))
      continue;
    const std::string text =
        wanted.services.contains(change.name) ? wanted.services.at(change.name) : "";
    const std::vector<AnonymousVolume> volumes =
        co_await anonymousVolumesOf(site, stacks.service(change.name), false);
    for (const AnonymousVolume& each : volumes) {
      if (text.contains(each.name)) continue;
      std::string message = each.describe(change.name);
      message += isGone ? ", which is deleted with its task" : ", which its next task does not get";
      message += each.hasDatabase ? anonymousDatabaseRemedy : anonymousVolumeRemedy;
      (each.hasDatabase ? plan.needsForce : plan.warnings).push_back(std::move(message));
    }
    const JsonEdit spec(text);
    for (const Json& each : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
      if (volumes.empty() && base::text(each, "Type") == "volume" &&
          base::text(each, "Source").empty())
        plan.warnings.push_back("service " + change.name + ": each task gets an empty volume at " +
                                plainText(at(each, "Target")) + anonymousVolumeRemedy);
    }
  }
}

base::Task<> refuseToStopAnonymousDatabase(Site site, const Stacks& stacks, std::string service) {
  const services::Service* stopped = stacks.service(service);
  // A database that has just crashed has its only copy in the volume of its last task.
  const bool orEnded =
      stopped && !services::isJob(stopped->asked.mode) && stopped->asked.replicas > 0;
  const std::vector<AnonymousVolume> volumes = co_await anonymousVolumesOf(site, stopped, orEnded);
  const auto found = std::ranges::find(volumes, true, &AnonymousVolume::hasDatabase);
  if (found != volumes.end())
    throw base::ApiError(409, found->describe(service) +
                                  ", which a stop deletes; move it to a named volume, or give it "
                                  "up with \"docker service scale " +
                                  service + "=0\", and scale it back after the start");
}

}  // namespace apps
