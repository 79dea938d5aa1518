#include "workloads/services/webhooks/webhook.h"

#include <algorithm>

#include "base/digest.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

constexpr int64_t mostAtOnce = 1'000, mostTasks = 10'000;
constexpr size_t idDigits = 25;  // 100 bits

int64_t signedNumber(const rapidjson::Value& json, const char* name, int64_t otherwise) {
  const rapidjson::Value* found = base::member(json, name);
  return found && found->IsInt64() ? found->GetInt64() : otherwise;
}

// A pool may be empty, and has a maximum of its own.
std::string scaleFault(const rapidjson::Value& json, bool isPool) {
  const std::string unit = isPool ? "hosts" : "tasks";
  for (const char* name : {"Min", "Max"}) {
    const rapidjson::Value* bound = base::member(json, name);
    if (isPool && bound && !bound->IsInt64())
      return std::string(name) + " must be a number of hosts";
  }
  int64_t by = signedNumber(json, "By", 0), least = signedNumber(json, "Min", isPool ? 0 : 1),
          most = signedNumber(json, "Max", mostTasks);
  bool isNumber = by != 0 || !base::member(json, "By");
  if (!isNumber || by > mostAtOnce || by < -mostAtOnce)
    return "By must be a number of " + unit + ", such as 1 or -1, and at most " +
           std::to_string(mostAtOnce);
  if (!isPool && by >= 0 && !base::member(json, "Max")) return "scaling up requires a Max";
  if (least < 0 || most < least || most > mostTasks)
    return "Min and Max must be numbers of " + unit + ", and Max must not be less than Min";
  return {};
}

}  // namespace

uint64_t Webhook::scaled(uint64_t present, uint64_t asked) const {
  if (by == 0) return std::clamp(asked, least, std::max(least, most));
  int64_t wanted = static_cast<int64_t>(std::min<uint64_t>(present, mostTasks)) + by;
  uint64_t bounded =
      std::clamp(static_cast<uint64_t>(std::max<int64_t>(wanted, 0)), least, std::max(least, most));
  return by > 0 ? std::max(bounded, present) : std::min(bounded, present);
}

std::string webhookId(std::string_view token) {
  return base::sha256(token).substr(0, idDigits);
}

std::string webhookFault(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  std::string_view action = base::text(json, "Action");
  if (action == "sync")
    return base::text(json, "Stack").empty() ? "the sync action requires a Stack" : "";
  if (action == "scale-pool")
    return base::text(json, "Pool").empty() ? "the scale-pool action requires a Pool"
                                            : scaleFault(json, true);
  if (action != "scale" && action != "update")
    return "Action must be scale, scale-pool, update or sync, not \"" + std::string(action) + "\"";
  if (action == "update") return {};
  if (base::text(json, "Service").empty()) return "the scale action requires a Service";
  return scaleFault(json, false);
}

std::optional<Webhook> decodeWebhook(std::string_view id, std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  if (id.empty() || !webhookFault(text).empty()) return std::nullopt;
  Webhook hook;
  hook.id = id;
  hook.created = base::text(json, "CreatedAt");
  hook.createdBy = base::text(json, "CreatedBy");
  hook.isRestricted = base::isTrue(json, "Restricted");
  if (base::text(json, "Action") == "sync") {
    hook.action = Webhook::Action::sync;
    hook.stack = base::text(json, "Stack");
    return hook;
  }
  if (base::text(json, "Action") == "scale-pool") {
    hook.action = Webhook::Action::scalePool;
    hook.pool = base::text(json, "Pool");
  } else {
    hook.service = base::text(json, "Service");
    if (base::text(json, "Action") == "update") return hook;
    hook.action = Webhook::Action::scale;
  }
  hook.by = signedNumber(json, "By", 0);
  hook.least = static_cast<uint64_t>(signedNumber(json, "Min", hook.pool.empty() ? 1 : 0));
  hook.most = static_cast<uint64_t>(signedNumber(json, "Max", mostTasks));
  return hook;
}

std::string encode(const Webhook& hook) {
  bool scales = hook.action != Webhook::Action::update;
  base::JsonWriter json;
  json.object().member("ID", hook.id).member("CreatedAt", hook.created);
  if (!hook.createdBy.empty()) json.member("CreatedBy", hook.createdBy);
  if (hook.isRestricted) json.member("Restricted", true);
  if (hook.action == Webhook::Action::sync)
    return json.member("Action", "sync").member("Stack", hook.stack).endObject().text();
  if (hook.action == Webhook::Action::scalePool) {
    json.member("Action", "scale-pool").member("Pool", hook.pool);
  } else {
    json.member("Action", scales ? "scale" : "update").member("Service", hook.service);
  }
  if (scales && hook.by != 0) json.member("By", hook.by);
  if (scales) json.member("Min", hook.least).member("Max", hook.most);
  return json.endObject().text();
}

}  // namespace services
