#include "test/faults/updated_service.h"

#include <chrono>
#include <stdexcept>

#include "base/json.h"
#include "test/faults/virtual_time.h"

namespace faults {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr size_t parallelism = 2;
constexpr seconds startsWithin(30), convergesWithin(180);

}  // namespace

void UpdatedService::run() {
  startsFirst_ = draw(2) == 0;
  base::HttpReply made =
      machines_[draw(machines_.size())].host->ask("POST", "/services/create", spec());
  if (made.status != 201) throw std::runtime_error("not created: " + made.body);
  settle(startsWithin);
  growOld();
  if (draw(2) == 0) {
    loseDrivers();
  } else {
    meetFaults();
  }
}

// Containers go on without their droverd.
void UpdatedService::loseDrivers() {
  least_ = replicas_ - (startsFirst_ ? 0 : parallelism);
  most_ = replicas_ + (startsFirst_ ? parallelism : 0);
  for (int i = 0; i < 2; i++) {
    jumpClocks();
    update();
    live(milliseconds(draw(2'000)));
    jumpClocks();
    live(milliseconds(draw(2'000)));
    size_t driver = leader();
    tell("the driver on host " + std::to_string(driver + 1) + " is killed");
    machines_.killDroverd(driver);
    live(milliseconds(draw(20'000)));
    machines_.startDroverd(driver);
    settle(convergesWithin);
  }
}

void UpdatedService::meetFaults() {
  for (int i = 0; i < 3; i++) {
    update();
    strike(1 + draw(3), true);
  }
  repair();
  milliseconds end = passed() + convergesWithin;
  bool isDone = machines_.until([this] { return isWhole(); }, convergesWithin);
  if (!isDone && isPausedByPowerLoss()) {
    update();
    end = passed() + convergesWithin;
  }
  settle(end - passed());
}

// A task that ends while it is monitored pauses the update, as the spec asks, and it takes another
// update to go on. No task has a reason to end here but that its host was without power.
bool UpdatedService::isPausedByPowerLoss() {
  const rapidjson::Document json = base::parseJson(machines_[leader()].host->get("/services/web"));
  const rapidjson::Value* status = base::member(json, "UpdateStatus");
  if (!status || base::text(*status, "State") != "paused") return false;
  std::string_view message = base::text(*status, "Message");
  std::string_view task = message.substr(message.rfind(' ') + 1);
  for (const std::unique_ptr<Machine>& machine : machines_.all()) {
    for (const std::string& name : machine->endedByPowerLoss) {
      if (!name.ends_with(task)) continue;
      tell("the update is paused, since " + name + " has ended with its host");
      return true;
    }
  }
  return false;
}

// As docker service ps shows them.
std::string UpdatedService::state() {
  std::string text = Scenario::state();
  text += "  " + std::to_string(running(false)) + " tasks run, " + std::to_string(running(true)) +
          " of revision " + std::to_string(revision_) + "\n";
  Machine& asked = machines_[leader()];
  text += "  " + asked.host->get("/services/web");
  const rapidjson::Document tasks = base::parseJson(asked.host->get("/tasks"));
  if (!tasks.IsArray()) return text;
  for (const rapidjson::Value& each : tasks.GetArray()) {
    const rapidjson::Value* status = base::member(each, "Status");
    text += "  slot " + std::to_string(base::number(each, "Slot")) + " ";
    text.append(base::text(each, "ID")).append(" wanted ").append(base::text(each, "DesiredState"));
    if (status) text.append(" is ").append(base::text(*status, "State"));
    if (status) text.append(" ").append(base::text(*status, "Err"));
    text += "\n";
  }
  return text;
}

std::string UpdatedService::spec() const {
  return R"({"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"app","Env":["REVISION=)" +
         std::to_string(revision_) +
         R"("]},"RestartPolicy":{"Condition":"any","Delay":1000000000}},"Mode":{"Replicated":{"Replicas":)" +
         std::to_string(replicas_) + R"(}},"UpdateConfig":{"Parallelism":)" +
         std::to_string(parallelism) + R"(,"Delay":500000000,"Monitor":500000000,"Order":")" +
         (startsFirst_ ? "start-first" : "stop-first") + "\"}}";
}

void UpdatedService::update() {
  revision_++;
  for (size_t tries = 0; tries < 60; tries++) {
    Machine& machine = machines_[draw(machines_.size())];
    if (machine.isUp()) {
      base::HttpReply known = machine.host->ask("GET", "/services/web");
      const rapidjson::Document json = base::parseJson(known.body);
      const rapidjson::Value* version = base::member(json, "Version");
      std::string index = std::to_string(version ? base::number(*version, "Index") : 0);
      base::HttpReply reply =
          machine.host->ask("POST", "/services/web/update?version=" + index, spec());
      if (reply.status == 200) return tell("revision " + std::to_string(revision_));
    }
    live(seconds(1));
  }
  throw std::runtime_error("no node takes an update");
}

size_t UpdatedService::running(bool ofPresent) const {
  const std::string mark = "\"REVISION=" + std::to_string(revision_) + "\"";
  size_t count = 0;
  for (const std::unique_ptr<Machine>& machine : machines_.all()) {
    if (!machine->hasPower) continue;
    for (const test::LivingContainers::One& each : machine->containers->all) {
      bool isOne = !ofPresent || each.asked.find(mark) != std::string::npos;
      count += isOne && each.state == "running";
    }
  }
  return count;
}

std::string UpdatedService::harm() const {
  size_t count = running(false);
  if (count >= least_ && count <= most_) return {};
  return std::to_string(count) + " tasks run during an update";
}

bool UpdatedService::isWhole() {
  return running(true) == replicas_ && running(false) == replicas_;
}

}  // namespace faults
