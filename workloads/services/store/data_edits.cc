#include "workloads/services/store/data_edits.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/api_error.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "labels/quantity.h"
#include "workloads/services/spec/rpc_error.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

using base::ApiError;

std::string withLabels(const std::string& spec) {
  rapidjson::Document json = base::parseJson(spec);
  if (!base::member(json, "Labels"))
    json.AddMember("Labels", rapidjson::Value(rapidjson::kObjectType), json.GetAllocator());
  return textOf(json);
}

// Whether it asks for other data, and its labels allow that.
bool asksForRotation(const DataObject& now, const std::string& spec) {
  const rapidjson::Document next = base::parseJson(spec), before = base::parseJson(now.spec);
  std::string_view data = base::text(next, "Data");
  bool isOther = !data.empty() && data != base::text(before, "Data");
  return isOther && base::text(next, "Name") == now.name &&
         labels::parseBoolean(base::text(part(next, "Labels"), "io.drover.rotate")) == true;
}

}  // namespace

const DataObject& DataEdits::find(DataKind kind, std::string_view reference) const {
  auto found = directory_.data(kind, reference);
  std::string what = std::string(nameOf(kind)) + " " + std::string(reference);
  if (found.matches > 1)
    throw ApiError(400,
                   what + " is ambiguous (" + std::to_string(found.matches) + " matches found)");
  if (!found.object) throw ApiError(404, what + " not found");
  return *found.object;
}

base::Task<std::string> DataEdits::create(DataKind kind, std::string spec) {
  std::string fault = dataFault(kind, spec);
  if (!fault.empty()) refuse(400, "InvalidArgument", fault);
  std::string id = catalog::randomId();
  DataObject object;
  object.created = object.updated = base::rfc3339Now();
  object.spec = withLabels(spec);
  std::string name(base::text(base::parseJson(object.spec), "Name"));
  std::function<base::Task<>()> work = [&]() -> base::Task<> {
    return make(kind, id, name, object);
  };
  std::string action = "create " + std::string(nameOf(kind)) + " " + name;
  co_await store_.withLease(std::string(nameOf(kind)) + "-name/" + name, std::move(action),
                            std::move(work));
  co_return id;
}

base::Task<> DataEdits::make(DataKind kind, std::string id, std::string name, DataObject value) {
  auto known = directory_.data(kind, name);
  if (known.object && known.object->name == name)
    refuse(409, "AlreadyExists", std::string(nameOf(kind)) + " " + name + " already exists");
  co_await store_.create(objectKindOf(kind), id, value);
}

base::Task<> DataEdits::update(DataKind kind, std::string reference, uint64_t version,
                               std::string spec) {
  std::string id = find(kind, reference).id;
  if (asksForRotation(find(kind, id), spec)) {
    std::string successor = co_await supersede(kind, id, version, std::move(spec));
    co_await finishRotation(kind, std::move(id), std::move(successor));
    co_return;
  }
  auto change = [&](std::optional<DataObject>& stored) {
    DataObject& now = stored.emplace(find(kind, id));
    if (version != now.index || now.id != id) refuse(500, "Unknown", "update out of sequence");
    rapidjson::Document next = base::parseJson(spec), before = base::parseJson(now.spec);
    if (!next.IsObject()) refuse(400, "InvalidArgument", "invalid JSON");
    // Data may be left out, since of a secret nobody reads it.
    bool isSameData =
        base::text(next, "Data").empty() || base::text(next, "Data") == base::text(before, "Data");
    if (!isSameData || base::text(next, "Name") != now.name)
      refuse(400, "InvalidArgument", "only updates to Labels are allowed");
    before.RemoveMember("Labels");
    rapidjson::Value labels(rapidjson::kObjectType);
    if (const rapidjson::Value* given = base::member(next, "Labels"); given && given->IsObject())
      labels.CopyFrom(*given, before.GetAllocator());
    before.AddMember("Labels", labels, before.GetAllocator());
    now.spec = textOf(before);
    now.updated = base::rfc3339Now();
    return true;
  };
  co_await store_.update(objectKindOf(kind), id, change);
}

// The old one stays without a name, so that a rollback brings back what was in it.
base::Task<std::string> DataEdits::supersede(DataKind kind, std::string id, uint64_t version,
                                             std::string spec) {
  std::string fault = dataFault(kind, spec);
  if (!fault.empty()) refuse(400, "InvalidArgument", fault);
  std::string successor = catalog::randomId();
  DataObject next;
  next.created = next.updated = base::rfc3339Now();
  next.spec = std::move(spec);
  std::string name = find(kind, id).name;
  std::function<base::Task<>()> work = [&]() -> base::Task<> {
    return replace(kind, id, version, successor, next);
  };
  std::string action = "update " + std::string(nameOf(kind)) + " " + name;
  co_await store_.withLease(std::string(nameOf(kind)) + "-name/" + name, std::move(action),
                            std::move(work));
  co_return successor;
}

base::Task<> DataEdits::finishRotation(DataKind kind, std::string id, std::string successor) {
  co_await services_.replaceData(std::move(id), std::move(successor));
  co_await eraseUnused(kind);
}

base::Task<> DataEdits::replace(DataKind kind, std::string id, uint64_t version,
                                std::string successor, DataObject value) {
  auto change = [&](std::optional<DataObject>& stored) {
    DataObject& now = stored.emplace(find(kind, id));
    if (version != now.index || now.id != id) refuse(500, "Unknown", "update out of sequence");
    now.successor = successor;
    return true;
  };
  co_await store_.update(objectKindOf(kind), id, change);
  co_await store_.create(objectKindOf(kind), successor, value);
}

// Of those that were replaced, to which no service can go back any more.
base::Task<> DataEdits::eraseUnused(DataKind kind) {
  std::vector<std::string> unused;
  for (const auto& [id, each] : directory_.all(kind)) {
    auto mayUse = [&id = id](const auto& service) {
      return encode(service.second).find(id) != std::string::npos;
    };
    const ServiceDirectory::Services& all = directory_.services();
    bool isUsed = each.successor.empty() || std::any_of(all.begin(), all.end(), mayUse);
    if (!isUsed) unused.push_back(id);
  }
  for (const std::string& each : unused) co_await store_.erase(objectKindOf(kind), each);
}

base::Task<> DataEdits::remove(DataKind kind, std::string reference) {
  const DataObject& known = find(kind, reference);
  std::string id = known.id, users;
  size_t count = 0;
  for (const auto& [service, each] : directory_.services()) {
    // During a paused update, a task that ends is replaced with one of its own version.
    const auto needsIt = [&owner = each, &id](const auto& task) {
      return task.second.state == State::running &&
             owner.templateOf(task.second.revision).find(id) != std::string_view::npos;
    };
    const bool isNeededAgain =
        each.status.isPaused() && std::ranges::any_of(directory_.tasksOf(service), needsIt);
    if (each.spec.find(id) == std::string::npos && !isNeededAgain) continue;
    users.append(users.empty() ? "" : ", ").append(each.asked.name);
    count++;
  }
  if (!users.empty())
    refuse(400, "InvalidArgument",
           std::string(nameOf(kind)) + " '" + known.name + "' is in use by the following service" +
               (count > 1 ? "s" : "") + ": " + users);
  if (const std::string user = directory_.otherUserOf(known);
      !user.empty() && known.successor.empty())
    refuse(400, "InvalidArgument", "secret '" + known.name + "' is in use by " + user);
  co_await store_.erase(objectKindOf(kind), id);
  co_await eraseUnused(kind);
}

}  // namespace services
