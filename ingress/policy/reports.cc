#include "ingress/policy/reports.h"

#include <algorithm>
#include <unordered_map>

#include "base/api_error.h"
#include "labels/text.h"

#include "ingress/policy/verdict.h"

namespace policy {
namespace {

using Subjects = std::unordered_map<Selector, std::set<std::string>>;

std::string joined(const std::vector<std::string>& words, const char* separator) {
  std::string text;
  for (const std::string& each : words) text.append(text.empty() ? "" : separator).append(each);
  return text;
}

// A container or a service outside of any project goes by its own name.
bool belongsTo(const Workload& workload, const std::string& project) {
  if (!workload.project.empty()) return workload.project == project;
  return workload.subject == "container=" + project ||
         workload.subject == ("service=" + project).append(".").append(project);
}

// A stopped container counts only if none of its service runs.
std::vector<const Workload*> currentWorkloads(const Snapshot& snapshot,
                                              const std::string& project) {
  std::map<std::string, std::vector<const Workload*>> bySubject;
  for (const SharedWorkload& each : snapshot.workloads) {
    if (project.empty() || belongsTo(*each, project))
      bySubject[each->subject].push_back(each.get());
  }
  std::vector<const Workload*> current;
  for (const auto& [subject, all] : bySubject) {
    if (std::ranges::none_of(all, &Workload::runs))
      current.push_back(std::ranges::max(all, {}, &Workload::created));
    std::ranges::copy_if(all, std::back_inserter(current), &Workload::runs);
  }
  return current;
}

class RuleList {
 public:
  RuleList(const Snapshot& snapshot, api::Policy& report) : report_(report) {
    for (const SharedWorkload& each : snapshot.workloads) {
      for (const Selector selector : each->selectors) subjects_[selector].insert(each->subject);
      if (each->isAlias) aliases_.insert(each->subject);
    }
  }

  void add(const Workload& workload, const std::string& direction, const SharedRule& rule) {
    if (!rule || !listed_.emplace(workload.subject, direction, rule->source + rule->value).second)
      return;
    api::PolicyRule shown{workload.subject,
                          workload.project,
                          direction,
                          rule->value,
                          rule->source,
                          rule->isAudited ? "audit" : "enforce",
                          {}};
    const std::string start = workload.subject + ": " + rule->source + ": ";
    std::map<std::string, bool> isMatched;  // by the peer as it is written
    for (const Allowance& each : rule->allowances) {
      if (each.kind != Allowance::Kind::selector) continue;
      const std::set<std::string>& named = subjects_[each.selector];
      isMatched[each.written] = isMatched[each.written] || !named.empty();
      addPeers(shown, each, named);
      if (direction == "to" && named.size() == 1 && aliases_.contains(*named.begin()))
        report_.warnings.push_back((start + each.written).append(" ").append(labels::aliasRemedy));
    }
    if (!rule->error.empty())
      report_.warnings.push_back(start + rule->error + "; it allows nothing");
    for (const auto& [peer, matches] : isMatched) {
      if (!matches) report_.warnings.push_back(start + peer + " matches no container");
    }
    for (const api::PolicyFlow& each : report_.flows) {
      const std::string& receiver = each.publisher.empty() ? each.destination : each.publisher;
      if (each.deniedBy == direction &&
          (direction == "to" ? each.source : receiver) == workload.subject)
        shown.denied += each.count;
    }
    report_.rules.push_back(std::move(shown));
  }

 private:
  static void addPeers(api::PolicyRule& shown, const Allowance& allowance,
                       const std::set<std::string>& named) {
    constexpr size_t mostPeers = 50;
    std::vector<std::string> ports;
    ports.reserve(allowance.ports.size());
    for (const labels::PolicyPorts& each : allowance.ports) ports.push_back(each.text());
    for (auto each = named.begin(); each != named.end() && shown.peers.size() < mostPeers; each++)
      shown.peers.push_back({*each, joined(ports, " ")});
  }

  api::Policy& report_;
  Subjects subjects_;
  std::set<std::string> aliases_;  // subjects
  std::set<std::tuple<std::string, std::string, std::string>> listed_;
};

using PortsByPeer = std::map<std::string, std::set<std::string>>;

// A protocol other than TCP, UDP and ICMP needs an entry without ports.
std::string labelText(const PortsByPeer& peers, const std::string& project) {
  std::vector<std::string> entries;
  for (const auto& [peer, ports] : peers) {
    std::string entry = peer;
    const std::string own = "." + project;
    if (entry.starts_with("service=") && entry.ends_with(own))
      entry.resize(entry.size() - own.size());
    if (!ports.contains("")) entry.append(" ").append(joined({ports.begin(), ports.end()}, " "));
    entries.push_back(std::move(entry));
  }
  return entries.empty() ? "none" : joined(entries, ", ");
}

api::SuggestedLabels suggestedLabels(const std::string& subject, const std::string& project,
                                     const std::vector<api::PolicyFlow>& flows,
                                     std::set<std::string>& warnings) {
  PortsByPeer from, to;
  for (const api::PolicyFlow& each : flows) {
    if (each.verdict == "denied") continue;
    if (const auto group = overlay::Address::parse(each.destination);
        group && isMulticast(*group)) {
      if (each.source == subject && !each.port.empty())
        warnings.insert(subject + " sends multicasts to " + each.destination +
                        ", which a network with a restricted container drops");
      continue;
    }
    if (each.source == subject) to[each.destination].insert(each.port);
    if (each.destination != subject && each.publisher != subject) continue;
    if (each.source.contains('=')) {
      from[each.source].insert(each.publisher.empty() ? each.port : each.publisherPort);
    } else {
      warnings.insert(subject + " was reached from " + each.source +
                      ", which is on no overlay network; only the peer all allows that");
    }
  }
  const size_t start = subject.find('=') + 1;
  const size_t end =
      subject.size() - (subject.starts_with("service=") && subject.ends_with("." + project)
                            ? project.size() + 1
                            : 0);
  api::SuggestedLabels suggested{subject.substr(start, end - start), labelText(from, project),
                                 labelText(to, project)};
  try {
    labels::parsePolicyFrom(suggested.from);
    labels::parsePolicyTo(suggested.to);
  } catch (const labels::BadValue& bad) {
    warnings.insert("a label of " + subject + " " + bad.what + "; combine its ports into ranges");
  }
  return suggested;
}

const char* databaseAt(uint16_t port) {
  constexpr auto known = std::to_array<std::pair<uint16_t, const char*>>({{1433, "SQL Server"},
                                                                          {1521, "Oracle"},
                                                                          {2379, "etcd"},
                                                                          {3306, "MySQL"},
                                                                          {5432, "PostgreSQL"},
                                                                          {5984, "CouchDB"},
                                                                          {6379, "Redis"},
                                                                          {7687, "Neo4j"},
                                                                          {8086, "InfluxDB"},
                                                                          {9042, "Cassandra"},
                                                                          {9200, "Elasticsearch"},
                                                                          {11211, "Memcached"},
                                                                          {26257, "CockroachDB"},
                                                                          {27017, "MongoDB"}});
  const auto found = std::ranges::find(known, port, &std::pair<uint16_t, const char*>::first);
  return found == known.end() ? nullptr : found->second;
}

}  // namespace

api::Policy policyReport(const Snapshot& snapshot, std::vector<api::PolicyFlow> flows,
                         const std::string& project) {
  const std::vector<const Workload*> workloads = currentWorkloads(snapshot, project);
  std::set<std::string> subjects;
  for (const Workload* each : workloads) subjects.insert(each->subject);
  api::Policy report;
  report.flows = std::move(flows);
  std::erase_if(report.flows, [&](const api::PolicyFlow& each) {
    return !project.empty() && !subjects.contains(each.source) &&
           !subjects.contains(each.destination) && !subjects.contains(each.publisher);
  });
  RuleList rules(snapshot, report);
  for (const Workload* each : workloads) {
    for (const Endpoint& endpoint : each->endpoints) rules.add(*each, "from", endpoint.from);
    rules.add(*each, "to", each->to);
    const SharedRule& own = each->allow ? each->allow : snapshot.defaultAllow;
    if (!each->ports.empty()) rules.add(*each, "publish", own);
    const auto ofService = snapshot.servicePorts.find(each->service);
    if (ofService == snapshot.servicePorts.end()) continue;
    for (const PublishedPort& port : ofService->second)
      rules.add(*each, "publish", port.allow ? port.allow : own);
  }
  std::ranges::copy(unenforcedRules(snapshot, project), std::back_inserter(report.warnings));
  return report;
}

std::set<std::string> unenforcedRules(const Snapshot& snapshot, const std::string& project) {
  std::set<std::string> all;
  for (const Workload* each : currentWorkloads(snapshot, project)) {
    if (each->runs && (each->from || each->to) && each->hasOtherNetwork)
      all.insert(each->subject +
                 ": its rules are enforced only on this cluster's overlay networks, and it is on "
                 "another network");
  }
  return all;
}

api::PolicySuggestion suggestionFor(const Snapshot& snapshot,
                                    const std::vector<api::PolicyFlow>& flows,
                                    const std::string& project) {
  std::map<std::string, bool> isAudited;  // by subject
  for (const Workload* each : currentWorkloads(snapshot, "")) {
    if (belongsTo(*each, project))
      isAudited[each->subject] = isAudited[each->subject] || each->isAudited;
  }
  if (isAudited.empty())
    throw base::ApiError(404, "no container belongs to " + labels::shown(project));
  api::PolicySuggestion suggestion;
  std::set<std::string> warnings;
  for (const auto& [subject, isRecorded] : isAudited) {
    if (isRecorded)
      suggestion.services.push_back(suggestedLabels(subject, project, flows, warnings));
    if (!isRecorded) warnings.insert(subject + " is left out, because it is not in audit mode");
  }
  if (suggestion.services.empty())
    throw base::ApiError(409,
                         "no container of " + project + " is in audit mode; give them the label " +
                             labels::policyModeLabel + "=audit, and use the application first");
  suggestion.warnings.assign(warnings.begin(), warnings.end());
  return suggestion;
}

std::vector<std::string> exposedDatabases(const Snapshot& snapshot) {
  std::set<std::string> found;
  const std::vector<overlay::Subnet> privateSubnets = Snapshot().insideSubnets();
  for (const auto& [port, publishers] : publishersOf(snapshot)) {
    for (const Publisher& each : publishers) {
      const char* database = port.protocol == "tcp" ? databaseAt(each.published.inner) : nullptr;
      const bool isPublic =
          !each.published.address || isInternet(privateSubnets, *each.published.address);
      if (database && each.isLive && !each.allow && isPublic)
        found.insert(each.workload->subject + " publishes the port of " + database +
                     " to everyone, as port " + port.text() + ", past the host's firewall");
    }
  }
  return {found.begin(), found.end()};
}

}  // namespace policy
