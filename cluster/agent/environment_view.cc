#include "cluster/agent/environment_view.h"

#include <utility>

#include "cluster/agent/environment_scope.h"
#include "cluster/agent/environments.h"

namespace cluster {

EnvironmentView::EnvironmentView(base::Loop& loop, base::Log& log, Agent& agent,
                                 AgentListener& whole, AgentListener& scoped)
    : scope_(std::make_unique<Scope>(loop, log, agent, whole, scoped)) {}
EnvironmentView::~EnvironmentView() = default;

// ---- what the agent reports

void EnvironmentView::entered(const Endpoint& listen) {
  Scope& scope = *scope_;
  scope.listen = listen;
  scope.isUpdating = true;
  scope.id = scope.wantedId();
  scope.findMembers();
  bool isWholeIn = false;
  try {
    scope.whole.entered(listen);
    isWholeIn = true;
    scope.publishId();
    scope.enterEnvironment();
  } catch (...) {
    if (isWholeIn) scope.whole.exited();
    scope.reset();
    throw;
  }
  scope.isUpdating = false;
  if (scope.isStale) scope.update();
}

void EnvironmentView::exited() {
  const bool wasInside = scope_->isInside;
  scope_->reset();
  if (wasInside) scope_->scoped.exited();
  scope_->whole.exited();
}

void EnvironmentView::recordChanged(const NodeId& owner, const std::string& key,
                                    const Record& record) {
  Scope& scope = *scope_;
  const bool mayDivide =
      !scope.isDivided &&
      (key == environmentRecord || (key == nodeKey && record.value.contains(environmentLabel)));
  if (mayDivide) scope.update();
  scope.catchUp();
  scope.whole.recordChanged(owner, key, record);
  const auto replayed = scope.replayed.find(owner);
  if (replayed != scope.replayed.end() && record.version <= replayed->second) return;
  if (scope.feeds(owner)) scope.scoped.recordChanged(owner, key, record);
}

// The replay of a node that has just left could not include the records that were gone by then.
void EnvironmentView::recordErased(const NodeId& owner, const std::string& key) {
  Scope& scope = *scope_;
  scope.catchUp();
  scope.whole.recordErased(owner, key);
  const bool wasReplayed = scope.isInside && scope.replayed.contains(owner);
  if (wasReplayed && scope.contains(owner) && scope.agent.state().find(owner, key)) return;
  if (wasReplayed || scope.feeds(owner)) scope.scoped.recordErased(owner, key);
}

void EnvironmentView::objectChanged(const std::string& key) {
  Scope& scope = *scope_;
  if (key.starts_with(environmentObjects)) scope.update();
  scope.catchUp();
  scope.whole.objectChanged(key);
  if (scope.isInside && key.starts_with(scope.prefix) && !scope.hides(key))
    scope.scoped.objectChanged(key.substr(scope.prefix.size()));
}

// A node of another environment counts too, because it can change the quorum.
void EnvironmentView::nodesChanged() {
  scope_->catchUp();
  scope_->whole.nodesChanged();
  scope_->scoped.nodesChanged();
}

// ---- nodes

const std::string& EnvironmentView::environmentId() const {
  return scope_->id;
}

bool EnvironmentView::contains(const NodeId& node) const {
  return scope_->contains(node);
}

std::vector<Node> EnvironmentView::nodesOf(std::string_view environment) const {
  const Agent& agent = scope_->agent;
  const std::string id = environmentIdOf(agent, environment);
  if (id.empty()) return {};
  if (id == scope_->id) return nodes();
  std::vector<Node> all = agent.nodes();
  std::erase_if(all, [&](const Node& node) { return environmentServedBy(agent, node.id) != id; });
  return all;
}

NodeId EnvironmentView::self() const {
  return scope_->agent.self();
}

std::vector<Node> EnvironmentView::nodes() const {
  std::vector<Node> all = scope_->agent.nodes();
  if (scope_->isDivided)
    std::erase_if(all, [this](const Node& node) { return !contains(node.id); });
  return all;
}

bool EnvironmentView::clustered() const {
  return scope_->isInside && scope_->agent.clustered();
}

bool EnvironmentView::wasRemoved(const NodeId& id) const {
  return scope_->agent.wasRemoved(id);
}

std::vector<NodeView> EnvironmentView::nodeViews() const {
  std::vector<NodeView> all = scope_->agent.nodeViews();
  if (scope_->isDivided)
    std::erase_if(all, [this](const NodeView& node) { return !contains(node.id); });
  return all;
}

uint64_t EnvironmentView::revision() const {
  return scope_->agent.revision() + scope_->changes;
}

std::string EnvironmentView::clusterId() const {
  return scope_->agent.clusterId();
}

const Nodes& EnvironmentView::wholeCluster() const {
  return scope_->agent;
}

// ---- records

void EnvironmentView::put(const std::string& key, std::string value, bool confidential) {
  if (scope_->isInside) scope_->agent.put(key, std::move(value), confidential);
}

void EnvironmentView::erase(const std::string& key) {
  if (scope_->isInside) scope_->agent.erase(key);
}

const Record* EnvironmentView::find(const NodeId& owner, const std::string& key) const {
  return contains(owner) ? scope_->agent.find(owner, key) : nullptr;
}

void EnvironmentView::eachOf(const NodeId& owner, std::string_view prefix, const Take& take) const {
  if (contains(owner)) scope_->agent.eachOf(owner, prefix, take);
}

void EnvironmentView::eachOfOurs(std::string_view prefix, const Take& take) const {
  scope_->agent.eachOfOurs(prefix, take);
}

// ---- claims and objects

base::Task<ClaimResult> EnvironmentView::claim(std::string key, std::string holder) {
  scope_->requireVisible(key);
  return scope_->agent.claim(prefixedClaim(scope_->prefix, std::move(key)), std::move(holder));
}

// Also while this node leaves its environment, so that cancelled work frees its claims.
void EnvironmentView::release(const std::string& key, const std::string& holder) {
  scope_->agent.release(prefixedClaim(scope_->prefix, key), holder);
}

base::Task<EditResult> EnvironmentView::createObject(std::string key, std::string value,
                                                     bool confidential) {
  scope_->requireVisible(key);
  return scope_->agent.createObject(scope_->prefix + key, std::move(value), confidential);
}

base::Task<EditResult> EnvironmentView::editObject(std::string key, uint64_t index,
                                                   std::string value) {
  scope_->requireVisible(key);
  return scope_->agent.editObject(scope_->prefix + key, index, std::move(value));
}

base::Task<EditResult> EnvironmentView::eraseObject(std::string key, uint64_t index) {
  scope_->requireVisible(key);
  return scope_->agent.eraseObject(scope_->prefix + key, index);
}

const ObjectVersion* EnvironmentView::findObject(const std::string& key) const {
  const Scope& scope = *scope_;
  if (scope.hides(key)) return nullptr;
  if (scope.prefix.empty()) return scope.agent.findObject(key);
  return scope.agent.findObject(scope.prefix + key);
}

void EnvironmentView::eachObject(std::string_view prefix, const TakeObject& take) const {
  const Scope& scope = *scope_;
  if (scope.isOutside()) return;
  scope.agent.eachObject(scope.prefix + std::string(prefix),
                         [&](const std::string& key, const ObjectVersion& version) {
                           if (!scope.prefix.empty()) {
                             take(key.substr(scope.prefix.size()), version);
                           } else if (!needsAccessControl(key)) {
                             take(key, version);
                           }
                         });
}

}  // namespace cluster
