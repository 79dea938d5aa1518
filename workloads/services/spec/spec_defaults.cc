// The defaults that swarm mode fills into a spec, and the revision of the result.

#include "workloads/services/spec/spec.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "base/hash.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

using base::member;
using rapidjson::Value;

using Allocator = rapidjson::Document::AllocatorType;

void fill(Value& object, const char* name, Value value, Allocator& memory) {
  const Value* found = member(object, name);
  bool isEmpty = found && found->IsString() && found->GetStringLength() == 0;
  if (found && !isEmpty && !found->IsNull()) return;
  if (found) object.RemoveMember(name);
  object.AddMember(rapidjson::StringRef(name), value, memory);
}

// An object is made if there is none.
Value& childOf(Value& object, const char* name, Allocator& memory) {
  const Value* found = member(object, name);
  if (!found) object.AddMember(rapidjson::StringRef(name), Value(rapidjson::kObjectType), memory);
  if (found && !found->IsObject()) object[name].SetObject();
  return object[name];
}

// Clients dereference these members without a check, because swarm mode always returns them.
void fillMode(Value& spec, Allocator& memory) {
  Value& mode = childOf(spec, "Mode", memory);
  if (isGiven(mode, "Global") || isGiven(mode, "GlobalJob")) return;
  if (isGiven(mode, "ReplicatedJob")) {
    Value& job = childOf(mode, "ReplicatedJob", memory);
    fill(job, "MaxConcurrent", Value(1), memory);
    fill(job, "TotalCompletions", Value(job["MaxConcurrent"], memory), memory);
  } else {
    fill(childOf(mode, "Replicated", memory), "Replicas", Value(1), memory);
  }
}

void fillUpdate(Value& update, Allocator& memory) {
  fill(update, "FailureAction", Value("pause"), memory);
  fill(update, "MaxFailureRatio", Value(0), memory);
  fill(update, "Order", Value("stop-first"), memory);
}

void fillEndpoint(Value& endpoint, Allocator& memory) {
  fill(endpoint, "Mode", Value("vip"), memory);
  if (!member(endpoint, "Ports") || !endpoint["Ports"].IsArray()) return;
  for (Value& port : endpoint["Ports"].GetArray()) {
    if (port.IsObject()) fill(port, "PublishMode", Value("ingress"), memory);
  }
}

bool isNothing(const Value& json) {
  return json.IsNull() || (json.IsString() && json.GetStringLength() == 0) ||
         (json.IsArray() && json.Empty()) || (json.IsObject() && json.ObjectEmpty()) ||
         (json.IsNumber() && json.GetDouble() == 0);
}

// The same text for what means the same: members in order, and none that say nothing.
void writeCanonical(base::JsonWriter& writer, const Value& json) {
  if (json.IsArray()) {
    writer.list();
    for (const Value& each : json.GetArray()) writeCanonical(writer, each);
    writer.endList();
    return;
  }
  if (!json.IsObject()) {
    writer.value(json);
    return;
  }
  std::vector<std::pair<std::string_view, const Value*>> members;
  for (const auto& each : json.GetObject()) {
    if (!isNothing(each.value)) members.emplace_back(base::asText(each.name), &each.value);
  }
  std::sort(members.begin(), members.end(),
            [](const auto& one, const auto& other) { return one.first < other.first; });
  writer.object();
  for (const auto& [name, value] : members) {
    writer.key(name);
    writeCanonical(writer, *value);
  }
  writer.endObject();
}

}  // namespace

ServiceSpec normalizedSpec(ServiceSpec spec) {
  rapidjson::Document& json = spec.json;
  if (!json.IsObject()) return ServiceSpec("{}");
  Allocator& memory = json.GetAllocator();
  fill(json, "Labels", Value(rapidjson::kObjectType), memory);
  Value& task = childOf(json, "TaskTemplate", memory);
  fill(childOf(task, "ContainerSpec", memory), "Isolation", Value("default"), memory);
  fill(task, "ForceUpdate", Value(0), memory);
  fill(task, "Runtime", Value("container"), memory);
  fillMode(json, memory);
  for (const char* name : {"UpdateConfig", "RollbackConfig"}) {
    if (isGiven(json, name)) fillUpdate(json[name], memory);
  }
  if (isGiven(task, "RestartPolicy")) fill(task["RestartPolicy"], "MaxAttempts", Value(0), memory);
  if (isGiven(json, "EndpointSpec")) fillEndpoint(json["EndpointSpec"], memory);
  return spec;
}

ServiceSpec specWithMode(ServiceSpec spec) {
  rapidjson::Document& json = spec.json;
  if (!json.IsObject()) return ServiceSpec("{}");
  fillMode(json, json.GetAllocator());
  return spec;
}

ServiceSpec specWithDefaults(ServiceSpec spec) {
  rapidjson::Document& json = spec.json;
  if (!json.IsObject()) return ServiceSpec("{}");
  Allocator& memory = json.GetAllocator();
  Value& task = childOf(json, "TaskTemplate", memory);
  Value& container = childOf(task, "ContainerSpec", memory);
  fill(container, "StopGracePeriod", Value(int64_t{10'000'000'000}), memory);
  fill(container, "DNSConfig", Value(rapidjson::kObjectType), memory);
  fill(task, "Resources", Value(rapidjson::kObjectType), memory);
  Value& restart = childOf(task, "RestartPolicy", memory);
  fill(restart, "Condition", Value("any"), memory);
  fill(restart, "Delay", Value(int64_t{5'000'000'000}), memory);
  fill(restart, "MaxAttempts", Value(0), memory);
  childOf(task, "Placement", memory);
  for (const char* name : {"UpdateConfig", "RollbackConfig"}) {
    Value& update = childOf(json, name, memory);
    fill(update, "Parallelism", Value(1), memory);
    if (whole(update, "Monitor") == 0) update.RemoveMember("Monitor");
    fill(update, "Monitor", Value(int64_t{5'000'000'000}), memory);
    fillUpdate(update, memory);
  }
  fillEndpoint(childOf(json, "EndpointSpec", memory), memory);
  return spec;
}

std::string revisionOf(const ServiceSpec& spec) {
  // Clients read specs with defaults and write them back so.
  rapidjson::Document json = specWithDefaults(spec).json;
  base::JsonWriter writer;
  writer.object();
  if (Value* task = const_cast<Value*>(member(json, "TaskTemplate")); task && task->IsObject()) {
    // Where a task may be is another question than what it is; how it is restarted, too.
    for (const char* name : {"Placement", "RestartPolicy"}) {
      if (task->HasMember(name)) task->RemoveMember(name);
    }
    if (&networksParent(json) != task) {
      task->RemoveMember("Networks");
      task->AddMember("Networks", json["Networks"], json.GetAllocator());
    }
    writer.key("TaskTemplate");
    writeCanonical(writer, *task);
  }
  // Ports that every node answers are no matter of the tasks.
  writer.list("HostPorts");
  each(part(json, "EndpointSpec"), "Ports", [&](const Value& port) {
    if (readPort(port).onHost) writeCanonical(writer, port);
  });
  writer.endList().endObject();
  uint64_t hash = base::hashOf(writer.text());
  std::array<char, 17> digits{};
  std::snprintf(digits.data(), digits.size(), "%016llx", static_cast<unsigned long long>(hash));
  return digits.data();
}

}  // namespace services
