#include "operations/alerts/conditions.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace alerts {
namespace {

constexpr size_t maxMessage = 400;  // bytes
constexpr size_t crashLoopFailures = 5;
constexpr double minRouteRequests = 100, maxRouteErrorShare = 0.05;
constexpr int64_t secondsPerDay = 86'400, certificateNotice = 14 * secondsPerDay;

std::string roundedText(double number) {
  return std::to_string(std::llround(number));
}

// Checks one rule.
class RuleCheck {
 public:
  RuleCheck(const std::string& name, const Rule& rule, const Facts& facts, Findings& findings)
      : name_(name), rule_(rule), facts_(facts), findings_(findings) {}

  void run() {
    if (!facts_.hasQuorum) {
      if (name_ == "quorum-lost" && facts_.isLeader) checkQuorum();
      return;
    }
    if (!rule_.metric.empty()) return checkThreshold();
    if (name_ == "engine-down") checkEngine();
    if (name_ == "container-unhealthy") checkHealth();
    if (name_ == "mesh-down") checkMesh();
    if (name_ == "route-errors") checkRoutes();
    if (name_ == "certificate") checkCertificates();
    if (!facts_.isLeader) return;
    owner_.clear();
    if (name_ == "node-down") checkNodes();
    if (name_ == "service-degraded") checkTasks();
    if (name_ == "deploy-failed") checkUpdates();
    if (name_ == "crash-loop") checkCrashes();
    if (name_ == "route-down") checkFailingRoutes();
    if (name_ == "sync-failed") checkSyncs();
    if (name_ == "cron-failed") checkJobs();
    if (name_ == "volume-lost") checkVolumes(facts_.lostVolumes, " is lost: ");
    if (name_ == "volume-unprotected") checkVolumes(facts_.unprotectedVolumes, " is at risk: ");
  }

 private:
  void add(bool isFailing, const std::string& object, const std::string& node,
           std::string sentence) {
    sentence = boundedText(std::move(sentence), maxMessage);
    if (!sentence.ends_with('.')) sentence += '.';
    const Subject subject{name_, boundedText(object, maxObjectName), node};
    findings_.bySubject[subject] = {isFailing, std::move(sentence), owner_};
  }

  void checkQuorum() {
    std::string names;
    for (const NodeFacts& node : facts_.nodes) {
      if (!node.isUp) names += (names.empty() ? "" : ", ") + node.name;
    }
    add(true, "cluster", facts_.self.name,
        "Node " + facts_.self.name + " has no quorum, because it cannot reach " + names);
  }

  void checkThreshold() {
    if (!facts_.usage) {
      findings_.undecidedRules.insert(name_);
      return;
    }
    const Filter filter = Filter::parse(rule_.filter).value_or(Filter());
    if (!filter.selectsContainers()) return checkUsage(*facts_.usage, filter);
    for (const Consumer& each : facts_.containers) checkUsage(each, filter);
  }

  // An alert resolves five points below its threshold, or a quarter below a low one.
  void checkUsage(const Consumer& consumer, const Filter& filter) {
    const double above = rule_.above;
    double used = consumer.disk;
    if (rule_.metric == "cpu") used = consumer.cpu;
    if (rule_.metric == "memory") used = consumer.memory;
    if (used < above - std::min(5.0, above / 4) || !filter.matches(consumer)) return;
    const std::string& node = facts_.self.name;
    add(used > above, consumer.name, node,
        (filter.selectsContainers() ? "Container " + consumer.name + " on node " : "Node ") + node +
            " uses " + roundedText(used) + "% of its " +
            (rule_.metric == "cpu" ? "CPU" : rule_.metric));
  }

  void checkEngine() {
    const std::string& node = facts_.self.name;
    if (!facts_.isEngineUp)
      add(true, node, node, "The Docker Engine on node " + node + " does not respond");
  }

  // A restart does not resolve the alert until the container has passed its check.
  void checkHealth() {
    const std::string& node = facts_.self.name;
    if (!facts_.isEngineUp) {
      findings_.undecidedRules.insert(name_);
      return;
    }
    for (const UnhealthyFacts& each : facts_.unhealthy)
      add(!each.isStarting, each.name, node,
          "Container " + each.name + " on node " + node + " is unhealthy");
  }

  // A node that reaches none of several peers reports itself, as they do. That makes one alert.
  void checkMesh() {
    size_t peers = 0, closed = 0;
    for (const NodeFacts& node : facts_.nodes) {
      if (!node.isUp || node.id == facts_.self.id) continue;
      peers++;
      if (node.mesh == NodeFacts::Mesh::closed) closed++;
      if (node.mesh == NodeFacts::Mesh::unknown) findings_.undecidedRules.insert(name_);
    }
    const std::string& self = facts_.self.name;
    if (closed == peers && closed > 1)
      return add(true, self, self,
                 "The overlay network does not reach any other node from node " + self);
    for (const NodeFacts& node : facts_.nodes) {
      if (node.isUp && node.mesh == NodeFacts::Mesh::closed)
        add(true, node.name, node.name,
            "The overlay network does not reach node " + node.name + " from node " + self);
    }
  }

  void checkRoutes() {
    if (!facts_.isRouteWindowFull) findings_.undecidedRules.insert(name_);
    for (const auto& [name, route] : facts_.routes) {
      const double allowed = route.requests * maxRouteErrorShare;
      if (route.errors <= allowed / 2) continue;
      add(route.requests >= minRouteRequests && route.errors > allowed, name, "",
          "Route " + name + " failed " + roundedText(route.errors) + " of " +
              roundedText(route.requests) + " requests on node " + facts_.self.name +
              " in 5 minutes");
    }
  }

  void checkCertificates() {
    for (const auto& [name, end] : facts_.certificateEnds) {
      const int64_t left = end - facts_.now, days = (left + secondsPerDay - 1) / secondsPerDay;
      if (left > certificateNotice) continue;
      const std::string when = days == 1 ? "a day" : std::to_string(days) + " days";
      add(true, name, "",
          "Certificate " + name + (left <= 0 ? " has expired" : " expires within " + when));
    }
  }

  void checkNodes() {
    for (const NodeFacts& node : facts_.nodes) {
      if (!node.isUp || node.isSuspect)
        add(!node.isUp, node.name, node.name, "Node " + node.name + " is down");
    }
  }

  void checkTasks() {
    for (const ServiceFacts& service : facts_.services) {
      if (service.healthy >= service.wanted) continue;
      add(true, service.name, "",
          "Service " + service.name + " has " + std::to_string(service.healthy) + " of " +
              std::to_string(service.wanted) + " healthy tasks");
    }
  }

  void checkUpdates() {
    for (const ServiceFacts& service : facts_.services) {
      if (!service.failedUpdate.empty())
        add(true, service.name, "",
            "The update of service " + service.name + " " + service.failedUpdate);
    }
  }

  void checkCrashes() {
    if (!facts_.isCrashWindowFull) findings_.undecidedRules.insert(name_);
    for (const CrashFacts& each : facts_.crashes) {
      add(each.failures >= crashLoopFailures, each.name, each.node,
          (each.node.empty() ? "Tasks of service " + each.name
                             : "Container " + each.name + " on node " + each.node) +
              " failed " + std::to_string(each.failures) + " times in 10 minutes");
    }
  }

  void checkFailingRoutes() {
    for (const auto& [name, reason] : facts_.failingRoutes)
      add(true, name, "", std::string("Route ").append(name).append(" cannot serve: ") + reason);
  }

  void checkJobs() {
    for (const auto& [name, reason] : facts_.failedJobs)
      add(true, name, "",
          ("The last run of job " + name).append(" did not succeed: ").append(reason));
  }

  void checkVolumes(const std::map<std::string, std::string>& reasons, const char* verdict) {
    for (const auto& [name, reason] : reasons)
      add(true, name, "", std::string("Volume ").append(name).append(verdict) + reason);
  }

  // A restart clears the error, so a backup that is still due keeps the alert firing.
  void checkSyncs() {
    for (const BackupFacts& each : facts_.backups) {
      if (!each.error.empty() || each.isDue)
        add(!each.error.empty(), each.volume, "",
            "The backups of volume " + each.volume + " keep failing: " + each.error);
    }
    for (const auto& [object, error] : facts_.providerErrors)
      add(true, object, "", std::string("The ").append(object).append(" keeps failing: ") + error);
  }

  const std::string& name_;
  const Rule& rule_;
  const Facts& facts_;
  Findings& findings_;
  std::string owner_ = facts_.self.id;
};

}  // namespace

Findings findingsOf(const Rules& rules, const Facts& facts) {
  Findings findings;
  for (const auto& [name, rule] : rules) {
    if (rule.isEnabled) RuleCheck(name, rule, facts, findings).run();
  }
  return findings;
}

}  // namespace alerts
