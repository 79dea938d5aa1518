#include "workloads/apps/policy_checks.h"

#include "labels/network_policy.h"
#include "overlay/model/network_request.h"

namespace apps {
namespace {

// A deploy does not change a network that exists.
void checkNetworkPolicy(const Site& site, const std::string& name, const std::string& request,
                        Plan& plan) {
  const auto policyOf = [](std::map<std::string, std::string> given) {
    std::erase_if(given,
                  [](const auto& each) { return !labels::isNetworkPolicyLabel(each.first); });
    return given;
  };
  const overlay::Network wanted = overlay::askedNetwork(request).value_or(overlay::Network());
  const overlay::Network* present = site.overlay.networks.find(name);
  std::string why = present ? "" : site.overlay.service.whyPolicyIsRefused(wanted);
  // A rollback to a revision without a policy must stay possible.
  if (present && policyOf(wanted.labels).empty() && !policyOf(present->labels).empty())
    plan.warnings.push_back("network " + name +
                            " exists, so it keeps its policy; give the network a new name");
  if (present && !policyOf(wanted.labels).empty() &&
      policyOf(present->labels) != policyOf(wanted.labels))
    why = "it exists, so its io.drover.policy labels cannot change; give the network a new name";
  if (!why.empty()) throw base::ApiError(400, "network " + name + ": " + why);
}

std::map<std::string, std::string> containerLabelsOf(const std::string& serviceSpec) {
  const rapidjson::Document spec = base::parseJson(serviceSpec);
  return base::textMap(base::child(base::child(spec, "TaskTemplate"), "ContainerSpec"), "Labels");
}

// Returns why the entry matches nothing, if that is certain.
std::string whyPeerIsUnknown(const Site& site, const StackSpecs& wanted, const std::string& stack,
                             const labels::PolicyEntry& entry) {
  using Peer = labels::PolicyEntry::Peer;
  if (!entry.name) return {};
  if (entry.peer == Peer::container && !site.context.index.find(*entry.name).entry)
    return "no container has this name; for a service of the stack, write service=NAME";
  if (entry.peer != Peer::service || entry.name->contains('.')) return {};
  const auto named = wanted.services.find(stack + "_" + *entry.name);
  if (named == wanted.services.end()) return "the stack has no such service";
  const auto given = containerLabelsOf(named->second);
  for (const char* key : labels::aliasLabels) {
    if (given.contains(key)) return std::string("it ") + labels::aliasRemedy;
  }
  return {};
}

void warnOfUnknownPeers(const Site& site, const StackSpecs& wanted, const std::string& service,
                        Plan& plan) {
  const auto given = containerLabelsOf(wanted.services.at(service));
  for (const char* key : {labels::policyFromLabel, labels::policyToLabel}) {
    const auto label = given.find(key);
    if (label == given.end()) continue;
    try {
      for (const labels::PolicyEntry& entry : labels::parsePolicyTo(label->second)) {
        const std::string why = whyPeerIsUnknown(site, wanted, plan.stack, entry);
        if (why.empty()) continue;
        std::string& warning = plan.warnings.emplace_back("service " + service);
        warning.append(": ").append(key).append(" names ").append(entry.text);
        warning.append(", but ").append(why);
      }
    } catch (const labels::BadValue&) {
      continue;  // the check of the service reports it
    }
  }
}

}  // namespace

void checkPolicies(const Site& site, const StackSpecs& wanted, Plan& plan) {
  for (const auto& [name, request] : wanted.networks) checkNetworkPolicy(site, name, request, plan);
  for (const auto& each : wanted.services) warnOfUnknownPeers(site, wanted, each.first, plan);
}

}  // namespace apps
