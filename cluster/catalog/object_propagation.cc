#include "cluster/catalog/object_store.h"

#include <utility>
#include <vector>

#include "base/json.h"
#include "cluster/agent/environment_view.h"
#include "cluster/catalog/fan_out.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/witnesses.h"
#include "cluster/environment_keys.h"

namespace catalog {
namespace {

constexpr base::milliseconds limit(1'000), lookEvery(2);

// Returns the key as the whole cluster knows it, because the other node may be in any environment.
std::string clusterKeyOf(const cluster::ObjectService& objects, const std::string& key) {
  const auto* view = dynamic_cast<const cluster::EnvironmentView*>(&objects);
  return view && !key.empty() ? cluster::keyPrefixOf(view->environmentId()) + key : key;
}

base::HttpCall knowCall(const cluster::Causality& causality, const std::string& key,
                        uint64_t index) {
  base::JsonWriter json;
  json.object().member("key", key).member("index", index).endObject();
  base::HttpCall call = changeCall("POST", "/drover/v1/objects/know", json.text(), limit);
  call.idempotent = true;
  call.headers += cluster::seenLine(causality);
  return call;
}

}  // namespace

base::Task<> awaitWitnesses(docker::Engine& engine, const cluster::Nodes& nodes,
                            const cluster::Causality& causality) {
  std::vector<cluster::Node> witnesses = witnessesAmong(nodes.nodes());
  base::HttpCall call = knowCall(causality, "", 0);
  co_await askAll(engine, std::move(witnesses), std::move(call));
}

base::Task<> ObjectStore::awaitPropagation(std::string key, uint64_t index) {
  std::vector<cluster::Node> others = deps_.nodes.nodes();
  std::erase_if(others, [](const cluster::Node& each) { return each.self || !each.up; });
  base::HttpCall call = knowCall(deps_.causality, clusterKeyOf(deps_.objects, key), index);
  co_await askAll(deps_.engine, std::move(others), std::move(call));
}

base::Task<> ObjectStore::awaitVersion(std::string request) {
  rapidjson::Document json = base::parseJson(request);
  std::string key(base::text(json, "key"));
  uint64_t index = base::number(json, "index");
  auto isKnown = [&] {
    const cluster::ObjectVersion* version = deps_.objects.findObject(key);
    return index ? version && version->index >= index : version == nullptr;
  };
  for (base::Time until = deps_.loop.now() + limit; !isKnown() && deps_.loop.now() < until;)
    co_await base::sleepFor(deps_.loop, lookEvery);
  // Those who follow it hear of it within this turn.
  co_await deps_.loop.nextTurn();
}

base::Task<bool> ObjectStore::isUnknownToMost(std::string key) {
  std::vector<cluster::Node> others = deps_.nodes.wholeCluster().nodes();
  const size_t all = others.size();
  std::erase_if(others, [](const cluster::Node& each) { return each.self; });
  base::JsonWriter json;
  json.object().member("key", clusterKeyOf(deps_.objects, key)).endObject();
  base::HttpCall call = changeCall("POST", "/drover/v1/objects/lack", json.text(), limit);
  call.idempotent = true;
  std::vector<NodeReply> replies =
      co_await askAll(deps_.engine, std::move(others), std::move(call));
  size_t lacking = deps_.objects.findObject(key) ? 0 : 1;
  for (const NodeReply& each : replies)
    lacking += each.done && base::isTrue(base::parseJson(each.body), "lacks");
  co_return lacking * 2 >= all;
}

std::string ObjectStore::lacks(std::string_view request) const {
  std::string key(base::text(base::parseJson(request), "key"));
  base::JsonWriter json;
  return json.object().member("lacks", deps_.objects.findObject(key) == nullptr).endObject().text();
}

}  // namespace catalog
