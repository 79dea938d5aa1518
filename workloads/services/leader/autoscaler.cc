#include "workloads/services/leader/autoscaler.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <optional>

#include "base/api_error.h"
#include "base/json.h"
#include "workloads/services/plan/plan.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

constexpr base::milliseconds autoscaleDelay(250);
constexpr double tolerance = 0.1;  // about the average that is asked for

// How many processors each task may use: 1 if there is no limit.
double cpusOf(const Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  const rapidjson::Value& resources = part(part(spec, "TaskTemplate"), "Resources");
  uint64_t limit = base::number(part(resources, "Limits"), "NanoCPUs");
  return limit ? static_cast<double>(limit) / 1e9 : 1;
}

// In percent of its limit, or of the host's. What files have in memory can be taken from them.
double memoryIn(const rapidjson::Value& stats) {
  const rapidjson::Value& memory = part(stats, "memory_stats");
  const rapidjson::Value& more = part(memory, "stats");
  uint64_t files =
      std::max(base::number(more, "inactive_file"), base::number(more, "total_inactive_file"));
  uint64_t used = base::number(memory, "usage"), limit = base::number(memory, "limit");
  return limit ? 100.0 * static_cast<double>(used - std::min(used, files)) /
                     static_cast<double>(limit)
               : 0;
}

}  // namespace

uint64_t wantedTasks(const labels::Autoscale& asked, uint64_t present, const Usage& usage) {
  double ratio = 0;
  if (asked.cpu) ratio = usage.cpu / static_cast<double>(asked.cpu);
  if (asked.memory) ratio = std::max(ratio, usage.memory / static_cast<double>(asked.memory));
  auto wanted = static_cast<double>(present);
  if (std::abs(ratio - 1) > tolerance) wanted = std::ceil(wanted * ratio);
  return std::clamp(static_cast<uint64_t>(std::min(wanted, 1e9)), asked.min, asked.max);
}

Autoscaler::Autoscaler(Parts parts)
    : parts_(parts),
      controller_(
          parts_,
          {.name = "autoscaling",
           .runsOn = catalog::RunsOn::serviceLeader,
           .delay = autoscaleDelay},
          [this] { reconcile(); }, [this] { scaled_.clear(); }) {
  parts_.directory.onChange([this](const ServiceDirectory::Change&) { controller_.wake(); });
}

void Autoscaler::reconcile() {
  auto isScaled = [](const Service& service) {
    return service.asked.autoscale && service.asked.mode == Mode::replicated;
  };
  const ServiceDirectory::Services& services = parts_.directory.services();
  std::erase_if(scaled_, [&](const auto& each) {
    auto service = services.find(each.first);
    return service == services.end() || !isScaled(service->second);
  });
  base::Time now = parts_.loop.now();
  for (const auto& [id, service] : services) {
    if (!isScaled(service)) continue;
    Scaled& scaled = scaled_[id];
    if (now >= scaled.next) {
      scaled.next = now + service.asked.autoscale->every;
      controller_.spawn(measure(id));
    }
    controller_.wakeAt(std::max(scaled.next, now + autoscaleDelay));
  }
}

// A container of which there was no sample before does not count yet.
base::Task<> Autoscaler::measure(std::string id) {
  std::vector<std::pair<std::string, cluster::Node>> running;
  for (const auto& [task, each] : parts_.directory.tasksOf(id)) {
    std::optional<cluster::NodeId> owner = cluster::NodeId::parse(each.node);
    std::optional<cluster::Node> node = owner ? parts_.locator.node(*owner) : std::nullopt;
    if (each.state == State::running && node && node->up)
      running.emplace_back(each.container, std::move(*node));
  }
  std::map<std::string, Sample> samples;
  for (auto& each : running) {
    std::string target = "/containers/" + each.first + "/stats?stream=false&one-shot=true";
    catalog::NodeReply reply =
        co_await parts_.nodeClient.get(std::move(each.second), std::move(target));
    if (!reply.done) continue;
    const rapidjson::Document stats = base::parseJson(reply.body);
    uint64_t cpu = base::number(part(part(stats, "cpu_stats"), "cpu_usage"), "total_usage");
    samples[each.first] = {parts_.loop.now(), cpu, memoryIn(stats)};
  }
  auto scaled = scaled_.find(id);
  const Service* service = parts_.directory.service(id).object;
  if (scaled == scaled_.end() || !service || !service->asked.autoscale) co_return;
  Usage usage;
  double count = 0, cpus = cpusOf(*service);
  for (const auto& [container, sample] : samples) {
    auto before = scaled->second.samples.find(container);
    if (before == scaled->second.samples.end() || sample.at <= before->second.at) continue;
    std::chrono::duration<double, std::nano> passed = sample.at - before->second.at;
    double used = static_cast<double>(sample.cpu) - static_cast<double>(before->second.cpu);
    usage.cpu += 100 * std::max(used, 0.0) / passed.count() / cpus;
    usage.memory += sample.memory;
    count++;
  }
  scaled->second.samples = std::move(samples);
  if (count == 0) co_return;
  usage.cpu /= count;
  usage.memory /= count;
  decide(*service, scaled->second, usage);
}

void Autoscaler::decide(const Service& service, Scaled& scaled, const Usage& usage) {
  const labels::Autoscale& asked = *service.asked.autoscale;
  uint64_t present = service.asked.replicas, wanted = wantedTasks(asked, present, usage);
  base::Time now = parts_.loop.now();
  // Until it has been calm for long enough, there may have been need for those that there are.
  if (scaled.wanted.empty())
    scaled.wanted.emplace_back(now, std::clamp(present, asked.min, asked.max));
  scaled.wanted.emplace_back(now, wanted);
  std::erase_if(scaled.wanted, [&](const auto& each) { return each.first + asked.calm < now; });
  if (wanted < present) {
    for (const auto& [at, needed] : scaled.wanted) wanted = std::max(wanted, needed);
    wanted = std::min(wanted, std::max(present, asked.min));
  }
  // New ones have yet to take their share.
  bool isGrowing = parts_.directory.progressOf(service).running < present;
  if (wanted == present || (wanted > present && isGrowing)) return;
  parts_.log.info("service autoscaled", {{"service", service.asked.name},
                                         {"from", std::to_string(present)},
                                         {"to", std::to_string(wanted)},
                                         {"cpu", std::to_string(std::lround(usage.cpu))},
                                         {"memory", std::to_string(std::lround(usage.memory))}});
  controller_.spawn(scale(service.id, wanted));
}

base::Task<> Autoscaler::scale(std::string id, uint64_t replicas) {
  try {
    ServiceEdits::Count count = [replicas](uint64_t) { return replicas; };
    co_await parts_.edits.scaleService(id, std::move(count));
  } catch (const base::ApiError& refused) {
    parts_.log.warn("failed to autoscale service", {{"service", id}, {"reason", refused.what()}});
  }
}

}  // namespace services
