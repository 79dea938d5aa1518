#include "catalog/object_spread.h"

#include <utility>
#include <vector>

#include "base/json.h"
#include "catalog/fan_out.h"

namespace catalog {
namespace {

constexpr base::milliseconds limit(1'000), lookEvery(2);

}  // namespace

base::Task<> ObjectSpread::untilAllKnow(std::string key, uint64_t index) {
  std::vector<cluster::Node> others = nodes_.nodes();
  std::erase_if(others, [](const cluster::Node& each) { return each.self || !each.up; });
  base::JsonWriter json;
  json.object().member("key", key).member("index", index).endObject();
  base::HttpCall call = changeCall("POST", "/drover/v1/objects/know", json.text(), limit);
  call.idempotent = true;
  call.headers += cluster::seenLine(causality_);
  co_await askAll(nodeClient_.engine(), std::move(others), std::move(call));
}

// That there is no object without a key a node knows as soon as it has caught up with us.
base::Task<> ObjectSpread::untilAllKnowRecords() {
  return untilAllKnow({}, 0);
}

base::Task<> ObjectSpread::know(std::string request) {
  rapidjson::Document json = base::parseJson(request);
  std::string key(base::text(json, "key"));
  uint64_t index = base::number(json, "index");
  auto isKnown = [&] {
    const cluster::ObjectVersion* version = objects_.findObject(key);
    return index ? version && version->index >= index : version == nullptr;
  };
  for (base::Time until = loop_.now() + limit; !isKnown() && loop_.now() < until;)
    co_await base::sleepFor(loop_, lookEvery);
  // Those who follow it hear of it within this turn.
  co_await loop_.nextTurn();
}

base::Task<bool> ObjectSpread::isUnknownToMost(std::string key) {
  std::vector<cluster::Node> others = nodes_.nodes();
  const size_t all = others.size();
  std::erase_if(others, [](const cluster::Node& each) { return each.self; });
  base::JsonWriter json;
  json.object().member("key", key).endObject();
  base::HttpCall call = changeCall("POST", "/drover/v1/objects/lack", json.text(), limit);
  call.idempotent = true;
  std::vector<NodeReply> replies =
      co_await askAll(nodeClient_.engine(), std::move(others), std::move(call));
  size_t lacking = objects_.findObject(key) ? 0 : 1;
  for (const NodeReply& each : replies)
    lacking += each.done && base::isTrue(base::parseJson(each.body), "lacks");
  co_return lacking * 2 >= all;
}

std::string ObjectSpread::lacks(std::string_view request) const {
  std::string key(base::text(base::parseJson(request), "key"));
  base::JsonWriter json;
  return json.object().member("lacks", objects_.findObject(key) == nullptr).endObject().text();
}

}  // namespace catalog
