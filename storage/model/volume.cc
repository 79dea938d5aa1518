#include "storage/model/volume.h"

#include <algorithm>
#include <array>

#include "base/json.h"

namespace storage {
namespace {

constexpr std::array roleWords{"replica", "former", "diverged", "archive", "released"};
constexpr std::array handoverPhaseWords{"stopping", "aborted", "committed"};
constexpr std::array causeWords{"move", "move-back", "failover"};
constexpr std::array restorePhaseWords{"stopping", "writing", "done"};

template <class Enum, class Words>
bool readWord(const rapidjson::Value& json, const char* name, const Words& words, Enum& value) {
  const auto found = std::find(words.begin(), words.end(), base::text(json, name));
  if (found != words.end()) value = static_cast<Enum>(found - words.begin());
  return found != words.end();
}

void writeFollowers(base::JsonWriter& json, const std::vector<Follower>& followers) {
  json.list("containers");
  for (const Follower& each : followers)
    json.object().member("id", each.id).member("ran", each.ran).endObject();
  json.endList();
}

std::vector<Follower> readFollowers(const rapidjson::Value& json) {
  std::vector<Follower> followers;
  for (const rapidjson::Value& each : base::elements(json, "containers"))
    followers.push_back({std::string(base::text(each, "id")), base::isTrue(each, "ran")});
  return followers;
}

labels::Labels readLabels(const rapidjson::Value& json, const char* name) {
  const std::map<std::string, std::string> given = base::textMap(json, name);
  return {given.begin(), given.end()};
}

bool readHandover(const rapidjson::Value& json, Handover& handover) {
  handover.from = base::text(json, "from");
  handover.to = base::text(json, "to");
  handover.volumes = base::texts(json, "volumes");
  handover.containers = readFollowers(json);
  handover.sequence = base::number(json, "sequence");
  return readWord(json, "phase", handoverPhaseWords, handover.phase) &&
         readWord(json, "cause", causeWords, handover.cause) && !handover.volumes.empty();
}

bool readRestore(const rapidjson::Value& json, Restore& restore) {
  restore.source = base::text(json, "source");
  restore.snapshot = base::text(json, "snapshot");
  restore.target = base::text(json, "target");
  restore.isNew = base::isTrue(json, "new");
  restore.containers = readFollowers(json);
  restore.id = base::text(json, "id");
  restore.volumes = base::texts(json, "volumes");
  restore.acceptsHome = base::isTrue(json, "acceptsHome");
  restore.isWritten = base::isTrue(json, "written");
  return readWord(json, "phase", restorePhaseWords, restore.phase);
}

Loss readLoss(const rapidjson::Value& json) {
  return {std::string(base::text(json, "reason")),
          static_cast<int64_t>(base::number(json, "since") & UINT32_MAX),
          base::isTrue(json, "final"), readFollowers(json)};
}

// An ID becomes part of paths and of container names.
bool isSafeId(std::string_view id) {
  return !id.empty() && id.size() <= 64 &&
         id.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == id.npos;
}

void readDefinition(Volume& volume) {
  const rapidjson::Document json = base::parseJson(volume.definition);
  if (const rapidjson::Value* each = base::member(json, "Directory")) {
    volume.kind = Volume::Kind::directory;
    volume.directory = {std::string(base::text(*each, "Path")),
                        std::string(base::text(*each, "RealPath")),
                        std::string(base::text(*each, "MountPoint")), base::texts(*each, "Mounts"),
                        base::textMap(*each, "Links")};
  } else if (const rapidjson::Value* dump = base::member(json, "Dump")) {
    volume.kind = Volume::Kind::dump;
    volume.dumpPreset = base::text(*dump, "Preset");
  }
}

}  // namespace

// The driver's options make earlier releases treat it as protected.
void defineDirectory(Volume& volume, HostDirectory directory) {
  base::JsonWriter json;
  json.object().member("Name", volume.name).member("Driver", "local").object("DriverOpts");
  json.member("type", "none").member("o", "bind").member("device", directory.realPath).endObject();
  json.object("Directory").member("Path", directory.path).member("RealPath", directory.realPath);
  json.member("MountPoint", directory.mountPoint).members("Mounts", directory.mounts);
  json.members("Links", directory.links);
  volume.definition = json.endObject().endObject().text();
  volume.kind = Volume::Kind::directory;
  volume.directory = std::move(directory);
  volume.isExternal = true;
}

void defineDump(Volume& volume, std::string preset, bool isProtected) {
  base::JsonWriter json;
  json.object().member("Name", volume.name).member("Driver", "local").object("Labels");
  if (isProtected) json.member("io.drover.protected", "true");
  json.endObject().object("Dump").member("Preset", preset);
  volume.definition = json.endObject().endObject().text();
  volume.kind = Volume::Kind::dump;
  volume.dumpPreset = std::move(preset);
  volume.isExternal = true;
}

bool isProtectedDump(const Volume& volume) {
  return base::textMap(base::parseJson(volume.definition), "Labels")
      .contains("io.drover.protected");
}

labels::Labels Volume::effectiveLabels() const {
  labels::Labels all = overrides;
  if (hasDefaultReplica) all.erase(labels::replicaCountLabel);
  // The containers of a shared volume are on any node, and their labels are meant for other
  // volumes.
  if (!labels::decodeStorage(volumeLabels).policy.isShared)
    all.insert(containerLabels.begin(), containerLabels.end());
  all.insert(volumeLabels.begin(), volumeLabels.end());
  all.insert(overrides.begin(), overrides.end());
  all.erase(labels::restoreFromLabel);
  return all;
}

bool Volume::hasRole(const std::string& node, Role role) const {
  const auto found = holders.find(node);
  return found != holders.end() && found->second.role == role;
}

bool Volume::isLeftOn(const std::string& node) const {
  return hasRole(node, Role::former) || hasRole(node, Role::diverged);
}

bool Volume::hasCopyOn(const std::string& node) const {
  return hasRole(node, Role::replica) ||
         (hasRole(node, Role::archive) && holders.at(node).keepsCopyUntil != 0);
}

std::vector<std::string> Volume::nodesWith(Role role) const {
  std::vector<std::string> nodes;
  for (const auto& [node, holder] : holders) {
    if (holder.role == role) nodes.push_back(node);
  }
  return nodes;
}

std::vector<std::string> Volume::snapshotNodes() const {
  std::vector<std::string> nodes = nodesWith(Role::replica);
  for (const auto& [node, holder] : holders) {
    if (holder.role != Role::replica && holder.role != Role::released) nodes.push_back(node);
  }
  if (!removed && !holders.contains(home)) nodes.push_back(home);
  return nodes;
}

void derivePolicy(Volume& volume) {
  labels::Labels effective = volume.effectiveLabels();
  labels::DecodedStorage decoded = labels::decodeStorage(effective);
  volume.policyError = decoded.problem ? decoded.problem->message() : "";
  if (decoded.problem) {
    decoded = labels::decodeStorage(volume.validLabels);
  } else {
    volume.validLabels = std::move(effective);
  }
  volume.policy = decoded.problem ? labels::StoragePolicy() : std::move(decoded.policy);
  if (volume.isExternal && (volume.policy.moves || volume.policy.failsOver())) {
    volume.policyError =
        volume.kind == Volume::Kind::volume
            ? "a volume with driver options never moves; if every node can mount it, create it "
              "with the label io.drover.shared=true"
            : "a directory or a dump neither moves nor fails over";
    volume.policy.moves = false;
    volume.policy.maxLoss = {};
  }
  if (!volume.isDump()) return;
  volume.policy.replicas = 0;
  volume.policy.syncInterval = {};
  volume.policy.consistency = labels::Consistency::none;
  volume.policy.isAlone = true;
}

std::string encodeVolume(const Volume& volume) {
  base::JsonWriter json;
  json.object().member("name", volume.name).member("home", volume.home);
  json.member("epoch", volume.epoch).member("confirmations", volume.confirmations);
  json.member("created", volume.created).member("removed", volume.removed);
  json.member("definition", volume.definition).member("external", volume.isExternal);
  json.members("volumeLabels", volume.volumeLabels);
  json.members("containerLabels", volume.containerLabels).members("overrides", volume.overrides);
  if (volume.hasDefaultReplica) json.member("defaultReplica", true);
  json.member("labelSource", volume.labelSource).members("restarts", volume.restarts);
  if (volume.validLabels != volume.effectiveLabels() && !volume.validLabels.empty())
    json.members("validLabels", volume.validLabels);
  if (!volume.project.empty()) json.member("project", volume.project);
  if (!volume.restoredFrom.empty()) json.member("restoredFrom", volume.restoredFrom);
  if (!volume.companions.empty())
    json.members("companions", std::vector(volume.companions.begin(), volume.companions.end()));
  if (!volume.missingCopies.empty()) {
    json.list("missingCopies");
    for (const auto& [node, since] : volume.missingCopies)
      json.object().member("node", node).member("since", since).endObject();
    json.endList();
  }
  json.member("backupId", volume.backupId).list("initializedTargets");
  for (const std::string& each : volume.initializedTargets) json.value(each);
  json.endList().list("holders");
  for (const auto& [node, holder] : volume.holders) {
    json.object().member("node", node).member("role", roleWords[static_cast<size_t>(holder.role)]);
    if (holder.sequence != 0) json.member("sequence", holder.sequence);
    json.member("keepsCopyUntil", holder.keepsCopyUntil).endObject();
  }
  json.endList();
  if (const std::optional<Handover>& each = volume.handover) {
    json.object("handover").member("phase", handoverPhaseWords[static_cast<size_t>(each->phase)]);
    json.member("cause", causeWords[static_cast<size_t>(each->cause)]);
    json.member("from", each->from).member("to", each->to).members("volumes", each->volumes);
    writeFollowers(json, each->containers);
    json.member("sequence", each->sequence).endObject();
  }
  if (const std::optional<Restore>& each = volume.restore) {
    json.object("restore").member("phase", restorePhaseWords[static_cast<size_t>(each->phase)]);
    json.member("source", each->source).member("snapshot", each->snapshot);
    json.member("target", each->target).member("new", each->isNew);
    writeFollowers(json, each->containers);
    if (!each->id.empty()) json.member("id", each->id).members("volumes", each->volumes);
    if (each->acceptsHome) json.member("acceptsHome", true);
    if (each->isWritten) json.member("written", true);
    json.endObject();
  }
  if (const std::optional<Loss>& each = volume.loss) {
    json.object("loss").member("reason", each->reason).member("since", each->since);
    writeFollowers(json.member("final", each->isFinal), each->containers);
    json.endObject();
  }
  return json.endObject().text();
}

std::optional<Volume> decodeVolume(std::string_view id, std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  Volume volume;
  volume.id = id;
  volume.name = base::text(json, "name");
  volume.home = base::text(json, "home");
  volume.epoch = base::number(json, "epoch");
  volume.confirmations = base::number(json, "confirmations");
  volume.created = static_cast<int64_t>(base::number(json, "created"));
  volume.removed = static_cast<int64_t>(base::number(json, "removed"));
  volume.definition = base::text(json, "definition");
  volume.isExternal = base::isTrue(json, "external");
  volume.volumeLabels = readLabels(json, "volumeLabels");
  volume.containerLabels = readLabels(json, "containerLabels");
  volume.overrides = readLabels(json, "overrides");
  volume.hasDefaultReplica = base::isTrue(json, "defaultReplica");
  volume.labelSource = base::text(json, "labelSource");
  volume.validLabels = readLabels(json, "validLabels");
  volume.project = base::text(json, "project");
  volume.restoredFrom = base::text(json, "restoredFrom");
  for (std::string& each : base::texts(json, "companions"))
    volume.companions.insert(std::move(each));
  if (const rapidjson::Value* each = base::member(json, "loss")) volume.loss = readLoss(*each);
  for (const rapidjson::Value& each : base::elements(json, "missingCopies"))
    volume.missingCopies.emplace(base::text(each, "node"), base::number(each, "since") & INT64_MAX);
  volume.restarts = base::textMap(json, "restarts");
  volume.backupId = base::text(json, "backupId");
  for (std::string& each : base::texts(json, "initializedTargets"))
    volume.initializedTargets.insert(std::move(each));
  bool isValid = isSafeId(id) && isSafeId(volume.backupId) && !volume.name.empty();
  for (const rapidjson::Value& each : base::elements(json, "holders")) {
    Holder& holder = volume.holders[std::string(base::text(each, "node"))];
    holder.keepsCopyUntil = static_cast<int64_t>(base::number(each, "keepsCopyUntil"));
    holder.sequence = base::number(each, "sequence");
    isValid = readWord(each, "role", roleWords, holder.role) && isValid;
  }
  if (const rapidjson::Value* each = base::member(json, "handover"))
    isValid = readHandover(*each, volume.handover.emplace()) && isValid;
  if (const rapidjson::Value* each = base::member(json, "restore"))
    isValid = readRestore(*each, volume.restore.emplace()) && isValid;
  readDefinition(volume);
  if (!isValid || (volume.isDirectory() && !volume.directory.realPath.starts_with('/')))
    return std::nullopt;
  derivePolicy(volume);
  return volume;
}

}  // namespace storage
