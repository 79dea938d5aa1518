#include "test/storage_faults/engine_routes.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "docker/list_filters.h"

namespace storage_faults {
namespace {

std::string engineTime(int64_t ms) {
  return ms == 0 ? "0001-01-01T00:00:00Z" : base::rfc3339(base::milliseconds(ms));
}

// `matches` gets a filter's name and one of its values.
template <class Matches>
bool passesFilters(const EngineRequest& request, Matches matches) {
  const auto filters = docker::parseListFilters(request.query.value("filters")).value();
  return std::ranges::all_of(filters, [&](const docker::ListFilter& filter) {
    return std::ranges::any_of(
        filter.values, [&](const std::string& value) { return matches(filter.name, value); });
  });
}

std::string statusText(const Container& container) {
  if (container.state == "exited")
    return "Exited (" + std::to_string(container.exitCode) + ") 1 second ago";
  if (container.state == "paused") return "Up 1 second (Paused)";
  return container.isActive() ? "Up 1 second" : "Created";
}

void writeMounts(base::JsonWriter& json, const Container& container) {
  json.list("Mounts");
  for (const Container::Mount& each : container.mounts) {
    json.object().member("Type", each.isVolume() ? "volume" : "bind");
    json.member(each.isVolume() ? "Name" : "Source", each.source);
    json.member("Destination", each.target).member("RW", each.isWritable).endObject();
  }
  json.endList();
}

std::string listContainers(const FakeEngine& engine, const EngineRequest& request) {
  base::JsonWriter json;
  json.list();
  for (const Container& each : engine.containers) {
    auto matches = [&](const std::string& filter, const std::string& value) {
      if (filter == "id") return each.id.starts_with(value);
      if (filter == "name") return each.name.contains(value);
      if (filter == "volume") return each.uses(value);
      throw std::logic_error("the fake engine lacks the filter " + filter);
    };
    if (!(each.isActive() || request.query.flag("all")) || !passesFilters(request, matches))
      continue;

    const rapidjson::Document spec = base::parseJson(each.spec);
    json.object().member("Id", each.id).members("Names", std::vector{"/" + each.name});
    json.member("Image", base::text(spec, "Image")).member("Created", each.createdAtMs / 1000);
    json.raw("Ports", "[]").members("Labels", base::textMap(spec, "Labels"));
    json.member("State", each.state).member("Status", statusText(each));
    writeMounts(json, each);
    json.endObject();
  }
  return json.endList().text();
}

std::string inspectContainer(const Container& container) {
  const rapidjson::Document spec = base::parseJson(container.spec);
  base::JsonWriter json;
  json.object().member("Id", container.id).member("Name", "/" + container.name);
  json.member("Created", engineTime(container.createdAtMs));
  json.object("State").member("Status", container.state).member("Running", container.isActive());
  json.member("Paused", container.state == "paused").member("ExitCode", container.exitCode);
  json.member("StartedAt", engineTime(container.startedAtMs));
  json.member("FinishedAt", engineTime(container.finishedAtMs)).endObject();
  json.object("Config").member("Image", base::text(spec, "Image"));
  json.members("Labels", base::textMap(spec, "Labels")).endObject();
  json.object("HostConfig").member("AutoRemove", container.autoRemoves);
  json.member("Mounts", base::child(base::child(spec, "HostConfig"), "Mounts"));
  json.object("RestartPolicy").member("Name", container.restartPolicy).endObject().endObject();
  writeMounts(json, container);
  return json.endObject().text();
}

EngineResponse changeContainer(FakeEngine& engine, Container& container, const std::string& action,
                               const EngineRequest& request) {
  if (request.method == "DELETE") {
    if (container.isActive() && !request.query.flag("force"))
      throw base::ApiError(409, "You cannot remove a running container");
    engine.remove(container);
  } else if (action == "start") {
    if (container.state == "running") return {304};
    engine.start(container);
  } else if (action == "stop" || action == "kill") {
    if (action == "stop" && !container.isActive()) return {304};
    engine.stop(container, action);
  } else if (action == "pause") {
    engine.pause(container);
  } else if (action == "unpause") {
    engine.unpause(container);
  } else if (action == "rename") {
    const std::string name = request.query.value("name");
    if (std::ranges::contains(engine.containers, name, &Container::name))
      throw base::ApiError(409, "Conflict. The container name is already in use");
    container.name = name;
    engine.emit(container, "rename");
  } else if (action == "update") {
    const rapidjson::Document body = base::parseJson(request.body);
    container.restartPolicy = base::text(base::child(body, "RestartPolicy"), "Name");
    engine.emit(container, "update");
    return {200, "{}"};
  } else {
    throw base::ApiError(404, "page not found");
  }
  return {204};
}

EngineResponse respondForContainers(FakeEngine& engine, const std::string& rest,
                                    const EngineRequest& request) {
  if (rest == "json") return {200, listContainers(engine, request)};
  if (rest == "create") {
    const Container& created = engine.create(request.query.value("name"), request.body);
    return {201, R"({"Id":")" + created.id + R"(","Warnings":[]})"};
  }
  Container& container = engine.container(rest.substr(0, rest.find('/')));
  const std::string action = rest.substr(rest.find('/') + 1);
  if (action == "json") return {200, inspectContainer(container)};
  return changeContainer(engine, container, action, request);
}

std::string inspectVolume(const FakeEngine& engine, const std::string& name) {
  base::JsonWriter json;
  json.object().member("Name", name).member("Driver", "local").member("Scope", "local");
  json.member("Mountpoint", volumePath(dataRoot, name));
  return json.members("Labels", engine.volumes.at(name)).endObject().text();
}

EngineResponse respondForVolumes(FakeEngine& engine, const std::string& name,
                                 const EngineRequest& request) {
  if (name.empty()) {
    base::JsonWriter json;
    json.object().list("Volumes");
    for (const auto& each : engine.volumes) {
      auto matches = [&](const std::string&, const std::string& part) {
        return each.first.contains(part);
      };
      if (passesFilters(request, matches)) json.raw(inspectVolume(engine, each.first));
    }
    return {200, json.endList().endObject().text()};
  }
  if (name == "create") {
    const rapidjson::Document body = base::parseJson(request.body);
    const std::string created(base::text(body, "Name"));
    engine.createVolume(created, base::textMap(body, "Labels"));
    return {201, inspectVolume(engine, created)};
  }

  if (!engine.volumes.contains(name)) throw base::ApiError(404, "get " + name + ": no such volume");
  if (request.method == "GET") return {200, inspectVolume(engine, name)};
  engine.removeVolume(name);
  return {204};
}

}  // namespace

EngineResponse respond(FakeEngine& engine, const EngineRequest& request) {
  const std::string& path = request.path;
  const size_t slash = path.find('/', 1);
  const std::string kind = path.substr(0, slash);
  const std::string rest = slash == std::string::npos ? "" : path.substr(slash + 1);
  if (kind == "/containers") return respondForContainers(engine, rest, request);
  if (kind == "/volumes") return respondForVolumes(engine, rest, request);

  if (path == "/_ping") return {200, request.method == "HEAD" ? "" : "OK"};
  if (path == "/version") return {200, R"({"ApiVersion":"1.41","MinAPIVersion":"1.12"})"};
  if (path == "/info")
    return {200, R"({"ID":"ENGINE-)" + engine.host + R"(","Name":")" + engine.host +
                     R"(","NCPU":2,"MemTotal":8000000000,"OSType":"linux",)"
                     R"("Swarm":{"LocalNodeState":"inactive"}})"};
  if (path == "/networks" || path == "/images/json") return {200, "[]"};
  if (kind == "/images" && request.method == "GET") return {200, R"({"Id":"sha256:1"})"};
  throw base::ApiError(404, "page not found");
}

}  // namespace storage_faults
