#include "operations/pools/pool.h"

#include <algorithm>
#include <concepts>

#include "base/api_error.h"

namespace pools {
namespace {

constexpr size_t keptDecisions = 20;

// Each stored type lists its fields once, for the encoder and the decoder.
template <class T, class Type>
concept Is = std::same_as<std::remove_const_t<T>, Type>;

void fields(auto& visit, Is<Instance> auto& each) {
  visit("name", each.name)("phase", each.phase)("since", each.since)("revision", each.revision);
  visit("providerId", each.providerId)("address", each.address)("node", each.node);
  visit("nodeName", each.nodeName)("token", each.token)("worker", each.worker);
  visit("retryAt", each.retryAt)("attempts", each.attempts)("returning", each.isReturning);
  visit("message", each.message);
}

void fields(auto& visit, Is<Decision> auto& each) {
  visit("number", each.number)("time", each.time)("action", each.action);
  visit("instance", each.instance)("reason", each.reason);
}

void fields(auto& visit, Is<Pool> auto& pool) {
  visit("createdAt", pool.createdAt)("size", pool.size)("revision", pool.revision);
  visit("serial", pool.serial)("nanoCpus", pool.shape.nanoCpus)("memory", pool.shape.memory);
  visit("architecture", pool.shape.architecture)("engineLabels", pool.shape.engineLabels);
  visit("instances", pool.instances)("decisions", pool.decisions)("removing", pool.isRemoving);
  visit("forced", pool.isForced)("failures", pool.failures)("retryAt", pool.retryAt);
  visit("lastError", pool.lastError)("listError", pool.listError)("obstacle", pool.obstacle);
  visit("strays", pool.strays);
}

struct Encoder {
  base::JsonWriter& json;

  template <class T>
  Encoder& operator()(const char* name, const T& field) {
    if constexpr (std::is_enum_v<T>) {
      json.member(name, static_cast<uint64_t>(field));
    } else if constexpr (std::is_integral_v<T> || Is<T, std::string>) {
      json.member(name, field);
    } else if constexpr (Is<T, std::vector<Instance>> || Is<T, std::vector<Decision>>) {
      json.list(name);
      for (const auto& each : field) {
        json.object();
        fields(*this, each);
        json.endObject();
      }
      json.endList();
    } else {
      json.members(name, field);
    }
    return *this;
  }
};

struct Decoder {
  const rapidjson::Value& json;

  template <class T>
  Decoder& operator()(const char* name, T& field) {
    if constexpr (std::is_enum_v<T>) {
      // The phase of a later release must not lead to a deletion.
      const uint64_t phase = base::number(json, name);
      field = phase < std::size(phaseNames) ? static_cast<T>(phase) : Phase::ready;
    } else if constexpr (Is<T, bool>) {
      field = base::isTrue(json, name);
    } else if constexpr (std::is_integral_v<T>) {
      field = static_cast<T>(std::min<uint64_t>(base::number(json, name), INT64_MAX / 2));
    } else if constexpr (Is<T, std::string>) {
      field = base::text(json, name);
    } else if constexpr (Is<T, std::vector<std::string>>) {
      field = base::texts(json, name);
    } else if constexpr (Is<T, std::map<std::string, std::string>>) {
      field = base::textMap(json, name);
    } else {
      for (const rapidjson::Value& each : base::elements(json, name)) {
        Decoder element{each};
        fields(element, field.emplace_back());
      }
    }
    return *this;
  }
};

}  // namespace

Instance* Pool::find(std::string_view name) {
  const auto found = std::ranges::find(instances, name, &Instance::name);
  return found == instances.end() ? nullptr : &*found;
}

const Instance* Pool::find(std::string_view name) const {
  const auto found = std::ranges::find(instances, name, &Instance::name);
  return found == instances.end() ? nullptr : &*found;
}

uint64_t Pool::count(Phase phase) const {
  return static_cast<uint64_t>(std::ranges::count(instances, phase, &Instance::phase));
}

uint64_t Pool::wanted() const {
  return static_cast<uint64_t>(std::ranges::count_if(instances, &Instance::isWanted));
}

void Pool::decide(int64_t now, std::string action, std::string instance, std::string reason) {
  const uint64_t number = decisions.empty() ? 1 : decisions.front().number + 1;
  decisions.insert(decisions.begin(),
                   {number, now, std::move(action), std::move(instance), std::move(reason)});
  if (decisions.size() > keptDecisions) decisions.pop_back();
}

void Pool::resize(int64_t now, uint64_t newSize, const std::string& reason) {
  if (newSize == size) return;
  decide(now, newSize > size ? "scale-out" : "scale-in", "",
         "from " + std::to_string(size) + " to " + std::to_string(newSize) + ": " + reason);
  size = newSize;
  obstacle.clear();
}

std::string encodePool(const Pool& pool) {
  base::JsonWriter json;
  writeSpec(json.object().object("spec"), pool.spec);
  Encoder encoder{json.endObject()};
  fields(encoder, pool);
  return json.endObject().text();
}

std::optional<Pool> decodePool(std::string_view id, std::string_view json) {
  const rapidjson::Document stored = base::parseJson(json);
  Pool pool;
  pool.id = id;
  try {
    // A spec of a later release, with members that this one does not know, is not acted on.
    const std::string spec = base::JsonWriter().value(base::child(stored, "spec")).text();
    changeSpec(base::decodeRequest<api::PoolSpec>(spec), pool.spec);
  } catch (const base::ApiError&) {
    return std::nullopt;
  }
  Decoder decoder{stored};
  fields(decoder, pool);
  return pool;
}

// JSON could make the state six times as long, and exceed the limit of an object.
std::string encodeSecrets(const Secrets& secrets) {
  base::JsonWriter json;
  return json.object().member("token", secrets.token).endObject().text() + "\n" + secrets.state;
}

std::optional<Secrets> decodeSecrets(std::string_view text) {
  const size_t end = text.find('\n');
  if (end == text.npos) return std::nullopt;
  const rapidjson::Document head = base::parseJson(text.substr(0, end));
  return Secrets{std::string(base::text(head, "token")), std::string(text.substr(end + 1))};
}

}  // namespace pools
