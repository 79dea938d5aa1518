#include "services/store/protection_warnings.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "allowlist/inspections.h"
#include "catalog/unprotected.h"
#include "services/spec/spec_json.h"

namespace services {
namespace {

using ReferenceKind = allowlist::Reference::Kind;

// An object that is protected along with the wanted services.
struct Claim {
  std::string subject;    // as in "secret token"
  bool isOfStack = true;  // otherwise the services only use it
};
using Claims = std::map<std::pair<ReferenceKind, std::string>, Claim>;

bool overlap(const std::vector<std::string>& some, const std::vector<std::string>& others) {
  return std::ranges::find_first_of(some, others) != some.end();
}

// Returns the stacks in the labels with which the service creates the volume, or nothing if the
// service does not mount it.
std::optional<std::vector<std::string>> groupsOfMount(const Service& service,
                                                      const std::string& volume) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  for (const rapidjson::Value& each :
       base::elements(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Mounts")) {
    if (base::text(each, "Source") == volume)
      return allowlist::groupsOf(base::textMap(part(each, "VolumeOptions"), "Labels"));
  }
  return std::nullopt;
}

std::string staysOpen(const std::string& subject, const std::string& service) {
  return "members keep their access to " + subject + ", because their service " + service +
         " uses it";
}

std::string becomesProtected(const std::string& subject, const std::string& service) {
  return subject + " becomes protected, and so does service " + service +
         ", which refers to it; members can then only view that service and its stack, and their "
         "new tasks may be rejected until the reference is removed";
}

class SharedObjects {
 public:
  SharedObjects(const ServiceAccess& access, const ServiceDirectory& directory,
                std::vector<std::string> groups)
      : access_(access), directory_(directory), groups_(std::move(groups)) {}

  bool isInStack(const Service& service) const {
    return overlap(groupsOfService(service), groups_);
  }

  void claimNetworks(const overlay::NetworkDirectory& networks) {
    for (const auto& [id, each] : networks.all()) {
      if (overlap(allowlist::groupsOf(each.labels), groups_))
        claims_[{ReferenceKind::network, each.name}] = {"network " + each.name};
    }
  }

  void claimObjectsOf(const Service& service) {
    for (const ReferenceKind kind : {ReferenceKind::service, ReferenceKind::container})
      claims_[{kind, service.asked.name}] = {"service " + service.asked.name};
    for (const allowlist::Reference& each : access_.judge(service).references) {
      if (each.kind == ReferenceKind::volume) {
        if (const auto groups = groupsOfMount(service, each.name))
          claims_[{each.kind, each.name}] = {"volume " + each.name, overlap(*groups, groups_)};
      }
      if (each.kind != ReferenceKind::secret && each.kind != ReferenceKind::config) continue;
      const DataKind kind =
          each.kind == ReferenceKind::secret ? DataKind::secret : DataKind::config;
      if (const DataObject* data = directory_.data(kind, each.name).object)
        claims_[{each.kind, each.name}] = {std::string(nameOf(kind)) + " " + data->name,
                                           overlap(allowlist::groupsOf(data->labels), groups_)};
    }
  }

  // Returns the warnings that apply if this service of another stack is unprotected so far.
  std::vector<std::string> warningsAbout(const Service& other) const {
    const std::string& name = other.asked.name;
    const bool isMembers = other.isRestricted(other.revision);
    std::vector<std::string> warnings;
    for (const allowlist::Reference& each : access_.judge(other).references) {
      const auto found = claims_.find({each.kind, each.name});
      if (found == claims_.end()) continue;
      const Claim& claim = found->second;
      const bool isVolume = each.kind == ReferenceKind::volume;
      const auto mount = isVolume ? groupsOfMount(other, each.name) : std::nullopt;
      // A backup of another stack's volume changes nothing for that stack.
      if (mount && overlap(*mount, groupsOfService(other))) continue;
      const bool isShared = !claim.isOfStack && isMembers && (mount || !isVolume);
      warnings.push_back(isShared ? staysOpen(claim.subject, name)
                                  : becomesProtected(claim.subject, name));
    }
    return warnings;
  }

 private:
  const ServiceAccess& access_;
  const ServiceDirectory& directory_;
  const std::vector<std::string> groups_;
  Claims claims_;
};

// `service` is as it will be once its stack is protected.
std::vector<std::string> imageWarnings(const Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  const std::string image(base::text(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Image"));
  if (image.find("sha256:") != std::string::npos) return {};
  return {"service " + service.asked.name +
          " becomes protected, so its new tasks start only if a registry has " + image +
          " or an admin has built or tagged it; to confirm an image that you have checked, run "
          "\"docker tag " +
          image + " " + image + "\""};
}

base::Task<bool> willBeProtected(const ServiceAccess& access, const WantedServices& wanted) {
  if (wanted.isProtected) co_return true;
  for (const Service& each : wanted.services) {
    allowlist::Verdict verdict = access.judge(each);
    if (!verdict.isAllowed()) co_return true;
    std::vector<std::string> groups = groupsOfService(each);
    base::Task<> check = catalog::requireUnprotected(
        access.restrictions(), std::move(verdict.references), std::move(groups));
    const base::Status unprotected = co_await base::statusOf(std::move(check));
    if (unprotected.code() == 403) co_return true;
  }
  co_return false;
}

}  // namespace

base::Task<std::vector<std::string>> protectionWarnings(const ServiceAccess& access,
                                                        const ServiceDirectory& directory,
                                                        const overlay::NetworkDirectory& networks,
                                                        WantedServices wanted) {
  std::vector<std::string> warnings;
  if (!access.restrictions().hasDeployers || wanted.services.empty()) co_return warnings;
  const bool isProtected = co_await willBeProtected(access, wanted);
  if (!isProtected) co_return warnings;

  SharedObjects shared(access, directory, groupsOfService(wanted.services.front()));
  std::map<std::string, const Service*> stack;  // by name, as the services will be
  for (const Service& each : wanted.services) stack.emplace(each.asked.name, &each);
  for (const auto& [id, each] : directory.services()) {
    if (shared.isInStack(each)) stack.emplace(each.asked.name, &each);
  }
  shared.claimNetworks(networks);
  for (const auto& each : stack) shared.claimObjectsOf(*each.second);
  std::map<std::string, std::vector<std::string>> candidates;  // by service ID
  for (const auto& [id, each] : directory.services()) {
    const auto own = stack.find(each.asked.name);
    std::vector<std::string> about =
        own == stack.end() ? shared.warningsAbout(each) : imageWarnings(*own->second);
    if (!about.empty()) candidates[id] = std::move(about);
  }
  for (auto& [id, about] : candidates) {
    base::Task<> check = access.requireUnprotected(id);
    const base::Status unprotected = co_await base::statusOf(std::move(check));
    if (unprotected.ok()) std::ranges::move(about, std::back_inserter(warnings));
  }
  co_return warnings;
}

}  // namespace services
