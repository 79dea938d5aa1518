#include "storage/restored_workloads.h"

#include <rapidjson/pointer.h>

#include "base/size.h"
#include "base/url.h"
#include "storage/jobs/followers.h"
#include "storage/worker/waiting.h"
#include "workloads/services/spec/spec_json.h"

namespace storage {
namespace {

constexpr const char* heldConstraint = "node.id==awaiting-restore";

// A global service cannot be scaled to 0.
services::ServiceSpec withoutNodes(const std::string& text) {
  services::ServiceSpec spec(text);
  rapidjson::Value& constraints =
      rapidjson::Pointer("/TaskTemplate/Placement/Constraints").Create(spec.json);
  if (!constraints.IsArray()) constraints.SetArray();
  constraints.PushBack(rapidjson::StringRef(heldConstraint), spec.json.GetAllocator());
  return spec;
}

// A service that is stopped or scaled to 0 must find its directories when it is started again.
uint64_t slotsOf(const services::Service& service) {
  constexpr uint64_t maxSlots = 10'000;
  const rapidjson::Document spec = base::parseJson(service.spec);
  const std::string_view stopped = base::text(base::child(spec, "Labels"), "io.drover.stopped");
  return std::max(service.asked.replicas,
                  std::clamp<uint64_t>(base::parseCount(stopped).value_or(1), 1, maxSlots));
}

std::string containerSpecOf(const services::Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  return services::textOf(base::child(base::child(spec, "TaskTemplate"), "ContainerSpec"));
}

}  // namespace

base::Task<> RestoredWorkloads::restoreService(std::string id, std::string value) {
  std::optional<services::Service> service = services::decodeService(id, 1, value);
  if (!service) throw std::runtime_error("it is invalid");
  run_.subject = "service " + service->asked.name;
  const uint64_t slots = slotsOf(*service);
  const std::string scale =
      "run \"docker service scale " + service->asked.name + "=" + std::to_string(slots) + "\"";
  const std::string release = "run \"docker service update --constraint-rm " +
                              std::string(heldConstraint) + " " + service->asked.name + "\"";
  if (const services::Service* existing = site_.services.directory.service(id).object) {
    if (containerSpecOf(*existing) != containerSpecOf(*service))
      run_.job.warnings.push_back(
          run_.subject +
          " exists, and keeps an image or a configuration that differs "
          "from the backup's; update it, or restore into a new cluster with " +
          run_.atOption);
    if (existing->asked.mode == services::Mode::replicated && existing->asked.replicas == 0 &&
        service->asked.replicas > 0)
      run_.job.warnings.push_back(run_.subject + " is still scaled to 0; to start it, " + scale);
    if (std::ranges::contains(existing->asked.constraints, heldConstraint))
      run_.job.warnings.push_back(run_.subject + " still runs on no node; to start it, " + release);
    co_return;
  }
  for (const auto& [otherId, other] : site_.services.directory.services()) {
    if (other.asked.name == service->asked.name) throw std::runtime_error("its name is in use");
  }
  service->written = 1;
  service->status = {};
  std::string missing;
  services::Task task;
  task.revision = service->revision;
  for (task.slot = 1; task.slot <= slots; task.slot++) {
    for (const std::string& each : services::volumesOf(*service, task).single) {
      volumes_.requireNotAwaited(each);
      if (!volumes_.isRestored(each) && !services::volumesOf(*service, task).mayStartEmpty)
        missing = each;
    }
    const services::TaskVolumes own = services::volumesOf(*service, task);
    RestoredVolumes::Binds binds = volumes_.bindsOf(own.boundData, "", service->asked.name);
    // Each task of a global service has the directory of its own node.
    if (binds.missing.empty() && !isGlobal(service->asked.mode)) binds.missing = binds.ambiguous;
    volumes_.requireNotAwaited(binds.missing);
    if (!binds.missing.empty()) missing = binds.missing;
    if (task.slot == 1 && binds.missing.empty() && !binds.isWhole)
      run_.job.warnings.push_back(
          run_.subject + " writes to a directory that had no backup, and starts without its files");
    if (binds.node.empty()) continue;
    const bool isPinned = co_await site_.services.volumeHomes.store(
        services::bindKeysOf(*service, task, own), binds.node);
    if (!isPinned) throw std::runtime_error("the node of its directories could not be stored");
  }
  if (!missing.empty() && service->asked.mode == services::Mode::replicated) {
    services::ServiceSpec spec(service->spec);
    spec.json["Mode"]["Replicated"]["Replicas"].SetUint64(0);
    services::setSpec(*service, spec);
    run_.job.warnings.push_back(run_.subject + " is scaled to 0, because its volume " + missing +
                                " was not restored; when that has its data, " + scale);
  } else if (!missing.empty() && service->asked.mode == services::Mode::global) {
    services::setSpec(*service, withoutNodes(service->spec));
    run_.job.warnings.push_back(run_.subject + " runs on no node, because its volume " + missing +
                                " was not restored; when that has its data, " + release);
  } else if (service->asked.isScheduled) {
    if (!missing.empty()) throw std::runtime_error("its volume " + missing + " was not restored");
    service->run = {};
  } else if (services::isJob(service->asked.mode) && !service->isCompleted) {
    throw std::runtime_error("it is a job, which would run again");
  }
  const std::string error =
      co_await errorOf(createRestored(site_.context.store, services::serviceKind, id, *service));
  if (!error.empty()) {
    hasUnstoredService_ = true;
    throw std::runtime_error(error);
  }
  services_++;
}

// A container can use the namespaces or volumes of one that was created before it.
base::Task<> RestoredWorkloads::restoreContainers() {
  std::vector<const rapidjson::Value*> all;
  for (const rapidjson::Value& each : base::elements(run_.state, "containers"))
    all.push_back(&each);
  std::ranges::stable_sort(all, {}, [](const rapidjson::Value* each) {
    const bool usesOthers = !docker::CreateRequest(base::text(*each, "spec")).containers().empty();
    return std::pair(base::number(*each, "created"), usesOthers);
  });
  for (const rapidjson::Value* each : all)
    co_await run_.attempt("container " + std::string(base::text(*each, "name")),
                          restoreContainer(*each));
}

base::Task<> RestoredWorkloads::restoreContainer(const rapidjson::Value& saved) {
  const std::string name(base::text(saved, "name"));
  if (base::text(saved, "spec").empty())
    throw std::runtime_error("its spec was too large to be saved");
  if (!site_.context.index.named(name).empty()) co_return;
  docker::CreateRequest spec(base::text(saved, "spec"));
  if (spec.removesItself()) co_return;
  spec.replaceContainers(containers_);
  const rapidjson::Document policy = base::parseJson(base::text(saved, "restartPolicy"));
  if (policy.IsObject()) spec.setRestartPolicy(std::string(base::text(policy, "Name")));
  orchestrator::CreateOrder order;
  order.name = name;
  order.target = "/containers/create?name=" + base::encodeQueryValue(name);
  order.headers = "Content-Type: application/json\r\n";
  order = orchestrator::withBody(std::move(order), spec.body());
  for (const std::string& each : spec.volumes())
    volumes_.requireVolume(each, order.asked.policy.losesVolumes || order.asked.policy.global);
  volumes_.warnOfDifferentBackups(spec.volumes());
  const RestoredVolumes::Binds binds =
      volumes_.bindsOf(spec.directories(), std::string(base::text(saved, "node")));
  volumes_.requireNotAwaited(binds.missing);
  if (!binds.node.empty()) order.asked.policy.node = binds.node;
  const std::string id = co_await create(order);
  containers_[std::string(base::text(saved, "id"))] = id;
  if (!base::isTrue(saved, "running")) co_return;
  for (const std::string& each : spec.volumes()) {
    if (volumes_.isRestored(each) || order.asked.policy.losesVolumes) continue;
    run_.job.warnings.push_back(run_.subject + " was created but not started, because its volume " +
                                each + " was not restored");
    co_return;
  }
  if (!spec.directories().empty() && (binds.node.empty() || !binds.isWhole)) {
    run_.job.warnings.push_back(run_.subject +
                                " was created but not started, because it has a bind "
                                "mount that was not restored");
    co_return;
  }
  std::vector<Follower> created{{id, true}};
  co_await startFollowers(site_, created);
}

base::Task<std::string> RestoredWorkloads::create(orchestrator::CreateOrder order) {
  orchestrator::ContainerCreate& creation = site_.orchestrator.creation;
  std::string upstream;
  orchestrator::ContainerCreate::Created created = co_await creation.create(order, upstream);
  if (created.refusal.ok() && created.reply.status == 404) {
    const std::string image = order.asked.policy.image;
    const base::Status pulled =
        co_await creation.fetchOrPull(image, site_.peers.reachable(site_.peers.self()), "");
    if (!pulled.ok()) throw std::runtime_error("image " + image + " is missing: " + pulled.why());
    created = co_await creation.create(order, upstream);
  }
  created.refusal.throwIfFailed();
  if (created.reply.status != 201)
    throw std::runtime_error(docker::errorMessage(created.reply.body));
  co_return std::string(base::text(base::parseJson(created.reply.body), "Id"));
}

}  // namespace storage
