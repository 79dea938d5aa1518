#include "labels/time_zone.h"

#include <cctz/time_zone.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>

#include "labels/problem.h"
#include "labels/text.h"

namespace labels {
namespace {

constexpr size_t maxZoneName = 64;

// cctz also takes paths, and remembers every name that it was asked for. The names in lower case,
// such as localtime, differ between hosts.
bool isInstalledZone(std::string_view name) {
  const auto isAllowed = [](unsigned char each) {
    return std::isalnum(each) || each == '/' || each == '_' || each == '-' || each == '+';
  };
  if (name.empty() || name.size() > maxZoneName || name[0] < 'A' || name[0] > 'Z' ||
      !std::ranges::all_of(name, isAllowed))
    return false;
  const char* directory = std::getenv("TZDIR");
  std::error_code ignored;
  return std::filesystem::is_regular_file(
      std::filesystem::path(directory && *directory ? directory : "/usr/share/zoneinfo") / name,
      ignored);
}

cctz::time_zone loadedZone(const std::string& name) {
  cctz::time_zone zone;
  cctz::load_time_zone(name, &zone);
  return zone;
}

}  // namespace

TimeZone TimeZone::parse(std::string_view text) {
  TimeZone zone;
  if (equalIgnoringCase(trimmed(text), "UTC")) return zone;
  zone.name_ = trimmed(text);
  cctz::time_zone loaded;
  if (!isInstalledZone(zone.name_) || !cctz::load_time_zone(zone.name_, &loaded))
    throw BadValue{0, shown(text) +
                          " is not a time zone; use a name such as Europe/Berlin or "
                          "America/New_York, and install the package tzdata on every node"};
  return zone;
}

int64_t TimeZone::localTime(int64_t time) const {
  const cctz::time_point<cctz::seconds> instant{cctz::seconds(time)};
  return time + loadedZone(name_).lookup(instant).offset;
}

TimeZone::Occurrence TimeZone::occurrenceOf(int64_t localTime) const {
  const cctz::time_zone::civil_lookup found =
      loadedZone(name_).lookup(cctz::civil_second(1970) + localTime);
  const int64_t before = found.pre.time_since_epoch().count();
  const int64_t change = found.trans.time_since_epoch().count();
  if (found.kind == cctz::time_zone::civil_lookup::SKIPPED)
    return {Occurrence::Kind::skipped, change, change, change};
  if (found.kind == cctz::time_zone::civil_lookup::REPEATED)
    return {Occurrence::Kind::repeated, before, found.post.time_since_epoch().count(), change};
  return {Occurrence::Kind::once, before, before, before};
}

}  // namespace labels
