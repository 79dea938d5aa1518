#include "operations/alerts/filter.h"

#include <fnmatch.h>

namespace alerts {
namespace {

struct FilterKey {
  std::string_view prefix;
  bool selectsContainers;
  std::string Consumer::*field;
};
constexpr FilterKey filterKeys[] = {
    {"node=", false, &Consumer::name},     {"node.label=", false, nullptr},
    {"container=", true, &Consumer::name}, {"service=", true, &Consumer::service},
    {"stack=", true, &Consumer::stack},    {"label=", true, nullptr}};

}  // namespace

std::optional<Filter> Filter::parse(std::string_view text) {
  Filter filter;
  if (text.empty()) return filter;
  for (const FilterKey& key : filterKeys) {
    if (!text.starts_with(key.prefix) || text == key.prefix) continue;
    filter.selectsContainers_ = key.selectsContainers;
    filter.field_ = key.field;
    filter.value_ = text.substr(key.prefix.size());
    return filter;
  }
  return std::nullopt;
}

bool Filter::matches(const Consumer& consumer) const {
  if (field_) {
    const std::string& text = consumer.*field_;
    return !text.empty() && ::fnmatch(value_.c_str(), text.c_str(), 0) == 0;
  }
  const size_t equals = value_.find('=');
  const auto label = consumer.labels.find(value_.substr(0, equals));
  if (label == consumer.labels.end()) return false;
  return equals == std::string::npos || label->second == value_.substr(equals + 1);
}

}  // namespace alerts
