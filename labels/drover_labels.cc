#include "labels/drover_labels.h"

#include "base/json.h"
#include "base/json_scanner.h"
#include "labels/autoscale.h"
#include "labels/expression.h"
#include "labels/words.h"

#include <algorithm>
#include <cctype>
#include <utility>

namespace labels::drover {
namespace {

// A service alone is one of the own project.
void addProject(Rule& rule, const Identity& identity) {
  if (rule.field != field::service || identity.project.empty()) return;
  for (Pattern& value : rule.values) {
    if (value.kind() == Pattern::Kind::regex || value.text().find('/') != std::string::npos)
      continue;
    std::string full = identity.project + "/" + value.text();
    value = value.kind() == Pattern::Kind::glob ? Pattern::glob(full) : Pattern::literal(full);
  }
}

void readRules(Reading& reading, Use use, bool soft, std::vector<Rule>& rules) {
  for (Rule& rule : parseExpression(reading.value, use, reading.budget)) {
    rule.soft = soft;
    addProject(rule, reading.identity);
    rules.push_back(std::move(rule));
  }
}

uint64_t amount(const Part& part, std::string_view text, double unit) {
  std::optional<double> number = parseNumber(text);
  if (!number || *number < 0 || *number * unit > 1e18)
    throw BadValue{part.at + part.text.find('=') + 1, shown(text) + " is not an amount"};
  return static_cast<uint64_t>(*number * unit);
}

void tellUnlessTask(Reading& reading) {
  if (!reading.policy.labels.contains("com.docker.swarm.task.id"))
    reading.warnings.emplace_back("applies only to the containers of a service");
}

bool isPlainObject(std::string_view json) {
  return base::JsonScanner(json, maxMetadataDepth).value() && base::parseJson(json).IsObject();
}

}  // namespace

void readConstraint(Reading& reading) {
  readRules(reading, Use::constraint, false, reading.policy.constraints);
}

void readSoftConstraint(Reading& reading) {
  readRules(reading, Use::constraint, true, reading.policy.constraints);
}

void readAffinity(Reading& reading) {
  readRules(reading, Use::affinity, false, reading.policy.affinities);
}

void readSoftAffinity(Reading& reading) {
  readRules(reading, Use::affinity, true, reading.policy.affinities);
}

void readNode(Reading& reading) {
  reading.policy.node = trimmed(reading.value);
}

void readWhitelist(Reading& reading) {
  Rule rule{.field = std::string(field::node)};
  for (const std::string& name : names(reading.value))
    rule.values.push_back(Pattern::literal(name));
  if (!rule.values.empty()) reading.policy.whitelist.push_back(std::move(rule));
}

void readStrategy(Reading& reading) {
  reading.policy.strategy = chosen<Strategy>(
      reading.value, "strategy",
      {{"spread", Strategy::spread}, {"binpack", Strategy::binpack}, {"random", Strategy::random}});
}

void readSpreadBy(Reading& reading) {
  reading.policy.spreadBy = trimmed(reading.value);
}

void readMaxPerNode(Reading& reading) {
  std::optional<uint64_t> most = parseCount(reading.value);
  if (!most || *most == 0)
    throw BadValue{0, shown(reading.value) + " is not a number of containers of at least 1"};
  reading.policy.maxPerNode = *most;
}

void readReserve(Reading& reading) {
  Resources& reserve = reading.policy.reserve;
  for (const Part& part : parts(reading.value)) {
    size_t equals = part.text.find('=');
    std::string_view name = trimmed(part.text.substr(0, equals));
    if (equals == part.text.npos || name.empty())
      throw BadValue{part.at, shown(part.text) + " is not name=amount, such as memory=512m"};
    std::string_view text = trimmed(part.text.substr(equals + 1));
    if (name == "cpus") {
      reserve.nanoCpus = amount(part, text, 1e9);
    } else if (name == "memory") {
      reserve.memory = amount(part, text, 1);
    } else if (name == "pids") {
      reserve.pids = amount(part, text, 1);
    } else if (std::optional<uint64_t> count = parseCount(text)) {
      reserve.generic[std::string(name)] = std::min(*count, Resources::all);
    } else {
      throw unknownWord(part.at, name, "resource for a fractional amount",
                        {"cpus", "memory", "pids"});
    }
  }
}

void readBind(Reading& reading) {
  reading.policy.bind =
      chosen<Bind>(reading.value, "bind mode", {{"here", Bind::here}, {"any", Bind::any}});
}

void readPlacement(Reading& reading) {
  reading.policy.composePlacement = chosen<ComposePlacement>(
      reading.value, "placement",
      {{"together", ComposePlacement::together}, {"spread", ComposePlacement::spread}});
}

void readSocket(Reading& reading) {
  reading.policy.socket = chosen<SocketView>(reading.value, "socket",
                                             {{"engine", SocketView::engine},
                                              {"node", SocketView::node},
                                              {"cluster", SocketView::cluster}});
}

void readSidekicks(Reading& reading) {
  reading.policy.sidekicks = names(reading.value);
}

void readGlobal(Reading& reading) {
  reading.policy.global = yesOrNo(reading.value);
}

void readReschedule(Reading& reading) {
  if (std::optional<bool> isOn = parseBoolean(reading.value)) {
    reading.policy.reschedule = *isOn ? Reschedule::onNodeFailure : Reschedule::off;
    return;
  }
  reading.policy.reschedule = chosen<Reschedule>(
      reading.value, "reschedule policy",
      {{"off", Reschedule::off}, {"on-node-failure", Reschedule::onNodeFailure}});
}

// Whoever goes by it reads it as it is.
void readFence(Reading& reading) {
  chosen<bool>(reading.value, "fencing mode", {{"strict", true}, {"off", false}});
}

void readVolumes(Reading& reading) {
  reading.policy.losesVolumes =
      chosen<bool>(reading.value, "choice", {{"keep", false}, {"empty", true}, {"move", false}});
}

void readRebalance(Reading& reading) {
  reading.policy.rebalance = yesOrNo(reading.value);
}

void readProtection(Reading& reading) {
  yesOrNo(reading.value);
}

void readExplain(Reading& reading) {
  reading.policy.explain = yesOrNo(reading.value);
}

void readLinkEnvironment(Reading& reading) {
  reading.policy.linkEnvironment = yesOrNo(reading.value);
}

void readNetwork(Reading& reading) {
  reading.policy.clusterNetwork =
      chosen<bool>(reading.value, "network", {{"cluster", true}, {"host", false}});
}

void readNamesUnhealthy(Reading& reading) {
  reading.policy.namedUnhealthy =
      chosen<bool>(reading.value, "choice", {{"all", true}, {"none", false}});
}

void readAliasOf(Reading& reading) {
  if (names(reading.value).empty()) reading.warnings.emplace_back("must name a service");
}

void readExternal(Reading& reading) {
  constexpr std::string_view others = ".:-_";
  for (const std::string& each : names(reading.value)) {
    bool isOne = std::all_of(each.begin(), each.end(), [&](char one) {
      return std::isalnum(static_cast<unsigned char>(one)) || others.find(one) != others.npos;
    });
    if (!isOne)
      reading.warnings.push_back("contains " + shown(each) +
                                 ", which is neither an address nor a host name");
  }
}

void readPublish(Reading& reading) {
  if (chosen<bool>(reading.value, "publish mode", {{"mesh", false}, {"host", true}}))
    reading.policy.publishesOnHost = true;
}

void readPublishPrefer(Reading& reading) {
  reading.policy.prefersLocal =
      chosen<bool>(reading.value, "preference", {{"local", true}, {"any", false}});
}

// The routing mesh reads `nat` from the label itself.
void readPublishSource(Reading& reading) {
  if (chosen<bool>(reading.value, "source mode", {{"keep", true}, {"any", false}, {"nat", false}}))
    reading.policy.publishesOnHost = true;
}

void readPublishBalance(Reading& reading) {
  reading.policy.isChosenBySource =
      chosen<bool>(reading.value, "balancing method", {{"source", true}, {"random", false}});
}

// Whoever makes the container takes it as it is.
void readHostConfig(Reading& reading) {
  if (!isPlainObject(reading.value))
    throw BadValue{0, "is not a JSON object, such as {\"Privileged\":true}"};
  tellUnlessTask(reading);
}

void readDependsOn(Reading& reading) {
  tellUnlessTask(reading);
}

void readAutoscale(Reading& reading) {
  parseAutoscale(reading.value);
  tellUnlessTask(reading);
}

void readScale(Reading& reading) {
  if (parseCount(reading.value).value_or(0) == 0)
    throw BadValue{0, shown(reading.value) + " is not a number of 1 or more"};
}

void readCanary(Reading& reading) {
  if (!parseCount(reading.value))
    throw BadValue{0, shown(reading.value) + " is not a number of tasks"};
  tellUnlessTask(reading);
}

void readMetadata(Reading& reading) {
  if (!isPlainObject(reading.value))
    reading.warnings.emplace_back("is ignored: it is not a JSON object, or is nested too deeply");
}

}  // namespace labels::drover
