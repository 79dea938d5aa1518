#include "workloads/services/store/protection_warnings.h"

#include <algorithm>
#include <map>

#include "access/allowlist/exceptions.h"
#include "access/allowlist/inspections.h"
#include "cluster/catalog/unprotected.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

using ReferenceKind = allowlist::Reference::Kind;

// An object that is protected along with the wanted services.
struct Claim {
  std::string kind, name;   // as users know them
  bool canBeShared = true;  // an exception can open it to members
};
using Claims = std::map<std::pair<ReferenceKind, std::string>, Claim>;

DataKind dataKindOf(ReferenceKind kind) {
  return kind == ReferenceKind::secret ? DataKind::secret : DataKind::config;
}

bool overlap(const std::vector<std::string>& some, const std::vector<std::string>& others) {
  return std::ranges::find_first_of(some, others) != some.end();
}

// A stack's deploy gives its label to the mounts of those volumes that are not external.
bool isVolumeOfOwnStack(const Service& service, const std::string& volume) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  const rapidjson::Value& container = part(part(spec, "TaskTemplate"), "ContainerSpec");
  return std::ranges::any_of(base::elements(container, "Mounts"), [&](const auto& each) {
    const std::string_view source = base::text(each, "Source");
    const size_t placeholder = source.find("{{");
    return (placeholder == source.npos ? source == volume
                                       : volume.starts_with(source.substr(0, placeholder))) &&
           overlap(allowlist::groupsOf(base::textMap(part(each, "VolumeOptions"), "Labels")),
                   groupsOfService(service));
  });
}

std::string staysOpen(const std::string& volume, const std::string& service) {
  return "members keep their access to volume " + volume + " while a task of service " + service +
         " writes it; to share it at all times, run \"docker drover env update ENV --allow "
         "volume=" +
         volume + "\"";
}

std::string mayBeTakenOver(const std::string& volume, const std::string& service) {
  return "volume " + volume + " is mounted read-write, which protects it and service " + service +
         " if the volume existed before that service's stack; mount it read-only for a backup";
}

std::string becomesProtected(const Claim& claim, const std::string& service) {
  std::string text = claim.kind + " " + claim.name + " becomes protected, and so does service " +
                     service +
                     ", which refers to it: members can then only view that service and its stack, "
                     "and their new tasks may be rejected; remove that reference";
  if (claim.canBeShared)
    text += ", or let members keep the " + claim.kind +
            " with \"docker drover env update ENV --allow " + claim.kind + "=" + claim.name + "\"";
  return text;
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
        claims_[{ReferenceKind::network, each.name}] = {"network", each.name};
    }
  }

  void claimData(ReferenceKind as, const std::string& reference, bool canBeShared = true) {
    const DataKind kind = dataKindOf(as);
    if (const DataObject* data = directory_.data(kind, reference).object)
      claims_[{as, data->id}] = {std::string(nameOf(kind)), data->name,
                                 canBeShared && access_.adminUserOf(*data).empty()};
  }

  // The stored spec is the one to which a rollback returns.
  void claimDataOfStored(const Service& service) {
    for (const ReferenceKind kind : {ReferenceKind::secret, ReferenceKind::config}) {
      for (const auto& [id, each] : directory_.all(dataKindOf(kind))) {
        if (service.spec.contains(id)) claimData(kind, id);
      }
    }
  }

  // `service` must outlive this object.
  void claimObjectsOf(const Service& service) {
    services_.push_back(&service);
    for (const ReferenceKind kind : {ReferenceKind::service, ReferenceKind::container})
      claims_[{kind, service.asked.name}] = {"service", service.asked.name, false};
    for (const allowlist::Reference& each : access_.judge(service).references) {
      if (each.kind == ReferenceKind::secret || each.kind == ReferenceKind::config)
        claimData(each.kind, each.name);
    }
  }

  // Returns the warnings that apply if this service of another stack is unprotected so far.
  std::vector<std::string> warningsAbout(const Service& other) const {
    std::vector<std::string> warnings;
    VolumeUses volumes = access_.usesOf(other);
    for (const allowlist::Reference& each : access_.judge(other).references) {
      if (each.kind == ReferenceKind::volume) volumes.try_emplace(each.name, VolumeUse::none);
      const auto found = claims_.find({each.kind, each.name});
      if (found != claims_.end() && !isShared(found->second))
        warnings.push_back(becomesProtected(found->second, other.asked.name));
    }
    for (const auto& [name, use] : volumes) {
      const Claim volume{"volume", name};
      const VolumeUse claimed = claimedUseOf(name);
      if (claimed == VolumeUse::none || isShared(volume)) continue;
      if (!isKeptByOthers(name, claimed))
        warnings.push_back(becomesProtected(volume, other.asked.name));
      else if (claimed == VolumeUse::writes)
        warnings.push_back(mayBeTakenOver(name, other.asked.name));
      else if (use == VolumeUse::writes && !isVolumeOfOwnStack(other, name))
        warnings.push_back(staysOpen(name, other.asked.name));
    }
    return warnings;
  }

 private:
  bool isShared(const Claim& claim) const {
    return claim.canBeShared &&
           allowlist::hasException(access_.restrictions().rules, claim.kind + "=" + claim.name);
  }

  // The stack's own volume is protected however it is mounted, like one that the stack writes.
  VolumeUse claimedUseOf(const std::string& volume) const {
    VolumeUse claimed = VolumeUse::none;
    for (const Service* each : services_) {
      const VolumeUse use = access_.useOf(*each, volume);
      if (use != VolumeUse::none && isVolumeOfOwnStack(*each, volume)) return VolumeUse::writes;
      claimed = std::max(claimed, use);
    }
    return claimed;
  }

  // It predicts the result of proxy::protectorsOf().
  bool isKeptByOthers(const std::string& volume, VolumeUse claimed) const {
    return std::ranges::any_of(directory_.services(), [&](const auto& each) {
      const Service& service = each.second;
      const VolumeUse use = access_.useOf(service, volume);
      const bool isClaimed = std::ranges::any_of(services_, [&service](const Service* own) {
        return own->asked.name == service.asked.name;
      });
      return use != VolumeUse::none && !isClaimed &&
             (isVolumeOfOwnStack(service, volume) ||
              (claimed == VolumeUse::reads && use == VolumeUse::writes));
    });
  }

  const ServiceAccess& access_;
  const ServiceDirectory& directory_;
  const std::vector<std::string> groups_;
  std::vector<const Service*> services_;
  Claims claims_;
};

// `service` is as it will be once its stack is protected.
std::vector<std::string> imageWarnings(const Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  const std::string image(base::text(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Image"));
  if (image.contains("sha256:")) return {};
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
  if (!isProtected && wanted.token.empty()) co_return warnings;

  SharedObjects shared(access, directory, groupsOfService(wanted.services.front()));
  std::map<std::string, const Service*> stack;  // by name, as its protected services will be
  if (isProtected) {
    for (const Service& each : wanted.services) stack.emplace(each.asked.name, &each);
    for (const auto& [id, each] : directory.services()) {
      if (shared.isInStack(each)) stack.emplace(each.asked.name, &each);
      if (stack.contains(each.asked.name)) shared.claimDataOfStored(each);
    }
    shared.claimNetworks(networks);
  }
  for (const auto& each : stack) shared.claimObjectsOf(*each.second);
  if (!wanted.token.empty()) shared.claimData(ReferenceKind::secret, wanted.token, false);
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
