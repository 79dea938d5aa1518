#include "operations/cron/jobs.h"

#include "base/digest.h"
#include "base/wall_clock.h"
#include "cluster/agent/environments.h"
#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/unprotected.h"
#include "docker/status_text.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/services/spec/scheduled_jobs.h"
#include "workloads/services/spec/spec_json.h"

namespace cron {
namespace {

std::string labelOf(const catalog::ContainerFacts& facts, const char* key) {
  const std::string* value = catalog::findLabel(facts.labels, key);
  return value ? *value : std::string();
}

// A container of `docker compose run` has the labels of its service. One that has not started yet
// counts if it replaces another, because a time can fall between the two.
bool mayHaveJobs(const catalog::ContainerFacts& facts) {
  if (facts.state == "created" && labelOf(facts, "com.docker.compose.replace").empty())
    return false;
  return std::ranges::any_of(
             facts.labels,
             [](const auto& each) { return each.first.starts_with(labels::cronPrefix); }) &&
         !orchestrator::isTask(facts.labels) &&
         labelOf(facts, "com.docker.compose.oneoff") != "True";
}

// While a container moves, it shares its job with its successor.
std::string nameOf(const catalog::ContainerFacts& facts) {
  return facts.names.empty() ? "" : catalog::nameAfterMove(facts.names.front());
}

bool mayMatter(const services::Service& service) {
  return service.spec.contains(".cron");
}

}  // namespace

Jobs::Jobs(catalog::Context& context, services::ServiceDirectory& services)
    : context_(context), services_(services) {
  context.feed.on(catalog::containerKind,
                  {[this](const auto& record) {
                     if (!mayHaveJobs(record.value)) return;
                     const std::string name = nameOf(record.value);
                     const bool isNew = !containers_.contains(record.name);
                     if (isNew) {
                       labels::Labels given = orchestrator::mapped(record.value.labels);
                       given.erase("swarm.cronjob.enable");
                       containers_[record.name] = {labels::cronJobsOf(given).jobs, name};
                     }
                     Owner& owner = containers_[record.name];
                     if (std::exchange(owner.name, name) != name)
                       owner.renamedAt = base::unixTime();
                     changed();
                     // A replacement can change a schedule, which a follower must notice too.
                     if (isNew && record.value.state == "created") all();
                   },
                   [this](const cluster::NodeId&, const std::string& id) {
                     if (containers_.erase(id) > 0) changed();
                   }});
  services.onChange([this](const services::ServiceDirectory::Change& change) {
    if (change.before && change.before->spec == change.service->spec) return;
    if ((!change.service || !mayMatter(*change.service)) &&
        (!change.before || !mayMatter(*change.before)))
      return;
    forgetOtherSchedules(change.service);
    changed();
  });
  context.feed.onMembership({[this](const cluster::Endpoint&) { changed(); },
                             [this] {
                               containers_.clear();
                               jobs_.clear();
                             }});
}

// A follower may not compute the jobs between two changes, and must still know when each schedule
// began. Without a service, one was removed.
void Jobs::forgetOtherSchedules(const services::Service* service) {
  std::vector<labels::CronJob> asked;
  if (service) asked = services::cronJobsOf(services::ServiceSpec(service->spec)).jobs;
  std::erase_if(jobs_, [&](const auto& each) {
    const Job& job = each.second;
    if (!service) return !job.service.empty() && !services_.service(job.service).object;
    return job.service == service->id && std::ranges::none_of(asked, [&](const auto& other) {
             return other.name == job.asked.name && other.scheduleText == job.asked.scheduleText;
           });
  });
}

void Jobs::changed() {
  isCurrent_ = false;
  for (const std::function<void()>& listener : listeners_) listener();
}

void Jobs::add(Job owner, const std::string& identity, const std::vector<labels::CronJob>& asked,
               const std::map<std::string, Job>& before) {
  for (const labels::CronJob& each : asked) {
    Job job = owner;
    job.id = base::sha256(identity + "\n" + each.name).substr(0, 12);
    if (!each.name.empty()) job.name += "." + each.name;
    job.asked = each;
    const auto known = before.find(job.id);
    if (known != before.end() && known->second.asked.scheduleText == each.scheduleText &&
        known->second.asked.schedule.zone.name() == each.schedule.zone.name())
      job.since = std::min(job.since, known->second.since);
    jobs_[job.id] = job;
  }
}

void Jobs::addServices(const std::map<std::string, Job>& before) {
  for (const auto& [id, service] : services_.services()) {
    if (!mayMatter(service)) continue;
    const services::ServiceSpec spec(service.spec);
    const rapidjson::Value& own = base::child(spec.json, "Labels");
    Job owner{.id = "",
              .name = service.asked.name,
              .asked = {},
              .since = docker::parseTime(service.updated) / 1'000'000'000,
              .service = id,
              .group = std::string(base::text(own, "com.docker.stack.namespace"))};
    owner.isStopped = base::member(own, "io.drover.stopped") != nullptr;
    // A clone would repeat the jobs of its original.
    if (service.asked.cloneOf.empty())
      add(std::move(owner), "service " + service.asked.name, services::cronJobsOf(spec).jobs,
          before);
  }
}

// The labels of the newest container of a Compose service apply, unless it has exited beside an
// earlier one, as after a failed start-first update.
void Jobs::addContainers(const std::map<std::string, Job>& before) {
  std::map<std::string, std::pair<Job, const catalog::ContainerIndex::Entry*>> owners;
  const auto rankOf = [](const catalog::ContainerFacts& each) {
    return std::pair(each.running || each.state == "created", each.created);
  };
  for (const auto& [id, container] : containers_) {
    const catalog::ContainerIndex::Entry* entry = context_.index.find(id).entry;
    if (!entry || entry->second.names.empty() ||
        !labelOf(entry->second, "io.drover.clone-of").empty())
      continue;
    const catalog::ContainerFacts& facts = entry->second;
    const std::string project = labelOf(facts, "com.docker.compose.project");
    const std::string service = labelOf(facts, "com.docker.compose.service");
    // An image that Compose has built passes the project's labels on to any container.
    const bool isOfProject = !project.empty() && !service.empty() &&
                             !labelOf(facts, "com.docker.compose.container-number").empty();
    auto& [owner, newest] = owners[isOfProject ? ("project " + project).append(" ").append(service)
                                               : "container " + nameOf(facts)];
    owner.name = isOfProject ? (project + "_").append(service) : nameOf(facts);
    if (isOfProject) owner.group = project;
    owner.containers.push_back(id);
    if (!newest || rankOf(facts) > rankOf(newest->second)) newest = entry;
    // Under its new name, a container has a new job, which must not repeat the old one's times.
    owner.since = std::max(newest->second.created, isOfProject ? 0 : container.renamedAt);
  }
  for (const auto& [identity, each] : owners)
    add(each.first, identity, containers_.at(each.second->first).jobs, before);
}

const std::map<std::string, Job>& Jobs::all() {
  if (std::exchange(isCurrent_, true)) return jobs_;
  const std::map<std::string, Job> before = std::exchange(jobs_, {});
  addServices(before);
  addContainers(before);
  return jobs_;
}

const Job* Jobs::find(const std::string& id) {
  const auto found = all().find(id);
  return found == jobs_.end() ? nullptr : &found->second;
}

const Job& Jobs::get(const std::string& reference) {
  const Job* found = find(reference);
  if (found) return *found;
  for (const auto& [id, job] : jobs_) {
    if (job.name != reference) continue;
    if (found)
      throw base::ApiError(409, ("several jobs are named " + reference)
                                    .append("; use the ID " + found->id)
                                    .append(" or " + id));
    found = &job;
  }
  if (!found)
    throw base::ApiError(404, "no such job: " + reference + "; see \"docker drover cron ls\"");
  return *found;
}

std::vector<const catalog::ContainerIndex::Entry*> Jobs::containersOf(const Job& job) const {
  std::vector<std::string> ids = job.containers;
  for (const auto& [id, task] : services_.tasksOf(job.service)) {
    if (task.state == services::State::running && isWanted(task)) ids.push_back(task.container);
  }
  std::vector<const catalog::ContainerIndex::Entry*> running;
  for (const std::string& id : ids) {
    const catalog::ContainerIndex::Entry* entry = context_.index.find(id).entry;
    const std::optional<cluster::Node> node =
        entry ? context_.locator.node(entry->second.owner) : std::nullopt;
    if (node && node->up && entry->second.state == "running" &&
        entry->second.health != catalog::stoppingHealth)
      running.push_back(entry);
  }
  std::ranges::stable_sort(running, std::greater(), [](const auto* each) {
    const std::string& health = each->second.health;
    return std::pair(health.empty() || health == "healthy", each->second.created);
  });
  return running;
}

std::vector<allowlist::Reference> Jobs::ownersOf(const Job& job) const {
  using Kind = allowlist::Reference::Kind;
  std::vector<allowlist::Reference> owners;
  if (!job.service.empty()) owners.push_back({Kind::service, job.service, ""});
  // A task of an earlier revision can be protected although its service no longer is.
  // The output of an active run includes that of its tasks that have ended.
  const services::Service* service =
      job.isCommand() ? nullptr : services_.service(job.service).object;
  for (const auto& [id, task] : services_.tasksOf(job.service)) {
    const bool isOfRun = service && service->run.isActive && task.iteration == service->iteration;
    if (!task.container.empty() && (isLive(task) || isOfRun))
      owners.push_back({Kind::container, task.container, ""});
  }
  for (const std::string& each : job.containers) owners.push_back({Kind::container, each, ""});
  return owners;
}

base::Task<> Jobs::requireTrustedCommand(std::string id, std::string container) {
  using Kind = allowlist::Reference::Kind;
  catalog::ProtectedObjects* objects = context_.restrictions.protectedObjects;
  const Job* job = find(id);
  if (!objects || !context_.restrictions.hasDeployers || !job || job->service.empty()) co_return;
  const allowlist::Reference service{Kind::service, job->service, ""};
  const std::string why = co_await objects->whyProtected(service);
  if (why.empty())
    co_await catalog::requireUnprotected(context_.restrictions, Kind::container,
                                         std::move(container));
}

base::Task<std::string> Jobs::memberEnvironmentOf(std::string id) {
  const Job* job = find(id);
  if (!job || !context_.restrictions.hasNonAdmins) co_return std::string();
  base::Task<> check = catalog::requireUnprotected(context_.restrictions, ownersOf(*job));
  const base::Status unprotected = co_await base::statusOf(std::move(check));
  co_return unprotected.ok() ? cluster::ownEnvironmentName(context_.agent) : std::string();
}

}  // namespace cron
