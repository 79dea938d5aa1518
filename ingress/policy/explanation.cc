#include "ingress/policy/explanation.h"

#include <algorithm>

#include "base/api_error.h"
#include "ingress/policy/verdict.h"
#include "labels/text.h"

namespace policy {
namespace {

// Returns how well the name fits; 0 if it does not. `project` is that of the other end.
int fitOf(const Workload& workload, const std::string& name, const std::string& project) {
  constexpr size_t shortId = 12;
  const std::string service = "service=" + name;
  if (workload.name == name || workload.subject == name || workload.subject == service ||
      (name.size() >= shortId && workload.id.starts_with(name)))
    return 3;
  const std::string own = "." + workload.project;
  if (workload.project.empty()) return workload.subject == service + "." + name ? 2 : 0;
  const std::string prefix = workload.project + "_";
  if (name.starts_with(prefix) && workload.subject == "service=" + name.substr(prefix.size()) + own)
    return 2;
  if (workload.subject != service + own) return 0;
  return workload.project == project ? 4 : 1;
}

const Workload& workloadNamed(const Snapshot& snapshot, const std::string& name,
                              const std::string& project) {
  const Workload* best = nullptr;
  int bestFit = 0;
  std::set<std::string> subjects;
  for (const SharedWorkload& each : snapshot.workloads) {
    const int fit = fitOf(*each, name, project);
    if (fit == 0 || fit < bestFit) continue;
    if (fit > bestFit) subjects.clear();
    if (fit > bestFit ||
        std::pair(each->runs, each->created) > std::pair(best->runs, best->created))
      best = each.get();
    bestFit = fit;
    subjects.insert(each->subject);
  }
  if (!best) throw base::ApiError(404, "no such container or service: " + name);
  if (subjects.size() > 1)
    throw base::ApiError(400, name + " is ambiguous; use " +
                                  labels::alternatives({subjects.begin(), subjects.end()}));
  return *best;
}

std::pair<std::string, Port> splitDestination(const std::string& to) {
  const size_t colon = to.rfind(':');
  try {
    if (colon == std::string::npos || colon == 0) throw labels::BadValue{0, "it has no port"};
    const labels::PolicyPorts ports = labels::parsePolicyPorts(to.substr(colon + 1));
    if (ports.first != ports.last) throw labels::BadValue{0, "it has a range of ports"};
    const bool hasBrackets = to.starts_with('[') && to[colon - 1] == ']';
    return {hasBrackets ? to.substr(1, colon - 2) : to.substr(0, colon),
            {ports.protocol, ports.first}};
  } catch (const labels::BadValue& bad) {
    throw base::ApiError(400, "the destination must be NAME:PORT, such as db:5432: " + bad.what);
  }
}

struct Ends {
  Peer source, destination;
  std::string sourceName, destinationName;
  Port port;
};

api::Finding stepOf(const Verdict& verdict, const Ends& ends, const std::string& receiver) {
  const bool isOfSender = verdict.direction == "to";
  const std::string& owner = isOfSender ? ends.sourceName : receiver;
  api::Finding step{verdict.direction, "ok", "", owner + " has no such rule", ""};
  if (!verdict.rule) return step;
  const Rule& rule = *verdict.rule;
  const std::string named = rule.source + (rule.source.starts_with("label") ? " of " + owner : "");
  if (verdict.allowedBy) {
    step.message = named + " allows " + verdict.allowedBy->written;
    return step;
  }
  step.status = rule.isAudited ? "warning" : "failure";
  step.message = named + " allows only " + labels::shown(rule.value) +
                 (rule.isAudited ? ", but is in audit mode" : "");
  if (verdict.direction == "publish") {
    step.remedy = "add " + ends.source.address.text() + " to " + labels::publishAllowLabel;
  } else {
    step.remedy = "allow " + (isOfSender ? ends.destinationName : ends.sourceName) + " in " +
                  (isOfSender ? labels::policyToLabel : labels::policyFromLabel) + " of " + owner;
  }
  return step;
}

// Returns the endpoints on a network that both have. One whose rule allows the connection comes
// first.
std::pair<const Endpoint*, const Endpoint*> sharedEndpoints(const Ends& ends) {
  std::pair<const Endpoint*, const Endpoint*> found;
  for (const Endpoint& own : ends.source.workload->endpoints) {
    for (const Endpoint& other : ends.destination.workload->endpoints) {
      const bool isAsked = ends.destination.address == overlay::Address() ||
                           ends.destination.address == other.address;
      if (!isAsked || own.network != other.network || own.address.bits != other.address.bits)
        continue;
      if (!found.first ||
          (!verdictOf("from", found.second->from, ends.source, ends.port).allows() &&
           verdictOf("from", other.from, ends.source, ends.port).allows()))
        found = {&own, &other};
    }
  }
  return found;
}

// A name resolves on only one of the shared networks, which may not be `allowing`.
void warnOfOtherNetworks(const Snapshot& snapshot, const Ends& ends, const Endpoint& allowing,
                         const std::string& name, api::Explanation& explanation) {
  if (!verdictOf("from", allowing.from, ends.source, ends.port).allows()) return;
  for (const Endpoint& other : ends.destination.workload->endpoints) {
    if (!std::ranges::contains(ends.source.workload->endpoints, other.network,
                               &Endpoint::network) ||
        !snapshot.networks.contains(other.network) ||
        verdictOf("from", other.from, ends.source, ends.port).allows())
      continue;
    explanation.steps.push_back(
        {"name", "warning", "",
         "the name may resolve on network " + snapshot.networks.at(other.network)->name +
             ", which denies the connection",
         "connect to " + name + "." + snapshot.networks.at(allowing.network)->name});
    return;
  }
}

// A client outside can name a container with its published port or with its own one.
const Publisher* publisherOf(const Publishers& publishers, const Workload& workload,
                             const Port& port) {
  const Publisher* found = nullptr;
  for (const auto& [published, all] : publishers) {
    for (const Publisher& each : all) {
      if (each.workload->subject != workload.subject) continue;
      if (published == port || (!found && Port{published.protocol, each.published.inner} == port))
        found = &each;
    }
  }
  return found;
}

Peer peerNamed(const Snapshot& snapshot, const Holders& holders, const std::string& name,
               const std::string& project) {
  const std::optional<overlay::Address> address = overlay::Address::parse(name);
  if (!address) return {&workloadNamed(snapshot, name, project), {}};
  const auto holder = holders.find(*address);
  const Workload* workload = holder == holders.end() ? nullptr : holder->second.workload.get();
  for (const auto& [id, network] : snapshot.networks) {
    for (const auto& [service, virtualIp] : network->virtualIps) {
      if (virtualIp != *address) continue;
      for (const SharedWorkload& each : snapshot.workloads) {
        if (each->service == service && each->runs) return {each.get(), {}};
      }
    }
  }
  return {workload, *address, isInternet(snapshot.insideSubnets(), *address)};
}

// Like peerNamed(), but NAME.NETWORK selects the address on that network.
Peer destinationNamed(const Snapshot& snapshot, const Holders& holders, const std::string& name,
                      const std::string& project) {
  const bool isKnown = std::ranges::any_of(
      snapshot.workloads, [&](const auto& each) { return fitOf(*each, name, project) > 0; });
  for (const auto& [id, network] : snapshot.networks) {
    if (isKnown || !name.ends_with("." + network->name)) continue;
    const std::string shortName = name.substr(0, name.size() - network->name.size() - 1);
    const Workload& workload = workloadNamed(snapshot, shortName, project);
    const auto endpoint = std::ranges::find(workload.endpoints, id, &Endpoint::network);
    if (endpoint != workload.endpoints.end()) return {&workload, endpoint->address};
  }
  return peerNamed(snapshot, holders, name, project);
}

}  // namespace

api::Explanation explainConnection(const Snapshot& snapshot, const std::string& from,
                                   const std::string& to,
                                   const std::vector<std::string>& warnings) {
  const auto [name, port] = splitDestination(to);
  const Holders holders = holdersOf(snapshot);
  const Publishers publishers = publishersOf(snapshot);
  Ends ends{peerNamed(snapshot, holders, from, ""), {}, from, name, port};
  const Workload* sender = ends.source.workload;
  ends.destination = destinationNamed(snapshot, holders, name, sender ? sender->project : "");
  const Workload* receiver = ends.destination.workload;
  const bool namesNetwork =
      ends.destination.address != overlay::Address() || overlay::Address::parse(name);
  if (sender && receiver && receiver->isAlias && !overlay::Address::parse(name))
    throw base::ApiError(400, name + " " + labels::aliasRemedy);
  if (sender) ends.sourceName = sender->subject;
  if (receiver) ends.destinationName = receiver->subject;
  if (sender && !sender->endpoints.empty()) ends.source.address = sender->endpoints.front().address;

  api::Explanation explanation{"connection", from + " to " + to, "ok", {}, {}, {}};
  const Endpoint* endpoint = nullptr;
  const Publisher* publisher = nullptr;
  api::Finding path{"path", "ok", "", "the destination is outside of the overlay networks", ""};
  if (sender && receiver) {
    auto [own, other] = sharedEndpoints(ends);
    if (other && !snapshot.networks.contains(other->network)) other = nullptr;
    endpoint = other;
    if (own) ends.source.address = own->address;
    if (other) ends.destination.address = other->address;
    path.message = other ? "both are on network " + snapshot.networks.at(other->network)->name
                         : "they share no overlay network";
    if (!other) path = {"path", "failure", "", path.message, "connect both to one network"};
  } else {
    publisher = receiver ? publisherOf(publishers, *receiver, port)
                         : publisherAt(snapshot, publishers, ends.destination.address, port);
    if (publisher)
      path.message =
          publisher->workload->subject + " publishes port " + publisher->published.port.text();
    if (!publisher && !sender)
      path = {"path", "failure", "", name + " does not publish port " + port.text(),
              "publish it, or name a container as the source"};
  }
  if (sender && isMulticast(ends.destination.address))
    path = {"path", "warning", "", "a network with a restricted container drops multicasts", ""};
  explanation.steps.push_back(path);
  const std::string& served = publisher ? publisher->workload->subject : ends.destinationName;
  for (const Verdict& each : verdictsOf(ends.source, ends.destination, port, endpoint, publisher))
    explanation.steps.push_back(stepOf(each, ends, served));
  if (endpoint && !namesNetwork) warnOfOtherNetworks(snapshot, ends, *endpoint, name, explanation);
  for (const std::string& each : warnings)
    explanation.steps.push_back({"enforcement", "warning", "", each, ""});
  for (const char* status : {"warning", "failure"}) {
    if (std::ranges::contains(explanation.steps, status, &api::Finding::status))
      explanation.status = status;
  }
  return explanation;
}

}  // namespace policy
