#include "labels/schedule.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <utility>

#include "labels/words.h"

namespace labels {
namespace {

constexpr int64_t secondsPerDay = 86'400;
// The start of the year 10000. Calendar arithmetic is safe within this distance of 1970.
constexpr int64_t calendarEnd = 253'402'300'800;

constexpr std::pair<std::string_view, std::string_view> scheduleAliases[] = {
    {"hourly", "1h"},          {"daily", "1d"},
    {"weekly", "1w"},          {"@hourly", "0 * * * *"},
    {"@daily", "0 0 * * *"},   {"@weekly", "0 0 * * 0"},
    {"@monthly", "0 0 1 * *"}, {"@midnight", "0 0 * * *"},
    {"@yearly", "0 0 1 1 *"},  {"@annually", "0 0 1 1 *"}};

constexpr std::string_view cronMonths[] = {"january",   "february", "march",    "april",
                                           "may",       "june",     "july",     "august",
                                           "september", "october",  "november", "december"};
constexpr std::string_view cronWeekdays[] = {"sunday",   "monday", "tuesday", "wednesday",
                                             "thursday", "friday", "saturday"};

struct CronField {
  std::string_view name;
  uint64_t least = 0, most = 0;
  std::span<const std::string_view> words = {};  // the names of the values, from `least` on
};

int64_t floorDivide(int64_t number, int64_t divisor) {
  return number / divisor - (number % divisor < 0 ? 1 : 0);
}

std::chrono::sys_days dayOfTime(int64_t time) {
  return std::chrono::sys_days(std::chrono::days(floorDivide(time, secondsPerDay)));
}

// Splits at white space, except after a comma.
std::vector<Part> cronFieldsOf(std::string_view text) {
  constexpr std::string_view space = " \t\r\n";
  std::vector<Part> found;
  for (size_t at = text.find_first_not_of(space); at != text.npos;) {
    const size_t end = std::min(text.find_first_of(space, at), text.size());
    if (found.empty() || !found.back().text.ends_with(',')) found.push_back({{}, at});
    found.back().text = text.substr(found.back().at, end - found.back().at);
    at = text.find_first_not_of(space, end);
  }
  return found;
}

uint64_t cronValue(const CronField& field, std::string_view text, size_t at) {
  const std::string word = lowered(text);
  for (size_t i = 0; i < field.words.size(); i++) {
    if (word.size() >= 3 && field.words[i].starts_with(word)) return field.least + i;
  }
  const std::optional<uint64_t> number = parseCount(text);
  if (number && *number >= field.least && *number <= field.most) return *number;
  std::string what = shown(text) + " is not a valid " + std::string(field.name) + "; use " +
                     std::to_string(field.least) + " to " + std::to_string(field.most);
  if (!field.words.empty()) what += ", or a name such as " + std::string(field.words[1], 0, 3);
  throw BadValue{at, what};
}

// Returns one bit for each value of "*", "5" or "1-5", with an optional "/STEP".
uint64_t cronRange(const CronField& field, std::string_view text, size_t at) {
  const size_t slash = text.find('/');
  const uint64_t step = slash == text.npos ? 1 : parseCount(text.substr(slash + 1)).value_or(0);
  if (step == 0 || step > field.most + 1)
    throw BadValue{at + slash + 1, shown(text.substr(slash + 1)) +
                                       " is not a valid step; use 1 to " +
                                       std::to_string(field.most + 1)};
  const std::string_view range = text.substr(0, slash);
  uint64_t first = field.least, last = field.most;
  if (range != "*" && range != "?") {
    const size_t dash = range.find('-');
    first = cronValue(field, range.substr(0, dash), at);
    if (dash != range.npos) {
      last = cronValue(field, range.substr(dash + 1), at + dash + 1);
    } else if (slash == text.npos) {
      last = first;
    }
  }
  if (field.words.data() == cronWeekdays && first > 0 && last == 0) last = 7;  // "fri-sun"
  if (first > last) throw BadValue{at, "the range " + shown(range) + " ends before it starts"};
  uint64_t bits = 0;
  for (uint64_t value = first; value <= last; value += step) bits |= uint64_t{1} << value;
  return bits;
}

uint64_t cronBits(const CronField& field, const Part& list) {
  uint64_t bits = 0;
  for (const Part& each : parts(list.text)) bits |= cronRange(field, each.text, list.at + each.at);
  return bits;
}

// Every date falls on every day of the week in some year, so only the date matters.
bool hasAnyDate(const std::bitset<13>& months, const std::bitset<32>& days) {
  constexpr std::chrono::year leapYear(2000);
  for (int month = 1; month <= 12; month++) {
    for (int day = 1; day <= 31; day++) {
      if (months[static_cast<size_t>(month)] && days[static_cast<size_t>(day)] &&
          (leapYear / month / day).ok())
        return true;
    }
  }
  return false;
}

int64_t monthOfTime(int64_t time) {
  const std::chrono::year_month_day date(dayOfTime(std::clamp(time, -calendarEnd, calendarEnd)));
  return int64_t{static_cast<int>(date.year())} * 12 + static_cast<unsigned>(date.month()) - 1;
}

struct RetentionRule {
  std::string_view name;
  uint32_t Retention::*count;
  int64_t (*periodOf)(int64_t time);  // null if each snapshot counts by itself
};

constexpr RetentionRule retentionRules[] = {
    {"last", &Retention::last, nullptr},
    {"hourly", &Retention::hourly, [](int64_t time) { return floorDivide(time, 3'600); }},
    {"daily", &Retention::daily, [](int64_t time) { return floorDivide(time, secondsPerDay); }},
    // Weeks start on Monday, and 1970 started on a Thursday.
    {"weekly", &Retention::weekly,
     [](int64_t time) { return floorDivide(floorDivide(time, secondsPerDay) + 3, 7); }},
    {"monthly", &Retention::monthly, monthOfTime},
    {"yearly", &Retention::yearly,
     [](int64_t time) { return floorDivide(monthOfTime(time), 12); }}};

const RetentionRule& retentionRuleNamed(std::string_view name, size_t at) {
  std::vector<std::string> known;
  for (const RetentionRule& rule : retentionRules) {
    if (equalIgnoringCase(name, rule.name)) return rule;
    known.emplace_back(rule.name);
  }
  throw unknownWord(at, name, "retention period", known);
}

}  // namespace

Schedule Schedule::parse(std::string_view text) {
  Schedule schedule;
  if (meansOff(text)) return schedule;
  for (const auto& [alias, meaning] : scheduleAliases) {
    if (equalIgnoringCase(trimmed(text), alias)) text = meaning;
  }
  if (const std::optional<std::chrono::milliseconds> every = parseLongDuration(text)) {
    if (*every < std::chrono::minutes(5))
      throw BadValue{0, shown(text) + " is too short; use at least 5m, or off"};
    schedule.every_ = std::chrono::floor<std::chrono::seconds>(*every);
    return schedule;
  }

  if (cronFieldsOf(text).size() != 5)
    throw BadValue{0, shown(text) +
                          " is not a schedule; use a duration such as 1h or 7d, five cron fields "
                          "such as \"30 2 * * *\", @hourly, @daily, @weekly, @monthly or off"};
  schedule.readCronFields(text, false);
  return schedule;
}

Schedule Schedule::parseForJob(std::string_view text) {
  Schedule schedule;
  text = trimmed(text);
  if (meansOff(text)) return schedule;
  if (text.starts_with("CRON_TZ=") || text.starts_with("TZ=")) {
    const size_t begin = text.find('=') + 1, end = std::min(text.find(' '), text.size());
    schedule.zone = TimeZone::parse(text.substr(begin, end - begin));
    text = trimmed(text.substr(end));
  }
  for (const auto& [alias, meaning] : scheduleAliases) {
    if (equalIgnoringCase(text, alias)) text = meaning;
  }
  constexpr std::string_view every = "@every ";
  if (const auto period =
          parseLongDuration(text.substr(text.starts_with(every) ? every.size() : 0));
      period && *period >= std::chrono::seconds(1)) {
    schedule.every_ = std::chrono::floor<std::chrono::seconds>(*period);
    return schedule;
  }
  const size_t count = cronFieldsOf(text).size();
  if (count != 5 && count != 6)
    throw BadValue{0, shown(text) +
                          " is not a schedule; use five cron fields such as \"30 2 * * *\", six "
                          "that start with the second, @hourly, @daily, @weekly, @monthly, "
                          "@yearly, \"@every 90s\" or off"};
  schedule.readCronFields(text, count == 6);
  return schedule;
}

void Schedule::readCronFields(std::string_view text, bool hasSeconds) {
  std::vector<Part> given = cronFieldsOf(text);
  if (hasSeconds) {
    seconds_ = cronBits({"second", 0, 59}, given[0]);
    given.erase(given.begin());
  }
  minutes_ = cronBits({"minute", 0, 59}, given[0]);
  hours_ = cronBits({"hour", 0, 23}, given[1]);
  days_ = cronBits({"day of the month", 1, 31}, given[2]);
  months_ = cronBits({"month", 1, 12, cronMonths}, given[3]);
  const uint64_t weekdays = cronBits({"day of the week", 0, 7, cronWeekdays}, given[4]);
  weekdays_ = weekdays | weekdays >> 7;  // 7 is also Sunday
  // As in crontab(5), a field that starts with "*" counts as unrestricted, even with a step.
  const auto isRestricted = [](const Part& field) { return field.text.find_first_of("*?") != 0; };
  matchesEitherDay_ = isRestricted(given[2]) && isRestricted(given[4]);
  if (!matchesEitherDay_ && !hasAnyDate(months_, days_))
    throw BadValue{given[2].at, shown(text) + " never matches: none of its months has that day"};
}

// readCronFields() has checked that some day matches. The longest wait is 40 years, for February 29
// on a given day of the week.
int64_t Schedule::nextLocalTime(int64_t localTime) const {
  for (std::chrono::sys_days day = dayOfTime(localTime);; day += std::chrono::days(1)) {
    const std::chrono::year_month_day date(day);
    const bool isDay = days_[static_cast<unsigned>(date.day())];
    const bool isWeekday = weekdays_[std::chrono::weekday(day).c_encoding()];
    const bool matches = matchesEitherDay_ ? isDay || isWeekday : isDay && isWeekday;
    if (!matches || !months_[static_cast<unsigned>(date.month())]) continue;
    const int64_t midnight = day.time_since_epoch().count() * secondsPerDay;
    const auto first = static_cast<size_t>(std::max<int64_t>(localTime - midnight, 0) / 60);
    for (size_t minute = first; minute < hours_.size() * 60; minute++) {
      if (!hours_[minute / 60] || !minutes_[minute % 60]) continue;
      for (size_t second = 0; second < seconds_.size(); second++) {
        const int64_t run = midnight + static_cast<int64_t>(minute * 60 + second);
        if (run > localTime && seconds_[second]) return run;
      }
    }
  }
}

int64_t Schedule::nextAfter(int64_t time, uint64_t spread) const {
  using Kind = TimeZone::Occurrence::Kind;
  if (!isOn() || time >= calendarEnd) return INT64_MAX;
  time = std::max(time, -calendarEnd);
  if (const int64_t period = every_.count(); period > 0) {
    const auto offset = static_cast<int64_t>(spread % static_cast<uint64_t>(period));
    return (floorDivide(time - offset, period) + 1) * period + offset;
  }

  const bool isEveryHour = hours_.all();
  const int64_t localTime = zone.localTime(time);
  int64_t next = INT64_MAX;
  // The clocks are about to go back, so earlier local times occur again.
  if (const TimeZone::Occurrence now = zone.occurrenceOf(localTime);
      isEveryHour && now.kind == Kind::repeated && time < now.change)
    next = zone.occurrenceOf(nextLocalTime(zone.localTime(now.change) - 1)).second;
  for (int64_t local = nextLocalTime(localTime);; local = nextLocalTime(local)) {
    const TimeZone::Occurrence run = zone.occurrenceOf(local);
    if (isEveryHour && run.kind == Kind::skipped) continue;
    if (run.first > time) return std::min(next, run.first);
    if (isEveryHour && run.second > time) return std::min(next, run.second);
  }
}

Retention Retention::parse(std::string_view text) {
  Retention retention;
  bool keepsAny = false;
  std::vector<const RetentionRule*> seen;
  for (const Part& part : givenParts(text)) {
    const size_t equals = part.text.find('=');
    if (equals == part.text.npos)
      throw BadValue{part.at, shown(part.text) + " is not period=count, such as daily=7"};
    const RetentionRule& rule = retentionRuleNamed(trimmed(part.text.substr(0, equals)), part.at);
    if (std::ranges::find(seen, &rule) != seen.end())
      throw BadValue{part.at, std::string(rule.name) + " is given twice"};
    seen.push_back(&rule);
    const std::string_view number = part.text.substr(equals + 1);
    const std::optional<uint64_t> count = parseCount(number);
    if (!count || *count > UINT32_MAX)
      throw BadValue{part.at + equals + 1, shown(number) + " is not a number of snapshots"};
    retention.*rule.count = static_cast<uint32_t>(*count);
    keepsAny = keepsAny || *count > 0;
  }
  if (!keepsAny) throw BadValue{0, "keeps nothing; use last=1 to keep only the newest snapshot"};
  return retention;
}

std::vector<bool> Retention::keeps(std::span<const int64_t> times) const {
  std::vector<bool> kept(times.size());
  if (times.empty()) return kept;
  // Newest first. Of two equal times, the later entry is the newer one.
  std::vector<size_t> order(times.size());
  std::iota(order.begin(), order.end(), size_t{0});
  std::ranges::sort(order, std::greater(), [&](size_t i) { return std::pair(times[i], i); });

  kept[order.front()] = true;
  for (const RetentionRule& rule : retentionRules) {
    uint32_t left = this->*rule.count;
    for (size_t i = 0; i < order.size() && left > 0; i++) {
      const bool isNewestOfPeriod =
          i == 0 || !rule.periodOf ||
          rule.periodOf(times[order[i]]) != rule.periodOf(times[order[i - 1]]);
      // Like restic, a rule that has not reached its count also keeps the oldest snapshot.
      if (!isNewestOfPeriod && i + 1 < order.size()) continue;
      kept[order[i]] = true;
      left--;
    }
  }
  return kept;
}

}  // namespace labels
