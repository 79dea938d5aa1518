#include "storage/worker/meetings.h"

#include <algorithm>

#include "base/json.h"
#include "base/scope_guard.h"
#include "base/wall_clock.h"
#include "storage/worker/waiting.h"

namespace storage {
namespace {

constexpr uint64_t maxSkippedSteps = 16;

}  // namespace

Party::Party(Peers& peers, const rapidjson::Value& invitation)
    : peers_(&peers),
      id_(base::text(invitation, "ID")),
      host_(base::text(invitation, "Host")),
      size_(base::number(invitation, "Size")),
      position_(base::number(invitation, "Position")) {}

base::Task<bool> Party::meetAt(uint64_t step, bool ok) {
  step_ = step;
  if (isAlone()) co_return ok;
  base::JsonWriter json;
  json.object().member("ID", id_).member("Node", peers_->self()).member("Step", step);
  const std::string request = json.member("OK", ok).endObject().text();
  const std::string response = co_await peers_->call(host_, "meet", request, longestJob);
  const rapidjson::Document outcome = base::parseJson(response);
  metAtMs_ = static_cast<int64_t>(base::number(outcome, "At"));
  co_return base::isTrue(outcome, "OK");
}

base::Task<> Party::inTurn(base::Task<> task) {
  for (uint64_t each = 0; each < position_; each++) co_await meet();
  co_await task;
  for (uint64_t each = position_; each < size_; each++) co_await meet();
}

Meetings::Meetings(base::Loop& loop, Peers& peers) : loop_(loop), peers_(peers) {
  peers.handle("meet", std::bind_front(&Meetings::meetHere, this));
}

void Meetings::handle(const std::string& operation, Part part) {
  peers_.handle(operation, std::bind_front(&Meetings::serve, this, std::move(part)));
}

base::Task<std::string> Meetings::serve(Part part, std::string invitation) {
  const rapidjson::Document json = base::parseJson(invitation);
  Party party(peers_, json);
  co_await part(party, std::string(base::text(json, "Request")));
  co_return "{}";
}

base::Task<> Meetings::convene(std::string operation, std::map<std::string, std::string> requests,
                               Part own) {
  for (const auto& [node, request] : requests) peers_.reachable(node);
  const std::string id = catalog::randomId();
  const base::ScopeGuard end([&] {
    meetings_.erase(id);
    changed_.fire();
  });
  std::vector<base::Task<>> parts;
  for (const auto& [node, request] : requests) {
    meetings_[id].reached[node] = 0;
    base::JsonWriter json;
    json.object().member("ID", id).member("Host", peers_.self()).member("Size", requests.size());
    json.member("Position", parts.size()).member("Request", request).endObject();
    base::Task<std::string> part = node == peers_.self()
                                       ? serve(own, json.text())
                                       : peers_.call(node, operation, json.text(), longestJob);
    parts.push_back(attend(id, node, discardResult(std::move(part))));
  }
  co_await runAll(std::move(parts));
  if (!meetings_[id].error.empty()) throw base::ApiError(409, meetings_[id].error);
}

base::Task<> Meetings::attend(std::string id, std::string node, base::Task<> part) {
  std::string error = co_await errorOf(std::move(part));
  const std::string place = "node " + peers_.nameOf(node);
  if (!error.empty() && meetings_[id].reached.size() > 1 && !error.contains(place))
    error = place + ": " + error;
  if (meetings_[id].error.empty()) meetings_[id].error = std::move(error);
  changed_.fire();
}

base::Task<std::string> Meetings::meetHere(std::string request) {
  const rapidjson::Document json = base::parseJson(request);
  const std::string id(base::text(json, "ID")), node(base::text(json, "Node"));
  const uint64_t step = base::number(json, "Step");
  auto find = [&]() -> Meeting& {
    const auto found = meetings_.find(id);
    if (found == meetings_.end() || !found->second.reached.contains(node))
      throw base::ApiError(409, "the operation has ended on node " + peers_.nameOf(peers_.self()));
    return found->second;
  };
  uint64_t& reached = find().reached[node];
  if (step <= reached || step > reached + maxSkippedSteps)
    throw base::ApiError(400, "invalid step");
  while (++reached < step) find().failedSteps.insert(reached);
  if (!base::isTrue(json, "OK")) find().failedSteps.insert(step);
  changed_.fire();
  auto isBehind = [step](const auto& each) { return each.second < step; };
  while (std::ranges::any_of(find().reached, isBehind)) {
    if (!find().error.empty()) throw base::ApiError(409, find().error);
    co_await nextSignal(loop_, changed_);
  }
  const int64_t at =
      find().completedAt.try_emplace(step, base::unixTime<base::milliseconds>()).first->second;
  co_return base::JsonWriter()
      .object()
      .member("OK", !find().failedSteps.contains(step))
      .member("At", at)
      .endObject()
      .text();
}

}  // namespace storage
