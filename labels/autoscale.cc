#include "labels/autoscale.h"

#include <optional>

#include "labels/words.h"

namespace labels {
namespace {

constexpr std::chrono::milliseconds shortestPause(1'000);

uint64_t countIn(const Part& part, std::string_view text) {
  std::optional<uint64_t> count = parseCount(text);
  if (!count || *count == 0)
    throw BadValue{part.at, shown(part.text) + " must be a number greater than 0"};
  return *count;
}

std::chrono::milliseconds pauseIn(const Part& part, std::string_view text) {
  std::optional<std::chrono::milliseconds> pause = parseDuration(text);
  if (!pause || *pause < shortestPause)
    throw BadValue{part.at, shown(part.text) + " must be a duration of at least 1s, such as 30s"};
  return *pause;
}

}  // namespace

Autoscale parseAutoscale(std::string_view text) {
  Autoscale asked;
  for (const Part& part : parts(text)) {
    size_t equals = part.text.find('=');
    if (equals == part.text.npos)
      throw BadValue{part.at, shown(part.text) + " is not name=value, such as max=10"};
    std::string_view name = trimmed(part.text.substr(0, equals));
    std::string_view value = trimmed(part.text.substr(equals + 1));
    if (name == "min") {
      asked.min = countIn(part, value);
    } else if (name == "max") {
      asked.max = countIn(part, value);
    } else if (name == "cpu") {
      asked.cpu = countIn(part, value);
    } else if (name == "memory") {
      asked.memory = countIn(part, value);
    } else if (name == "interval" || name == "every") {
      asked.every = pauseIn(part, value);
    } else if (name == "cooldown" || name == "calm") {
      asked.calm = pauseIn(part, value);
    } else {
      throw unknownWord(part.at, name, "option",
                        {"min", "max", "cpu", "memory", "interval", "cooldown"});
    }
  }
  if (asked.max < asked.min) throw BadValue{0, "max is required and must not be less than min"};
  if (!asked.cpu && !asked.memory) throw BadValue{0, "cpu or memory is required, as a percentage"};
  return asked;
}

}  // namespace labels
