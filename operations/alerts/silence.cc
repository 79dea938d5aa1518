#include "operations/alerts/silence.h"

#include <algorithm>

#include "base/api_error.h"

namespace alerts {
namespace {

constexpr size_t maxSilences = 200;

}  // namespace

Silence parseSilence(const api::NewSilence& request, const Rules& rules, int64_t now) {
  const std::string& rule = checkedLine(request.rule, "Rule");
  const std::string& object = checkedLine(request.object, "Object");
  const seconds duration = checkedDuration(request.duration.value_or("0"), "For");
  if (rule.empty()) throw base::ApiError(400, "Rule must be the name of a rule, or all");
  if (duration.count() == 0) throw base::ApiError(400, "For must be a duration such as 2h");
  if (rule != allRules && !rules.contains(rule))
    throw base::ApiError(404, "no such alert rule: " + rule);
  return {shortIdOf(rule + "\n" + object), rule, object, now + duration.count()};
}

void addSilence(Silences& silences, const Silence& silence) {
  std::erase_if(silences, [&](const Silence& each) { return each.id == silence.id; });
  if (silences.size() >= maxSilences)
    throw base::ApiError(400, "the cluster already has 200 silences; remove one first");
  silences.push_back(silence);
}

Silences unexpired(Silences silences, int64_t now) {
  std::erase_if(silences, [now](const Silence& each) { return each.until <= now; });
  return silences;
}

bool isSilenced(const Subject& subject, const Silences& silences) {
  return std::ranges::any_of(silences, [&](const Silence& each) {
    return (each.rule == allRules || each.rule == subject.rule) &&
           (each.object.empty() || each.object == subject.object || each.object == subject.node);
  });
}

std::string encodeSilences(const Silences& silences) {
  base::JsonWriter json;
  json.list();
  for (const Silence& each : silences) {
    json.object().member("ID", each.id).member("Rule", each.rule);
    json.member("Object", each.object).member("Until", each.until).endObject();
  }
  return json.endList().text();
}

Silences decodeSilences(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  Silences silences;
  for (const rapidjson::Value& each : base::elements(json)) {
    silences.push_back({std::string(base::text(each, "ID")), std::string(base::text(each, "Rule")),
                        std::string(base::text(each, "Object")),
                        static_cast<int64_t>(base::number(each, "Until"))});
  }
  return silences;
}

}  // namespace alerts
