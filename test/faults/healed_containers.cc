#include "test/faults/healed_containers.h"

#include <algorithm>
#include <chrono>
#include <stdexcept>

#include "test/faults/virtual_time.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/orchestrator/model/healed.h"

namespace faults {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int containersOfKind = 3;
// A host is lost after three seconds; the lease of who died over it lasts ten.
constexpr seconds healsWithin(40);
// A host that is back has so long to learn what was healed, and to stop its own copies.
constexpr seconds hearsWithin(5);
// From the last fault until all is as it was asked for.
constexpr seconds healedWithin(120);

}  // namespace

void HealedContainers::run() {
  if (step_ > 0) return loseHealer();
  if (step_ == flaps) return flap();
  meetFaults();
}

void HealedContainers::loseHealer() {
  size_t healer = leader(), lost = healer == 0 ? 1 : 0;
  start("web", lost, false);
  growOld();
  machines_.powerOff(lost);
  tell("the container's host lost its power");
  if (!machines_.until([this] { return hasCome("web"); }, healsWithin))
    throw std::runtime_error("healing does not come to step " + std::to_string(step_));
  machines_.live(milliseconds(draw(2) * draw(100)));
  machines_.powerOff(healer);
  tell("the healer lost its power after step " + std::to_string(step_));
  settle(healsWithin);
  repair();
  settle(healedWithin);
}

// No storm: what has left that host stays where it is, and nothing else is made again.
void HealedContainers::flap() {
  const size_t flapping = draw(machines_.size());
  for (size_t i = 0; i < machines_.size(); i++) start("web-" + std::to_string(i + 1), i, false);
  start("once", flapping, true);
  growOld();
  for (int round = 0; round < 6; round++) {
    tell("host " + std::to_string(flapping + 1) + " goes");
    if (draw(2) == 0) machines_.powerOff(flapping);
    for (size_t i = 1; i < machines_.size(); i++)
      machines_.cut(flapping, (flapping + i) % machines_.size());
    live(seconds(10));
    repair();
    live(seconds(10));
  }
  settle(healedWithin);
  size_t made = 0;
  for (const std::unique_ptr<Machine>& each : machines_.all())
    made += each->host->engine.count("POST /containers/create");
  if (made != 1) throw std::runtime_error(std::to_string(made) + " containers were made, not 1");
}

// What is fenced may run twice when its droverd ends while it is cut off, so only one of both kinds
// is there.
void HealedContainers::meetFaults() {
  bool endsDroverds = draw(2) == 0;
  for (int i = 1; i <= containersOfKind; i++) {
    start("web-" + std::to_string(i), draw(machines_.size()), false);
    if (!endsDroverds) start("once-" + std::to_string(i), draw(machines_.size()), true);
  }
  strike(3 + draw(6), endsDroverds);
  repair();
  settle(healedWithin);
}

// A fenced one has to be started by somebody who knows that it runs nowhere, so no engine may start
// it by itself.
void HealedContainers::start(const std::string& name, size_t machine, bool isFenced) {
  std::string labels = R"("io.drover.reschedule":"on-node-failure","is":")" + name + "\"";
  if (isFenced) labels += R"(,"io.drover.fence":"strict")";
  std::string host = isFenced ? "{}" : R"({"RestartPolicy":{"Name":"always"}})";
  test::LivingContainers& engine = *machines_[machine].containers;
  std::string id =
      engine.run(name, R"({"Image":"app","Labels":{)" + labels + R"(},"HostConfig":)" + host + "}")
          .id;
  names_[name] = isFenced;
  const cluster::NodeId owner = machines_[machine].host->agent().self();
  auto knows = [&](const std::unique_ptr<Machine>& each) {
    return each->host->agent().state().find(owner, "spec/" + id) &&
           each->host->droverd->context.index.find(id).entry;
  };
  auto allKnow = [&] { return std::all_of(machines_.all().begin(), machines_.all().end(), knows); };
  if (!machines_.until(allKnow, seconds(20)))
    throw std::runtime_error(name + " is not known to all");
}

// Where there is power.
std::vector<HealedContainers::Place> HealedContainers::copies(const std::string& name) const {
  std::vector<Place> found;
  const std::string mark = R"("is":")" + name + "\"";
  for (size_t i = 0; i < machines_.size(); i++) {
    const Machine& machine = *machines_.all()[i];
    if (!machine.hasPower) continue;
    for (const test::LivingContainers::One& each : machine.containers->all) {
      if (each.asked.find(mark) != std::string::npos) found.push_back({i, &each});
    }
  }
  return found;
}

std::string HealedContainers::harm() const {
  for (const auto& [name, isFenced] : names_) {
    size_t running = 0;
    for (const Place& each : copies(name)) {
      const std::optional<milliseconds>& since = machines_.all()[each.machine]->inMajoritySince;
      bool hasHeard = since && passed() >= *since + hearsWithin;
      running += each.container->state == "running" && (isFenced || hasHeard);
    }
    if (running > 1) return name + " runs twice";
  }
  return {};
}

// A fenced one whose host lost its power, and was back before it was made again, does not run.
bool HealedContainers::isWhole(const std::string& name) const {
  std::vector<Place> all = copies(name);
  return all.size() == 1 && all[0].container->name == name &&
         (names_.at(name) || all[0].container->state == "running");
}

bool HealedContainers::isWhole() {
  return std::all_of(names_.begin(), names_.end(),
                     [this](const auto& each) { return isWhole(each.first); });
}

bool HealedContainers::hasCome(const std::string& name) const {
  for (const Place& each : copies(name)) {
    bool isNamed = each.container->name == name;
    if (step_ == 2 || (step_ == 4 && isNamed)) return true;
    if (step_ == 5 && isNamed && each.container->state == "running") return true;
  }
  for (const std::unique_ptr<Machine>& each : machines_.all()) {
    if (!each->isUp()) continue;
    if (step_ == 1 && each->host->engine.count("POST /containers/create") > 0) return true;
    bool isTold = false;
    each->host->droverd->agent.eachObject(
        orchestrator::healedKind.prefix,
        [&](const std::string&, const cluster::ObjectVersion&) { isTold = true; });
    if (step_ == 3 && isTold) return true;
  }
  return false;
}

}  // namespace faults
