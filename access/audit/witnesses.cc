#include "access/audit/witnesses.h"

#include <algorithm>

#include "access/audit/chain_check.h"
#include "base/json.h"

namespace audit {
namespace {

constexpr std::chrono::seconds witnessInterval(10);
constexpr size_t witnessCount = 2, maxAsked = 5;

// Returns the nodes that are up and follow this one in the ring of IDs.
std::vector<cluster::Node> candidatesOf(std::vector<cluster::Node> nodes) {
  std::rotate(nodes.begin(), std::ranges::find_if(nodes, &cluster::Node::self), nodes.end());
  std::erase_if(nodes, [](const cluster::Node& each) { return each.self || !each.up; });
  if (nodes.size() > maxAsked) nodes.resize(maxAsked);
  return nodes;
}

}  // namespace

Witnesses::Witnesses(catalog::Context& c, Journal& journal) : c_(c), journal_(journal) {
  tasks_.spawn(giveHeads());
}

// Only a synced head is given, because losing it to a power failure would look like tampering.
base::Task<> Witnesses::giveHeads() {
  uint64_t given = 0;
  for (;;) {
    co_await base::sleepFor(c_.loop, witnessInterval);
    const Head head = journal_.syncedHead();
    if (journal_.lastOwnEntry() <= given || head.sequence <= given) continue;
    base::JsonWriter json;
    json.object().member("Run", run_).member("Head", head.sequence).member("Hash", head.hash);
    const base::HttpCall call = catalog::changeCall(
        "POST", std::string(witnessRoute), json.endObject().text(), catalog::lookupTimeout);
    const std::vector<cluster::Node> candidates = candidatesOf(c_.whole.nodes.nodes());
    size_t accepted = 0;
    for (const cluster::Node& each : candidates) {
      const catalog::NodeReply reply = co_await c_.nodeClient.call(each, call);
      if (reply.done && ++accepted == witnessCount) break;
    }
    if (accepted > 0) given = head.sequence;
  }
}

void Witnesses::record(const catalog::ApiRequest& request) {
  const rapidjson::Document body = base::parseJson(request.body);
  const WitnessedHead seen{request.principal.name,
                           std::string(base::text(body, "Run")),
                           {base::number(body, "Head"), std::string(base::text(body, "Hash"))}};
  if (seen.head.sequence == 0 || seen.head.hash.size() != Head().hash.size())
    throw base::ApiError(400, "Head and Hash are required");
  std::string name;
  for (const cluster::Node& each : c_.whole.nodes.nodes()) {
    if (each.id.text() == seen.node) name = each.name;
  }
  if (!journal_.write(witnessEntry(seen, std::move(name))))
    throw base::ApiError(503, journal_.error());
}

}  // namespace audit
