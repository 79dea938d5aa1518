#include "workloads/services/spec/task.h"

#include <array>
#include <charconv>
#include <limits>
#include <utility>

#include "base/json.h"
#include "cluster/types.h"

namespace services {
namespace {

constexpr std::array<std::string_view, 10> states{"pending",  "assigned", "preparing", "ready",
                                                  "starting", "running",  "complete",  "shutdown",
                                                  "failed",   "rejected"};
constexpr size_t maxError = 1024;

// One list of all members, for both directions.
template <class Each, class Text, class Number, class Moment>
void visit(Each& task, Text text, Number number, Moment moment) {
  text("Service", task.service);
  number("Slot", task.slot);
  text("Node", task.node);
  text("Revision", task.revision);
  text("Image", task.image);
  number("Iteration", task.iteration);
  number("Constraints", task.constraints);
  moment("Created", task.created);
  moment("Changed", task.changed);
  moment("Ran", task.ran);
  moment("NotBefore", task.notBefore);
  text("Container", task.container);
  text("Error", task.error);
  text("Warning", task.warning);
}

template <class Kind>
std::optional<Kind> kindOf(const rapidjson::Value& json, const char* name, Kind last) {
  uint64_t number = base::number(json, name);
  if (number > static_cast<uint64_t>(last)) return std::nullopt;
  return static_cast<Kind>(number);
}

}  // namespace

std::string_view nameOf(State state) {
  return states[static_cast<size_t>(state)];
}

std::string encode(const Task& task) {
  base::JsonWriter json;
  json.object();
  auto unlessNone = [&](const char* name, const auto& value, bool isNone) {
    if (!isNone) json.member(name, value);
  };
  visit(
      task,
      [&](const char* name, const std::string& text) { unlessNone(name, text, text.empty()); },
      [&](const char* name, uint64_t number) { unlessNone(name, number, number == 0); },
      [&](const char* name, Instant moment) {
        unlessNone(name, moment.count(), moment.count() == 0);
      });
  json.member("Desired", static_cast<uint64_t>(task.desired));
  json.member("State", static_cast<uint64_t>(task.state));
  unlessNone("ExitCode", task.exitCode, task.exitCode == 0);
  return json.endObject().text();
}

std::optional<Task> decodeTask(std::string_view id, std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  if (!json.IsObject() || !cluster::NodeId::parse(id)) return std::nullopt;
  Task task;
  task.id = id;
  visit(
      task, [&](const char* name, std::string& value) { value = base::text(json, name); },
      [&](const char* name, uint64_t& number) { number = base::number(json, name); },
      [&](const char* name, Instant& moment) {
        constexpr uint64_t last = std::numeric_limits<int64_t>::max() / 2;
        moment = Instant(static_cast<int64_t>(std::min(base::number(json, name), last)));
      });
  std::optional<Desired> desired = kindOf(json, "Desired", Desired::remove);
  std::optional<State> state = kindOf(json, "State", State::rejected);
  if (task.service.empty() || !desired || !state) return std::nullopt;
  task.desired = *desired;
  task.state = *state;
  task.exitCode = static_cast<int>(std::min<uint64_t>(base::number(json, "ExitCode"), 255));
  for (std::string* each : {&task.error, &task.warning}) {
    if (each->size() > maxError) each->resize(maxError);
  }
  return task;
}

std::string nameOf(const Task& task, std::string_view service) {
  std::string name(service);
  name += "." + (task.slot ? std::to_string(task.slot) : task.node);
  return name + "." + task.id;
}

std::optional<Task> taskOf(const std::string& container, const catalog::ContainerFacts& facts,
                           const std::string& node) {
  auto labelled = [&](std::string_view key) {
    const std::string* value = catalog::findLabel(facts.labels, key);
    return value ? *value : std::string();
  };
  Task task;
  task.id = labelled(label::taskId);
  task.service = labelled(label::serviceId);
  task.revision = labelled(label::revision);
  std::string name = labelled(label::taskName);
  if (!cluster::NodeId::parse(task.id) || task.service.empty() || task.revision.empty())
    return std::nullopt;
  // A service's name has no dot.
  size_t first = name.find('.');
  std::string_view place =
      std::string_view(name).substr(first == name.npos ? name.size() : first + 1);
  place = place.substr(0, place.find('.'));
  auto read = std::from_chars(place.data(), place.data() + place.size(), task.slot);
  if (read.ptr != place.data() + place.size()) task.slot = 0;
  task.node = node;
  task.image = facts.image;
  task.container = container;
  task.created = task.changed = std::chrono::seconds(facts.created);
  if (facts.running) {
    task.state = State::running;
    task.ran = task.created;
  } else {
    // How one has ended its engine tells.
    task.state = facts.state == "created" ? State::ready : State::starting;
  }
  return task;
}

}  // namespace services
