// The nodes, as an agent shows and changes them.

#include "base/json.h"
#include "base/rfc3339.h"
#include "cluster/agent/agent.h"
#include "cluster/agent/environments.h"
#include "cluster/agent/running.h"
#include "cluster/slow_links.h"
#include "cluster/transport/peer_call.h"
#include "cluster/wire_version.h"

namespace cluster {
namespace {

NodeRecord withoutUsage(NodeRecord node) {
  node.load = node.reservedNanoCpus = node.reservedMemory = node.containers = node.running = 0;
  return node;
}

}  // namespace

std::vector<Node> Agent::nodes() const {
  if (running_) return running_->nodes();
  Node alone;
  alone.name = options_.name;
  alone.self = true;
  return {alone};
}

const std::vector<Node>& Agent::Running::nodes() {
  if (knownNodes) return *knownNodes;
  std::vector<Node> found;
  for (const Member* each : membership.members()) {
    bool isSelf = each->id == self;
    if (each->status == Status::left && !isSelf) continue;
    Node node;
    node.id = each->id;
    node.name = each->name;
    node.address = each->gossip.host();
    node.self = isSelf;
    node.session = each->session;
    node.up = each->status != Status::failed;
    node.isSuspect = each->status == Status::suspect;
    node.complete = state.find(each->id, std::string(completeKey)) != nullptr;
    // A member from the disk or from an admission has no session, and its version is only assumed.
    node.wireVersion = wireVersionOfPeer(
        each->session == 0 ? 0 : each->wireVersion,
        node.up && node.complete && !state.find(each->id, std::string(stackFilesRecord)));
    if (!node.self) node.http = clientFor(each->id);
    found.push_back(std::move(node));
  }
  return knownNodes.emplace(std::move(found));
}

Time Agent::extraTime() const {
  return slowLinkAllowance(running_ ? running_->slowestRoundTrip : Time(0));
}

bool Agent::wasRemoved(const NodeId& id) const {
  return removed_.contains(id);
}

void Agent::publishNode() {
  std::string error = conditions_.text();
  record_.lastError = error.empty() ? engineError_ : error;
  record_.engineError = engineError_;
  running_->put(std::string(nodeKey), encode(record_));
}

void Agent::setFacts(NodeRecord facts) {
  facts.availability = record_.availability;
  facts.labels = record_.labels;
  facts.joinedAt = record_.joinedAt;
  facts.configSerial = record_.configSerial;
  facts.issuer = record_.issuer;
  facts.droverVersion = record_.droverVersion;
  record_ = std::move(facts);
  if (!running_) return;
  publishNode();
  running_->runDeferred();
}

void Agent::setEngineError(const std::string& why) {
  if (engineError_ == why) return;
  engineError_ = why;
  if (!running_) return;
  publishNode();
  running_->runDeferred();
}

std::vector<NodeView> Agent::nodeViews() const {
  Running& run = running();
  std::vector<NodeView> views;
  for (const Member* each : run.membership.members()) {
    NodeView view;
    view.id = each->id;
    view.name = each->name;
    view.api = {each->gossip.ip, each->apiPort};
    view.self = each->id == run.self;
    view.status = each->status;
    const auto link = run.links.find(each->id);
    view.isUnreachable = link != run.links.end() && link->second.isUnreachable;
    view.roundTrip = run.membership.roundTrip(each->id);
    if (const Running::DecodedNode* node = run.nodeRecord(each->id)) {
      view.version = node->version;
      view.record = node->record;
    }
    views.push_back(std::move(view));
  }
  return views;
}

const Agent::Running::DecodedNode* Agent::Running::nodeRecord(const NodeId& id) const {
  const auto found = decodedNodes.find(id);
  return found == decodedNodes.end() ? nullptr : &found->second;
}

// A node's usage changes with every container, and the listeners would read all nodes each time.
void Agent::Running::nodeRecordChanged(const NodeId& owner, const Record& record) {
  NodeRecord decoded = decodeNode(record.value).value_or(NodeRecord());
  const DecodedNode* known = nodeRecord(owner);
  if (known && withoutUsage(known->record) == withoutUsage(decoded)) {
    agent.nodesRevision_++;
  } else {
    nodesChanged();
  }
  decodedNodes[owner] = {record.version, std::move(decoded)};
}

base::Task<> Agent::updateNode(NodeId id, std::string availability,
                               std::map<std::string, std::string> labels) {
  Running& run = running();
  base::JsonWriter json;
  json.object().member("availability", availability).object("labels");
  for (const auto& [key, value] : labels) json.member(key, value);
  json.endObject().endObject();
  if (id == run.self) {
    takeNodeUpdate(json.text());
    co_return;
  }
  std::shared_ptr<base::HttpClient> peer = run.clientFor(id);
  const Member* member = run.membership.find(id);
  if (!peer) throw base::ApiError(404, "node " + std::string(id.text()) + " not found");
  if (member->status == Status::failed || member->status == Status::left)
    throw base::ApiError(503, "node " + member->name + " is down and cannot be updated");
  base::HttpCall call;
  call.method = "POST";
  call.target = "/drover/v1/node";
  call.body = json.text();
  std::string why;
  int status = 503;
  try {
    base::HttpReply reply = co_await peer->call(std::move(call));
    if (reply.status == 200) co_return;
    why = refusalOf(reply);
    status = reply.status;
  } catch (const std::exception& failed) {
    why = failed.what();
  }
  throw base::ApiError(status, why);
}

void Agent::takeNodeUpdate(const std::string& request) {
  Running& run = running();
  rapidjson::Document json = base::parseJson(request);
  if (!json.IsObject()) throw base::ApiError(400, "a node update must be a JSON object");
  std::optional<NodeRecord> asked = decodeNode(request);
  Store::Change change;
  change.availability = asked->availability;
  change.labels = asked->labels;
  try {
    store_.save(change);
  } catch (const StoreError& failed) {
    throw base::ApiError(503, failed.what());
  }
  record_.availability = asked->availability;
  record_.labels = asked->labels;
  publishNode();
  run.runDeferred();
}

void Agent::removeNode(const NodeId& id, bool force) {
  Running& run = running();
  const Member* member = run.membership.find(id);
  std::string text(id.text());
  if (!member) throw base::ApiError(404, "node " + text + " not found");
  if (id == run.self)
    throw base::ApiError(400,
                         "node " + text +
                             " is the current node; run \"docker swarm leave\" on it, or remove "
                             "it from another node");
  bool down = member->status == Status::failed || member->status == Status::left;
  if (!down && !force)
    throw base::ApiError(400, "rpc error: code = FailedPrecondition desc = node " + text +
                                  " is not down and can't be removed");
  run.put(std::string(removedRecords) + text, base::rfc3339Now());
  run.takeRemoval(id);
  run.runDeferred();
}

}  // namespace cluster
