#include "labels/health_labels.h"

#include "labels/words.h"

#include <algorithm>

namespace labels {
namespace {

using std::chrono::milliseconds;

constexpr std::string_view droverHealth = "io.drover.health.";
constexpr std::string_view rancherHealth = "io.rancher.health_check.";

constexpr milliseconds shortestProbe(10), shortestInterval(100), longestTime(24 * 3'600'000);
constexpr uint64_t mostProbes = 1'000, mostObservers = 9, maxPort = 65'535;

uint64_t countOf(std::string_view text, size_t at, std::string_view what, uint64_t least,
                 uint64_t most) {
  std::optional<uint64_t> number = parseCount(text);
  if (!number || *number < least || *number > most)
    throw BadValue{at, shown(text) + " is not a " + std::string(what) + ", " +
                           std::to_string(least) + " to " + std::to_string(most)};
  return *number;
}

uint16_t portOf(std::string_view text, size_t at = 0) {
  return static_cast<uint16_t>(countOf(text, at, "port", 1, maxPort));
}

milliseconds within(milliseconds time, std::string_view text, milliseconds least) {
  if (time < least || time > longestTime)
    throw BadValue{
        0, shown(text) + " is not a duration from " + std::to_string(least.count()) + "ms to 24h"};
  return time;
}

milliseconds durationOf(std::string_view text, milliseconds least) {
  std::optional<milliseconds> time = parseDuration(text);
  if (!time) throw BadValue{0, shown(text) + " is not a duration, such as 2s or 1m30s"};
  return within(*time, text, least);
}

// Rancher has plain milliseconds.
milliseconds rancherTime(std::string_view text, milliseconds least) {
  std::optional<uint64_t> count = parseCount(text);
  if (!count || *count > static_cast<uint64_t>(longestTime.count()))
    throw BadValue{0, shown(text) + " is not a number of milliseconds"};
  return within(milliseconds(*count), text, least);
}

// What stands in the head of a request must not end its line.
bool isPlain(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char each) { return each > ' ' && each < 127; });
}

void takePath(HealthCheck& check, std::string_view path, size_t at) {
  if (!path.starts_with('/') || !isPlain(path))
    throw BadValue{at, shown(path) + " is not a URL path"};
  check.kind = HealthCheck::Kind::http;
  check.path = path;
}

void refuseSecond(const HealthCheck& check, std::string_view other) {
  if (check.kind != HealthCheck::Kind::none)
    throw BadValue{0, "cannot be used together with " + std::string(other)};
}

std::pair<uint64_t, uint64_t> statusRange(const Part& part) {
  size_t dash = std::min(part.text.find('-'), part.text.size());
  std::string_view last = part.text.substr(std::min(dash + 1, part.text.size()));
  uint64_t from = countOf(trimmed(part.text.substr(0, dash)), part.at, "status", 100, 599);
  uint64_t to =
      dash == part.text.size() ? from : countOf(trimmed(last), part.at, "status", 100, 599);
  if (to < from) throw BadValue{part.at, shown(part.text) + " ends before it begins"};
  return {from, to};
}

}  // namespace

bool asksForCheck(std::string_view key) {
  return key == "io.drover.health.http" || key == "io.drover.health.tcp" ||
         equalIgnoringCase(key, "io.rancher.health_check.port");
}

bool isAboutHealth(std::string_view key) {
  return key.starts_with(droverHealth) ||
         equalIgnoringCase(key.substr(0, rancherHealth.size()), rancherHealth);
}

}  // namespace labels

namespace labels::drover {

// "8080/healthz", or ":8080/healthz".
void readHealthHttp(Reading& reading) {
  std::string_view value = trimmed(reading.value);
  if (value.starts_with(':')) value.remove_prefix(1);
  size_t slash = std::min(value.find('/'), value.size());
  HealthCheck& check = reading.policy.health;
  check.port = portOf(value.substr(0, slash));
  takePath(check, slash < value.size() ? value.substr(slash) : "/", slash);
}

void readHealthTcp(Reading& reading) {
  HealthCheck& check = reading.policy.health;
  refuseSecond(check, "io.drover.health.http");
  check.port = portOf(reading.value);
  check.kind = HealthCheck::Kind::tcp;
}

void readHealthInterval(Reading& reading) {
  reading.policy.health.interval = durationOf(reading.value, shortestInterval);
}

void readHealthTimeout(Reading& reading) {
  reading.policy.health.timeout = durationOf(reading.value, shortestProbe);
}

void readHealthyAfter(Reading& reading) {
  reading.policy.health.healthyAfter = countOf(reading.value, 0, "number of probes", 1, mostProbes);
}

void readUnhealthyAfter(Reading& reading) {
  reading.policy.health.unhealthyAfter =
      countOf(reading.value, 0, "number of probes", 1, mostProbes);
}

void readStartPeriod(Reading& reading) {
  reading.policy.health.startPeriod = durationOf(reading.value, milliseconds(0));
}

void readObservers(Reading& reading) {
  reading.policy.health.observers = countOf(reading.value, 0, "number of nodes", 1, mostObservers);
}

void readExpect(Reading& reading) {
  std::vector<std::pair<uint64_t, uint64_t>> expected;
  for (const Part& part : parts(reading.value)) expected.push_back(statusRange(part));
  if (expected.empty()) throw BadValue{0, "a status is missing"};
  reading.policy.health.expected = std::move(expected);
}

void readHealthHost(Reading& reading) {
  std::string_view host = trimmed(reading.value);
  if (host.empty() || !isPlain(host)) throw BadValue{0, shown(host) + " is not a host"};
  reading.policy.health.host = host;
}

// One a line.
void readHealthHeader(Reading& reading) {
  std::string& headers = reading.policy.health.headers;
  for (const Part& part : parts(reading.value, '\n')) {
    if (part.text.empty()) continue;
    std::string_view name = part.text.substr(0, part.text.find(':'));
    bool isClean = std::all_of(part.text.begin(), part.text.end(),
                               [](char each) { return each >= ' ' && each != 127; });
    if (name.empty() || name.size() == part.text.size() || !isPlain(name) || !isClean)
      throw BadValue{part.at, shown(part.text) + " is not a header, such as \"X-Probe: yes\""};
    headers.append(part.text).append("\r\n");
  }
}

void readDrain(Reading& reading) {
  reading.policy.drain = durationOf(reading.value, milliseconds(0));
}

void readHealthAction(Reading& reading) {
  reading.policy.unhealthyAction =
      chosen<UnhealthyAction>(reading.value, "action",
                              {{"none", UnhealthyAction::none},
                               {"restart", UnhealthyAction::restart},
                               {"recreate", UnhealthyAction::recreate}});
}

void readHealthQuorum(Reading& reading) {
  reading.policy.healthQuorum = countOf(reading.value, 0, "number of containers", 0, maxPort);
}

}  // namespace labels::drover

namespace labels::rancher {

void readHealthPort(Reading& reading) {
  HealthCheck& check = reading.policy.health;
  refuseSecond(check, "io.drover.health.*");
  check.port = portOf(reading.value);
  check.kind = HealthCheck::Kind::tcp;
  // Theirs, where it is not ours.
  check.healthyAfter = 2;
  reading.policy.unhealthyAction = UnhealthyAction::recreate;
}

// "GET /healthz HTTP/1.0". Rancher handed on to HAProxy what follows.
void readRequestLine(Reading& reading) {
  std::vector<Part> words = parts(reading.value, ' ');
  std::erase_if(words, [](const Part& part) { return part.text.empty(); });
  if (words.empty()) return;
  if (words.size() < 2)
    throw BadValue{0, shown(reading.value) + " is not a request line, such as GET / HTTP/1.0"};
  HealthCheck& check = reading.policy.health;
  if (check.kind == HealthCheck::Kind::none)
    throw BadValue{0, "io.rancher.health_check.port is missing"};
  if (!isPlain(words[0].text)) throw BadValue{0, shown(words[0].text) + " is not a method"};
  takePath(check, words[1].text, words[1].at);
  check.method = words[0].text;
}

void readHealthInterval(Reading& reading) {
  reading.policy.health.interval = rancherTime(reading.value, shortestInterval);
}

void readResponseTimeout(Reading& reading) {
  reading.policy.health.timeout = rancherTime(reading.value, shortestProbe);
}

void readHealthyThreshold(Reading& reading) {
  drover::readHealthyAfter(reading);
}

void readUnhealthyThreshold(Reading& reading) {
  drover::readUnhealthyAfter(reading);
}

void readInitializingTimeout(Reading& reading) {
  reading.policy.health.startPeriod = rancherTime(reading.value, milliseconds(0));
}

// There is one time for both here.
void readReinitializingTimeout(Reading& reading) {
  milliseconds& period = reading.policy.health.startPeriod;
  period = std::max(period, rancherTime(reading.value, milliseconds(0)));
}

void readHealthStrategy(Reading& reading) {
  reading.policy.unhealthyAction =
      chosen<UnhealthyAction>(reading.value, "strategy",
                              {{"none", UnhealthyAction::none},
                               {"recreate", UnhealthyAction::recreate},
                               {"recreateOnQuorum", UnhealthyAction::recreate}});
}

void readHealthQuorum(Reading& reading) {
  drover::readHealthQuorum(reading);
}

}  // namespace labels::rancher
