#include "docker/requested_labels.h"

#include <algorithm>
#include <set>

#include "base/digest.h"
#include "base/json.h"
#include "docker/merge_json.h"

namespace docker {
namespace {

constexpr char listsRequested = '+', listsInherited = '-';
// In hexadecimal digits. An image's author must not be able to find a collision.
constexpr size_t labelDigestSize = 16;

std::string labelDigest(const LabelPairs::value_type& label) {
  return base::sha256(label.first + '\0' + label.second).substr(0, labelDigestSize);
}

std::string_view requestMarkIn(const LabelPairs& all) {
  const auto mark = std::ranges::find(all, requestMarkLabel, &LabelPairs::value_type::first);
  return mark == all.end() ? std::string_view() : mark->second;
}

LabelPairs selectedByMark(const LabelPairs& all, std::string_view mark) {
  const bool isPositive = mark.starts_with(listsRequested);
  std::set<std::string_view> listed;
  for (size_t at = 1; at < mark.size(); at += labelDigestSize)
    listed.insert(mark.substr(at, labelDigestSize));
  LabelPairs kept;
  for (const auto& each : all) {
    const bool isListed = !listed.empty() && listed.contains(labelDigest(each));
    if (each.first != requestMarkLabel && isListed == isPositive) kept.push_back(each);
  }
  return kept;
}

std::string markListing(char kind, const LabelPairs& listed) {
  std::string mark(1, kind);
  for (const auto& each : listed) mark += labelDigest(each);
  return mark;
}

}  // namespace

LabelPairs requestedLabels(const LabelPairs& container) {
  return selectedByMark(container, requestMarkIn(container));
}

LabelPairs requestedLabels(const CreateRequest& request) {
  const LabelPairs all = request.labels();
  const std::string_view mark = requestMarkIn(all);
  return selectedByMark(all, mark.starts_with(listsInherited) ? mark : "");
}

LabelPairs inheritedLabels(const CreateRequest& spec) {
  const LabelPairs all = spec.labels();
  std::string mark(requestMarkIn(all));
  if (!mark.starts_with(listsInherited)) return {};
  mark.front() = listsRequested;
  return selectedByMark(all, mark);
}

std::string specMarkOf(const LabelPairs& inherited) {
  return markListing(listsInherited, inherited);
}

void markRequestedLabels(CreateRequest& request) {
  request.setLabel(requestMarkLabel, markListing(listsRequested, requestedLabels(request)));
}

std::string withSpecMark(std::string config) {
  if (!config.contains(requestMarkLabel)) return config;
  const auto given = base::textMap(base::parseJson(config), "Labels");
  const LabelPairs all(given.begin(), given.end());
  std::string mark(requestMarkIn(all));
  std::optional<JsonObject> object = JsonObject::parse(config);
  if (!object || !mark.starts_with(listsRequested)) return config;
  mark.front() = listsInherited;
  const LabelPairs inherited = selectedByMark(all, mark);
  base::JsonWriter json;
  json.object();
  for (const auto& [key, value] : all) {
    if (key != requestMarkLabel) json.member(key, value);
  }
  if (!inherited.empty()) json.member(requestMarkLabel, specMarkOf(inherited));
  object->set("Labels", json.endObject().text());
  return object->text();
}

}  // namespace docker
