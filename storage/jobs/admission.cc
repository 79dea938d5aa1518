#include "storage/jobs/admission.h"

#include "labels/protected_label.h"
#include "storage/jobs/home_check.h"
#include "storage/jobs/inherited_protection.h"
#include "storage/jobs/label_sources.h"
#include "storage/jobs/volume_access.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {

base::Task<std::optional<Restore>> Admission::checkLabels(labels::Labels given) {
  const labels::DecodedStorage decoded = labels::decodeVolumeLabels(given);
  if (decoded.problem) throw base::ApiError(400, decoded.problem->message());
  const labels::StoragePolicy& policy = decoded.policy;
  if (policy.restoreVolume.empty()) co_return std::nullopt;
  // The allow-list has checked the label only as the name of a volume that exists. If it means a
  // removed volume, or is an ID, the protection of that volume is checked here.
  const Volume* meant = site_.volumes.findNamedOrRemoved(policy.restoreVolume);
  const bool isChecked = meant && meant == site_.volumes.named(policy.restoreVolume);
  if (site_.context.restrictions.hasDeployers && !isChecked) {
    base::Task<> check = requireUnprotectedVolume(site_, policy.restoreVolume);
    const base::Status unprotected = co_await base::statusOf(std::move(check));
    if (unprotected.code() == 403)
      throw base::ApiError(403, "volume " + policy.restoreVolume +
                                    " is protected, so io.drover.restore.from cannot name it; an "
                                    "admin can restore it with \"docker drover volume restore\"");
    unprotected.throwIfFailed();
  }
  const RestoreSource source = co_await findSource(
      site_, site_.volumes.namedOrRemoved(policy.restoreVolume), policy.restoreSnapshot);
  co_return restoreIntoNew(source.volume.id, source.snapshot.id);
}

// Returns nothing if the container replaces none that is known.
std::optional<labels::Labels> Admission::labelsOfReplaced(const labels::Policy& container) const {
  const auto* replaced =
      container.replaces.empty() ? nullptr : site_.context.index.find(container.replaces).entry;
  if (!replaced) return std::nullopt;
  return policyLabelsOf(orchestrator::mapped(replaced->second.labels));
}

// Compose recreates one container after the other, so the others may still have the old labels.
std::string Admission::disagreement(const orchestrator::CreateOrder& order) const {
  const labels::Policy& policy = order.asked.policy;
  const labels::Labels own = policyLabelsOf(policy.labels);
  if (own.empty()) return {};
  const std::optional<labels::Labels> before = labelsOfReplaced(policy);
  const std::string source = sourceNameOf(policy.labels, order.name);
  for (const std::string& name : policy.volumes) {
    for (const auto* entry :
         volumes::usersOn(site_.context.index, site_.context.nodes.self(), name)) {
      const std::optional<User> user = recordedUser(site_, *entry);
      if (!user || !user->writes(name) || user->id == policy.replaces ||
          (user->isTask() && !user->isActive()) || sourceNameOf(user->labels, user->name) == source)
        continue;
      const labels::Labels other = policyLabelsOf(user->labels);
      const bool isSameStack = policy.isTask && user->isTask() &&
                               !projectOf(policy.labels).empty() &&
                               projectOf(policy.labels) == projectOf(user->labels);
      if (other.empty() || other == own || other == before || own == before || isSameStack)
        continue;
      const auto [ours, theirs] = std::ranges::mismatch(own, other);
      const std::string& label =
          ours == own.end() || (theirs != other.end() && theirs->first < ours->first)
              ? theirs->first
              : ours->first;
      std::string why = "container " + user->name + " also writes to volume " + name;
      return why.append(", and differs in the label ")
          .append(label)
          .append("; use the same storage labels, or put them on only one container");
    }
  }
  return {};
}

// A mount's labels apply only if the engine has to create the volume.
base::Task<> Admission::prepareMount(const rapidjson::Value& mount) {
  const std::string name(base::text(mount, "Source"));
  const std::map<std::string, std::string> given =
      base::textMap(base::child(mount, "VolumeOptions"), "Labels");
  pendingRestores_.erase(name);
  if (given.empty() || name.empty()) co_return;
  const std::optional<std::string> exists = co_await site_.workers.inspectVolume(name);
  if (exists || site_.volumes.named(name)) co_return;
  labels::Labels all(given.begin(), given.end());
  std::optional<Restore> restore = co_await checkLabels(std::move(all));
  if (restore) pendingRestores_[name] = std::move(*restore);
}

// The container's labels are valid by themselves, but must also fit the volume's and the defaults.
base::Task<> Admission::checkPolicy(std::string name, labels::Labels container,
                                    labels::Labels mount) {
  Volume volume;
  if (const Volume* known = site_.volumes.named(name)) {
    volume = *known;
  } else {
    const std::optional<std::string> exists = co_await site_.workers.inspectVolume(name);
    volume.volumeLabels = exists ? labelsIn(base::parseJson(*exists)) : std::move(mount);
  }
  volume.containerLabels = std::move(container);
  if (const auto problem = labels::decodeStorage(volume.effectiveLabels()).problem)
    throw base::ApiError(400, "volume " + name + ": " + problem->message());
}

std::string Admission::warningFor(const labels::Policy& container) const {
  const labels::Labels own = labels::storageLabelsOf(container.labels);
  if (own.size() == own.count(labels::volumesLabel)) return {};
  for (const std::string& name : container.volumes) {
    const Volume* volume = site_.volumes.named(name);
    if (volume && volume->policy.isShared)
      return "a container's storage labels do not apply to the shared volume " + name +
             "; to protect it, use \"docker drover volume update\"";
  }
  return whyNoTarget(site_, labels::decodeStorage(own).policy.backupTarget);
}

base::Task<base::Status> Admission::prepare(const orchestrator::CreateOrder& order) {
  if (std::string why = disagreement(order); !why.empty()) co_return base::Status(409, why);
  if (order.asked.policy.labels.contains(labels::snapshotPathsLabel)) {
    base::Status admitted = co_await base::statusOf(directories_.admit(order));
    if (!admitted.ok()) co_return admitted;
  }
  const std::string body = order.request.body();
  const rapidjson::Document json = base::parseJson(!body.contains("io.drover.") ? "{}" : body);
  std::map<std::string, labels::Labels> mountLabels;
  for (const rapidjson::Value& mount : base::elements(base::child(json, "HostConfig"), "Mounts")) {
    const labels::Labels given = labelsIn(base::child(mount, "VolumeOptions"));
    mountLabels[std::string(base::text(mount, "Source"))] = given;
    const auto problem = labels::misspelledVolumeLabel(given);
    const std::string error =
        problem ? problem->message()
                : labels::protectedLabelError(base::child(mount, "VolumeOptions"));
    if (!error.empty() && !order.asked.policy.isTask && order.asked.policy.replaces.empty())
      co_return base::Status(400, error);
    base::Status checked = co_await base::statusOf(prepareMount(mount));
    if (!checked.ok()) co_return checked;
  }
  const labels::Labels own = labels::storageLabelsOf(order.asked.policy.labels);
  const labels::Policy& policy = order.asked.policy;
  // A container that follows its volume must be created whatever its labels are.
  const std::optional<labels::Labels> before = labelsOfReplaced(policy);
  const bool isChanged = policy.replaces.empty() || (before && *before != policyLabelsOf(own));
  for (const std::string& name : policy.volumes) {
    const Volume* volume = site_.volumes.named(name);
    // A task's predecessor has stopped already. Its volume keeps the last valid policy.
    const bool isChecked = isChanged && !policyLabelsOf(own).empty() && !(policy.isTask && volume);
    // The engine would create a volume that is missing, and fill an empty one from the image.
    base::Status checked = co_await base::statusOf(requireData(site_, name));
    if (checked.ok() && isChecked)
      checked = co_await base::statusOf(checkPolicy(name, own, mountLabels[name]));
    if (!checked.ok()) co_return checked;
    volume = site_.volumes.named(name);
    base::Task<> creation = volume && volume->policy.isShared
                                ? createEngineVolume(site_, volume->definition)
                                : inheritProtection(site_, order.request, name);
    const base::Status created = co_await base::statusOf(std::move(creation));
    if (!created.ok()) co_return created;
  }
  co_return base::Status();
}

// The engine has just created these volumes, so they have no data to lose. The label stays on a
// volume, but has no effect later.
base::Task<> Admission::created(const orchestrator::CreateOrder& order) {
  for (const std::string& name : order.asked.policy.volumes) {
    auto restore = pendingRestores_.extract(name);
    if (!restore) continue;
    Volume from;
    from.restore = std::move(restore.mapped());
    co_await adoption_.adopt(name, std::move(from));
  }
}

}  // namespace storage
