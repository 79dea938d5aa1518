#include "proxy/guard/protected_projects.h"

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "allowlist/inspections.h"
#include "base/digest.h"
#include "base/json.h"
#include "services/spec/task.h"

namespace proxy {
namespace {

struct ProtectedProject {
  std::string name;
  cluster::NodeId node;
};

std::optional<ProtectedProject> decodeProtectedProject(std::string_view /*id*/,
                                                       const cluster::ObjectVersion& stored) {
  const rapidjson::Document json = base::parseJson(stored.value);
  const std::optional<cluster::NodeId> node = cluster::NodeId::parse(base::text(json, "Node"));
  if (!node) return std::nullopt;
  return ProtectedProject{std::string(base::text(json, "Name")), *node};
}

std::string encodeProtectedProject(const ProtectedProject& project) {
  base::JsonWriter json;
  json.object().member("Name", project.name).member("Node", project.node.text());
  return json.endObject().text();
}

constexpr catalog::ObjectKind<ProtectedProject> protectedProjectKind{
    "protected-project/", decodeProtectedProject, encodeProtectedProject};

std::string projectPrefixOf(const std::string& name) {
  return base::sha256(name).substr(0, 32) + "-";
}

// Leaves out tasks, which are judged by their services.
std::set<std::string> localProjects(const catalog::Context& c) {
  std::set<std::string> projects;
  for (const auto& [id, entry] : c.index.of(c.nodes.self())) {
    const catalog::LabelList& labels = entry->second.labels;
    if (catalog::findLabel(labels, services::label::serviceId)) continue;
    for (std::string& each : allowlist::groupsOf({labels.begin(), labels.end()}))
      projects.insert(std::move(each));
  }
  return projects;
}

}  // namespace

ProtectedProjects::ProtectedProjects(catalog::Context& c, Judge judge)
    : c_(c),
      judge_(std::move(judge)),
      controller_(c, {.name = "protected-projects", .delay = std::chrono::seconds(1)},
                  [this] { return reconcile(); }) {
  const auto wake = [this](const auto&...) {
    if (c_.restrictions.hasDeployers) controller_.wake();
  };
  c.restrictions.listeners.emplace_back(wake);
  c.feed.on(catalog::containerKind, {wake, wake});
}

std::string ProtectedProjects::whyProtected(const std::string& project) const {
  for (const auto& [id, each] : c_.store.list(protectedProjectKind, projectPrefixOf(project))) {
    const std::optional<cluster::Node> node = c_.locator.node(each.node);
    if (node && !node->complete)
      return "project " + project + " has a protected container on node " + node->name +
             ", which has not reported its containers yet";
  }
  return {};
}

base::Task<> ProtectedProjects::reconcile() {
  const std::optional<cluster::Node> self = c_.locator.node(c_.nodes.self());
  if (!c_.restrictions.hasDeployers || !self || !self->complete) co_return;
  std::set<std::string> unstored, undecided;
  for (const std::string& each : localProjects(c_)) {
    try {
      const bool isProtected = co_await judge_(each);
      if (isProtected) unstored.insert(each);
    } catch (const base::ApiError&) {
      undecided.insert(each);  // its entry stays as it is until the next pass
    }
  }
  const std::map<std::string, ProtectedProject> stored = c_.store.list(protectedProjectKind);
  for (const auto& entry : stored) {
    const ProtectedProject& each = entry.second;
    const bool isObsolete = each.node == self->id
                                ? unstored.erase(each.name) == 0 && !undecided.contains(each.name)
                                : c_.leadership.isLeader() && !c_.locator.node(each.node);
    if (isObsolete && c_.leadership.hasQuorum())
      co_await c_.store.erase(protectedProjectKind, entry.first, catalog::Wait::quorum, each.name);
  }
  for (const std::string& name : unstored) {
    const std::string id = projectPrefixOf(name) + catalog::randomId();
    const ProtectedProject project{name, self->id};
    co_await c_.store.create(protectedProjectKind, id, project, catalog::Wait::allNodes, name);
  }
}

}  // namespace proxy
