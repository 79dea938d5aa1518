#include "labels/label_group.h"

#include <charconv>
#include <utility>

#include "labels/quantity.h"
#include "labels/text.h"

namespace labels {

using std::chrono::milliseconds;

std::string labelOf(const LabelGroup& group, const std::string& option) {
  return group.label + (option.empty() ? "" : "." + option);
}

[[noreturn]] void refuse(const LabelGroup& group, const std::string& option, const BadValue& bad) {
  throw Problem{labelOf(group, option), bad.at + 1, bad.what, bad.nearest};
}

std::optional<std::string> take(LabelGroup& group, const std::string& option) {
  auto found = group.options.find(option);
  if (found == group.options.end()) return std::nullopt;
  std::string value = std::move(found->second);
  group.options.erase(found);
  return value;
}

std::string textOf(LabelGroup& group, const std::string& option) {
  return take(group, option).value_or("");
}

bool isYes(const LabelGroup& group, const std::string& option, const std::string& value) {
  std::optional<bool> known = parseBoolean(value);
  if (!known) refuse(group, option, BadValue{0, shown(value) + " is not true or false"});
  return *known;
}

bool flagOf(LabelGroup& group, const std::string& option, bool otherwise) {
  std::optional<std::string> value = take(group, option);
  return value ? isYes(group, option, *value) : otherwise;
}

std::optional<int64_t> numberOf(LabelGroup& group, const std::string& option) {
  std::optional<std::string> value = take(group, option);
  if (!value) return std::nullopt;
  int64_t number = 0;
  const char* end = value->data() + value->size();
  auto read = std::from_chars(value->data(), end, number);
  if (read.ec != std::errc() || read.ptr != end)
    refuse(group, option, BadValue{0, shown(*value) + " is not a number"});
  return number;
}

uint64_t countOf(LabelGroup& group, const std::string& option, uint64_t otherwise) {
  std::optional<int64_t> number = numberOf(group, option);
  if (number && *number < 0) refuse(group, option, BadValue{0, "must not be negative"});
  return number ? static_cast<uint64_t>(*number) : otherwise;
}

milliseconds timeOf(LabelGroup& group, const std::string& option, milliseconds otherwise) {
  std::optional<std::string> value = take(group, option);
  if (!value) return otherwise;
  if (std::optional<uint64_t> seconds = parseCount(*value); seconds && *seconds < 1'000'000)
    return milliseconds(*seconds * 1'000);
  std::optional<milliseconds> time = parseDuration(*value);
  if (!time) refuse(group, option, BadValue{0, shown(*value) + " is not a duration, such as 10s"});
  return *time;
}

std::vector<std::string> listOf(LabelGroup& group, const std::string& option) {
  std::vector<std::string> found;
  std::string value = textOf(group, option);
  for (const Part& part : parts(value)) {
    if (!part.text.empty()) found.emplace_back(part.text);
  }
  return found;
}

void refuseControls(const LabelGroup& group) {
  for (const auto& [option, value] : group.options) {
    if (hasControls(value)) refuse(group, option, BadValue{0, "contains control characters"});
    if (hasControls(option)) throw Problem{group.label, 0, "contains control characters", ""};
  }
}

std::string neededText(LabelGroup& group, const std::string& option) {
  std::string value = textOf(group, option);
  if (value.empty()) refuse(group, option, BadValue{0, "is missing"});
  return value;
}

}  // namespace labels
