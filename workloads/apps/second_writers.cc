#include "workloads/apps/second_writers.h"

#include <algorithm>
#include <vector>

#include "base/api_error.h"
#include "base/text.h"
#include "cluster/catalog/container_spec.h"
#include "docker/mount_source.h"
#include "labels/routes.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

using ContainerEntry = catalog::ContainerIndex::Entry;
using SharingRisk = Overlap::Risk;

void dropSources(Writer& writer, const std::string& spec) {
  for (const auto& each : writerOfService(spec).sources) writer.sources.erase(each.first);
}

// A service of a deploy, with three views of its data.
struct WantedWriter {
  Writer all;
  Writer started;  // without what the stack's tasks write to now
  Writer added;    // also without what its stopped services have
};

std::vector<WantedWriter> wantedWriters(const StackSpecs& wanted, const StackSpecs& live) {
  std::vector<WantedWriter> writers;
  for (const auto& service : wanted.services) {
    if (!wantsTasks(service.second)) continue;
    const Writer all = writerOfService(service.second);
    writers.push_back({all, all, all});
    if (all.sources.empty()) continue;
    for (const auto& each : live.services) {
      if (wantsTasks(each.second)) dropSources(writers.back().started, each.second);
      dropSources(writers.back().added, each.second);
    }
  }
  return writers;
}

// An engine starts a stopped container with the restart policy "always" when it boots.
bool runsUnasked(const ContainerEntry& container, const cluster::Records& records) {
  if (container.second.running) return true;
  const cluster::Record* spec =
      records.find(container.second.owner, catalog::specRecordOf(container.first));
  return spec && docker::CreateRequest(spec->value).restartPolicy() == "always";
}

std::optional<Overlap> forbiddenOverlap(const WantedWriter& service, const Writer& container,
                                        bool runs) {
  const auto atLeast = [&container](const Writer& writer, SharingRisk risk) {
    const std::optional<Overlap> overlap = overlapOf(writer, container);
    return overlap && overlap->risk >= risk ? overlap : std::nullopt;
  };
  if (container.kind != Writer::Kind::compose)
    return runs ? atLeast(service.started, SharingRisk::certain) : std::nullopt;
  // One "docker compose start" would run the stopped containers of the stack's own project.
  const bool isOwn = isOneProject(service.all, container);
  if (!runs && !isOwn) return std::nullopt;
  // The user may have gone back to Compose while the service had no task.
  const bool isTwin = runs && container.service == service.all.service;
  std::optional<Overlap> overlap =
      isTwin ? atLeast(service.all, SharingRisk::certain) : std::nullopt;
  if (!overlap)
    overlap = atLeast(service.started, isOwn ? SharingRisk::possible : SharingRisk::likely);
  // Another project, such as one for backups, may have shared it before the stack was stopped.
  if (!overlap) overlap = atLeast(service.added, SharingRisk::possible);
  return overlap && overlap->isCopy && !runs ? std::nullopt : overlap;
}

// Returns what the container runs and why that may do harm, or an empty string.
std::string doubtAbout(const WantedWriter& service, const Writer& container) {
  if (container.kind != Writer::Kind::compose) return {};
  if (isOneProject(service.all, container) && container.service == service.all.service)
    return "service " + container.service + " too, so clients would still reach its version";
  const std::optional<Overlap> overlap = overlapOf(service.added, container);
  if (!overlap || overlap->risk == SharingRisk::possible) return {};
  return "service " + container.service + " with " + overlap->data() +
         " on another node, which would be a second writer if that is shared storage";
}

std::string wayToShare(const Overlap& overlap) {
  return overlap.risk == SharingRisk::likely
             ? "; if the two services share it on purpose, rename one of them"
             : "";
}

std::string whyNotBesideContainer(const Writer& container, const Overlap& overlap,
                                  const std::string& node) {
  const std::string harm =
      " uses " + (overlap.isCopy ? "the directory of " + overlap.data() : overlap.data()) +
      " on node " + node + ", and two writers would damage the data; ";
  if (container.kind != Writer::Kind::compose)
    return "container " + container.service + harm + "remove that container, and deploy again";
  return "the Compose project " + container.project + harm +
         "to convert the project to a stack, run \"docker compose -p " + container.project +
         " down\", which keeps its volumes, and deploy again" + wayToShare(overlap);
}

void refuseBesideStack(const Writer& container, const Writer& service) {
  if (service.kind != Writer::Kind::stack) return;
  const std::optional<Overlap> overlap = overlapOf(service, container);
  if (!overlap || overlap->risk == SharingRisk::possible) return;
  const std::string& stack = service.project;
  throw base::ApiError(
      409, (overlap->isCopy ? "the data of " : "") + overlap->data() + " is in use by stack " +
               stack + ", so Compose project " + container.project +
               " would start a second writer on it; update the stack with \"docker drover stack " +
               "deploy " + stack + "\", or first run \"docker drover stack stop " + stack + "\"" +
               (overlap->isCopy ? ", after which Compose would use its own, older files" : "") +
               wayToShare(*overlap));
}

// Returns a source that a running task has and its service gives up, and that `gainer` begins to
// write to. Returns an empty string if there is none.
std::string sourceTakenOver(const Writer& task, const std::string& nextSpec, const Writer& gainer) {
  Writer released = task;
  dropSources(released, nextSpec);
  const auto found = std::ranges::find_if(released.sources, [&gainer](const auto& each) {
    return gainer.sources.contains(each.first) && !docker::isSystemPath(each.first);
  });
  return found == released.sources.end() ? std::string() : found->first;
}

}  // namespace

Writer ClusterContainers::writerOf(const ContainerEntry& container) const {
  const cluster::Record* record = records.find(
      container.second.owner, std::string(catalog::containerRecords) + container.first);
  return onNode(
      writerOfContainer(container.second, record ? std::string_view(record->value) : "{}"),
      container.second.owner);
}

Writer ClusterContainers::onNode(Writer writer, const cluster::NodeId& id) const {
  for (const cluster::Node& node : nodes.nodes()) {
    if (node.id == id) writer.node = {std::string(id.text()), base::lowered(node.name)};
  }
  return writer;
}

void refuseBesideContainers(const ClusterContainers& containers, const StackSpecs& wanted,
                            const StackSpecs& live) {
  std::vector<WantedWriter> writers = wantedWriters(wanted, live);
  std::erase_if(writers, [](const WantedWriter& each) { return each.all.sources.empty(); });
  if (writers.empty()) return;
  for (const cluster::Node& node : containers.nodes.nodes()) {
    for (const auto& [id, entry] : containers.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (catalog::findLabel(facts.labels, services::label::taskId) ||
          (facts.volumes.empty() && facts.binds.empty()) ||
          isOfProject(facts, containers.absentProject))
        continue;
      const Writer container = containers.writerOf(*entry);
      const bool runs = runsUnasked(*entry, containers.records);
      for (const WantedWriter& each : writers) {
        if (const std::optional<Overlap> overlap = forbiddenOverlap(each, container, runs))
          throw base::ApiError(409, whyNotBesideContainer(container, *overlap, node.name));
      }
    }
  }
}

void checkRunningProjects(const ClusterContainers& containers, const StackSpecs& wanted,
                          const StackSpecs& live, Plan& plan) {
  std::vector<WantedWriter> writers = wantedWriters(wanted, live);
  for (const cluster::Node& node : containers.nodes.nodes()) {
    for (const auto& [id, entry] : containers.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (!facts.running || !catalog::findLabel(facts.labels, "com.docker.compose.config-hash") ||
          isOfProject(facts, containers.absentProject))
        continue;
      const std::string* oneOff = catalog::findLabel(facts.labels, "com.docker.compose.oneoff");
      const auto isRouteLabel = [](const auto& each) {
        return labels::mayAskForRoutes(each.first);
      };
      if (oneOff && *oneOff == "True" && std::ranges::none_of(facts.labels, isRouteLabel)) continue;
      Writer container = containers.writerOf(*entry);
      container.node.clear();
      for (const WantedWriter& each : writers) {
        const std::string doubt = doubtAbout(each, container);
        if (doubt.empty()) continue;
        plan.needsForce.push_back("the Compose project " + container.project + " runs " + doubt +
                                  "; run \"docker compose -p " + container.project +
                                  " down\", or deploy with --force");
        return;
      }
    }
  }
}

void checkHandovers(const ClusterContainers& containers, const StackSpecs& wanted,
                    const StackSpecs& live, Plan& plan) {
  std::map<std::string, Writer> gainers;
  for (const auto& [name, spec] : wanted.services) {
    Writer writer = writerOfService(spec);
    if (const auto before = live.services.find(name);
        before != live.services.end() && wantsTasks(before->second))
      dropSources(writer, before->second);
    if (wantsTasks(spec) && !writer.sources.empty()) gainers.emplace(name, std::move(writer));
  }
  if (gainers.empty()) return;
  for (const cluster::Node& node : containers.nodes.nodes()) {
    for (const auto& [id, entry] : containers.index.of(node.id)) {
      const std::string* service =
          catalog::findLabel(entry->second.labels, services::label::serviceName);
      const auto next = service ? wanted.services.find(*service) : wanted.services.end();
      if (!entry->second.running || next == wanted.services.end() || !wantsTasks(next->second))
        continue;
      const Writer task = containers.writerOf(*entry);
      for (const auto& [name, gainer] : gainers) {
        const std::string source = sourceTakenOver(task, next->second, gainer);
        if (source.empty()) continue;
        std::string why = "service " + name + " would start on " + Overlap{.source = source}.data();
        why += " while the present task of service " + *service + " still writes to it";
        why += "; deploy the change to " + *service + " by itself first";
        // If the update of the old service fails, its earlier version returns to the database.
        if (task.sources.at(source) && gainer.sources.at(source)) throw base::ApiError(409, why);
        why += ", or deploy with --force";
        if (!std::ranges::contains(plan.needsForce, why)) plan.needsForce.push_back(why);
      }
    }
  }
}

void refuseBesideStacks(const Writer& container, const ClusterContainers& containers,
                        const services::ServiceDirectory& directory) {
  if (container.kind != Writer::Kind::compose || container.sources.empty()) return;
  for (const auto& [id, service] : directory.services()) {
    if (wantsTasks(service.spec)) refuseBesideStack(container, writerOfService(service.spec));
  }
  for (const cluster::Node& node : containers.nodes.nodes()) {
    for (const auto& [id, entry] : containers.index.of(node.id)) {
      if (entry->second.running && catalog::findLabel(entry->second.labels, stackLabel))
        refuseBesideStack(container, containers.writerOf(*entry));
    }
  }
}

void checkUpdateOrder(const services::Service& service, Plan& plan) {
  const auto isDatabase = [](const auto& each) { return each.second; };
  if ((service.asked.update.startsFirst || service.asked.rollback.startsFirst) &&
      std::ranges::any_of(writerOfService(service.spec).sources, isDatabase))
    plan.needsForce.push_back("service " + service.asked.name +
                              " has the order start-first, so each update would run two databases "
                              "on the same files; use stop-first, or deploy with --force");
}

void checkOwnDatabases(const StackSpecs& wanted, const StackSpecs& live, Plan& plan) {
  for (auto one = wanted.services.begin(); one != wanted.services.end(); ++one) {
    if (writerOfService(one->second).sources.empty()) continue;
    const auto before = live.services.find(one->first);
    if (const std::string source = replicatedDatabase(one->second);
        !source.empty() && (before == live.services.end() ||
                            replicatedDatabase(startedSpec(before->second)) != source))
      plan.needsForce.push_back("the replicas of service " + one->first +
                                " could run two databases on " + Overlap{.source = source}.data() +
                                "; use one replica, put {{.Task.Slot}} into the name of a volume, "
                                "or deploy with --force");
    for (auto two = std::next(one); two != wanted.services.end(); ++two) {
      const std::string source = sharedDatabase(one->second, two->second);
      const auto hasIt = [&](const std::string& name) {
        return live.services.contains(name) &&
               writerOfService(live.services.at(name)).sources.contains(source);
      };
      if (source.empty() || (hasIt(one->first) && hasIt(two->first))) continue;
      plan.needsForce.push_back("services " + one->first + " and " + two->first +
                                " would run two databases on " + Overlap{.source = source}.data() +
                                "; give each its own volume, add :ro, or deploy with --force");
    }
  }
}

void refuseSecondReplica(const std::string& spec, const services::Service& stored) {
  const std::string source = replicatedDatabase(spec);
  if (source.empty() || replicatedDatabase(startedSpec(stored.spec)) == source) return;
  // The user may have scaled it down for a moment.
  if (!stored.previous.empty() && replicatedDatabase(stored.previous) == source) return;
  throw base::ApiError(409, "the replicas of service " + stored.asked.name +
                                " could run two databases on " + Overlap{.source = source}.data() +
                                "; keep one replica, or, if each node has its own data, add "
                                "--replicas-max-per-node 1");
}

void refuseCloneOfDatabase(const std::string& spec, const services::Service& original) {
  const std::string source = sharedDatabase(spec, original.spec);
  if (source.empty()) return;
  throw base::ApiError(409, "service " + original.asked.name +
                                " and its clone would run two databases on " +
                                Overlap{.source = source}.data() +
                                "; update the service itself, or create one with another volume");
}

void checkOtherServices(const StackSpecs& wanted, const services::ServiceDirectory& directory,
                        Plan& plan) {
  for (const auto& [name, spec] : wanted.services) {
    const Writer own = writerOfService(spec);
    if (own.sources.empty() || !wantsTasks(spec)) continue;
    const services::Service* stored = directory.service(name).object;
    for (const auto& [id, other] : directory.services()) {
      Writer rival = writerOfService(other.spec);
      if (rival.project == plan.stack || !wantsTasks(other.spec)) continue;
      // One that has not changed since this service was stopped has shared its data before.
      if (stored && stored->asked.name == name &&
          (wantsTasks(stored->spec) || other.updated < stored->updated))
        dropSources(rival, stored->spec);
      const std::optional<Overlap> overlap = overlapOf(own, rival);
      if (!overlap || overlap->risk == SharingRisk::possible) continue;
      std::string message = "service " + other.asked.name + " writes to " + overlap->source +
                            " too, and two writers can damage the data";
      // Services with different constraints may have the directory on different nodes.
      if (overlap->source.starts_with('/') && !hasSameConstraints(spec, other.spec)) {
        plan.warnings.push_back(std::move(message));
      } else {
        plan.needsForce.push_back(
            message + "; stop that service, give each its own volume, or deploy with --force");
      }
    }
  }
}

}  // namespace apps
