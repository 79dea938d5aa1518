#include "proxy/guard/stored_protection.h"

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/digest.h"
#include "base/json.h"
#include "docker/internal_objects.h"
#include "workloads/services/spec/task.h"

namespace proxy {
namespace {

struct ProtectionEntry {
  std::string subject;
  cluster::NodeId node;
};

std::optional<ProtectionEntry> decodeProtectionEntry(std::string_view /*id*/,
                                                     const cluster::ObjectVersion& stored) {
  const rapidjson::Document json = base::parseJson(stored.value);
  const std::optional<cluster::NodeId> node = cluster::NodeId::parse(base::text(json, "Node"));
  if (!node) return std::nullopt;
  return ProtectionEntry{std::string(base::text(json, "Subject")), *node};
}

std::string encodeProtectionEntry(const ProtectionEntry& entry) {
  base::JsonWriter json;
  json.object().member("Subject", entry.subject).member("Node", entry.node.text());
  return json.endObject().text();
}

constexpr catalog::ObjectKind<ProtectionEntry> protectionEntryKind{
    "protected/", decodeProtectionEntry, encodeProtectionEntry};

std::string protectedSubjectOf(const Dependency& object) {
  return (object.kind == Dependency::Kind::group ? "project " : "volume ") + object.name;
}

std::string entryPrefixOf(const std::string& subject) {
  return base::sha256(subject).substr(0, 32) + "-";
}

// Leaves out tasks, which are judged by their services, and anonymous volumes.
std::set<Dependency> localProjectsAndVolumes(const catalog::Context& c) {
  std::set<Dependency> objects;
  for (const auto& [id, entry] : c.index.of(c.nodes.self())) {
    const catalog::LabelList& labels = entry->second.labels;
    if (catalog::findLabel(labels, services::label::serviceId)) continue;
    for (std::string& each : allowlist::groupsOf({labels.begin(), labels.end()}))
      objects.insert({Dependency::Kind::group, std::move(each)});
    for (const std::string& each : entry->second.volumes) {
      if (!catalog::isContainerId(each) && !docker::isInternalName(each))
        objects.insert({Dependency::Kind::volume, each});
    }
  }
  return objects;
}

}  // namespace

StoredProtection::StoredProtection(catalog::Context& c, Judge judge)
    : c_(c),
      judge_(std::move(judge)),
      controller_(c, {.name = "stored-protection", .delay = std::chrono::seconds(1)},
                  [this] { return reconcile(); }) {
  const auto wake = [this](const auto&...) {
    if (c_.restrictions.hasDeployers) controller_.wake();
  };
  c.restrictions.listeners.emplace_back(wake);
  c.feed.on(catalog::containerKind, {wake, wake});
}

std::string StoredProtection::whyProtected(const Dependency& object) const {
  const std::string subject = protectedSubjectOf(object);
  for (const auto& [id, each] : c_.store.list(protectionEntryKind, entryPrefixOf(subject))) {
    const std::optional<cluster::Node> node = c_.locator.node(each.node);
    if (node && !node->complete)
      return subject + " has a protected container on node " + node->name +
             ", which has not reported its containers yet";
  }
  return {};
}

base::Task<> StoredProtection::reconcile() {
  const std::optional<cluster::Node> self = c_.locator.node(c_.nodes.self());
  if (!c_.restrictions.hasDeployers || !self || !self->complete) co_return;
  std::set<std::string> unstored, undecided;
  for (const Dependency& each : localProjectsAndVolumes(c_)) {
    try {
      const bool isProtected = co_await judge_(each);
      if (isProtected) unstored.insert(protectedSubjectOf(each));
    } catch (const base::ApiError&) {
      undecided.insert(protectedSubjectOf(each));  // its entry stays until the next pass
    }
  }
  const std::map<std::string, ProtectionEntry> stored = c_.store.list(protectionEntryKind);
  for (const auto& entry : stored) {
    const ProtectionEntry& each = entry.second;
    const bool isObsolete =
        each.node == self->id
            ? unstored.erase(each.subject) == 0 && !undecided.contains(each.subject)
            : c_.leadership.isLeader() && !c_.locator.node(each.node);
    if (isObsolete && c_.leadership.hasQuorum())
      co_await c_.store.erase(protectionEntryKind, entry.first, catalog::Wait::quorum,
                              each.subject);
  }
  for (const std::string& subject : unstored) {
    const std::string id = entryPrefixOf(subject) + catalog::randomId();
    const ProtectionEntry entry{subject, self->id};
    co_await c_.store.create(protectionEntryKind, id, entry, catalog::Wait::allNodes, subject);
  }
}

}  // namespace proxy
