#include "storage/worker/workers.h"

#include <filesystem>

#include "base/digest.h"
#include "base/fault.h"
#include "base/json.h"
#include "base/offload.h"
#include "base/url.h"
#include "docker/image_pull.h"
#include "docker/internal_objects.h"
#include "storage/model/snapshot.h"
#include "storage/worker/worker_image.h"
#include "workloads/orchestrator/images/image_rules.h"

namespace storage {
namespace {

// The index of 1 TB takes 1.5 GB, twice during a comparison.
constexpr int64_t workerMemoryLimit = int64_t{4} << 30;
// A quarter of what other containers get when the CPUs are busy.
constexpr int workerCpuShares = 256;
constexpr const char* mountsLabel = "drover.storage.mounts";

struct WorkerMount {
  std::string source, target;
  bool isReadOnly = false;
};

struct WorkerSpec {
  std::string image;
  std::vector<WorkerMount> mounts = {};
  std::string network = "none";
  bool isJob = false;
  bool isHostRoot = false;  // also with userns-remap
};

std::string mountsKey(const WorkerSpec& spec) {
  return spec.image + " " + std::to_string(spec.mounts.size());
}

// Any container can have a worker's label and image, but droverd lets no client mount a store.
bool isWorker(const rapidjson::Value& container, const WorkerSpec& spec) {
  const rapidjson::Value& config = base::child(container, "Config");
  const auto hasSource = [](const rapidjson::Value& found, const WorkerMount& wanted) {
    return base::text(found, "Source") == wanted.source;
  };
  return base::text(config, "Image") == spec.image &&
         base::text(base::child(config, "Labels"), mountsLabel) == mountsKey(spec) &&
         std::ranges::equal(base::elements(base::child(container, "HostConfig"), "Mounts"),
                            spec.mounts, hasSource);
}

// Returns whether the image consists of this archive and has no settings, as after an import.
bool isImportOf(const rapidjson::Value& image, const std::string& archiveDigest) {
  const rapidjson::Value& config = base::child(image, "Config");
  auto isSet = [&config](const char* name) {
    const rapidjson::Value& value = base::child(config, name);
    return !base::elements(value).empty() || (value.IsObject() && !value.ObjectEmpty());
  };
  return base::texts(base::child(image, "RootFS"), "Layers") ==
             std::vector{"sha256:" + archiveDigest} &&
         std::ranges::none_of(std::array{"Entrypoint", "Env", "Labels", "Volumes", "Healthcheck"},
                              isSet);
}

std::string createBody(const WorkerSpec& spec) {
  base::JsonWriter json;
  json.object().member("Image", spec.image);
  // restic removes a lock with its own host name if it does not see the process, and a container
  // on the host's network would get the host's name.
  if (spec.network == "host") json.member("Hostname", catalog::randomId());
  json.members("Cmd", words("/drover-volume", "idle", spec.isJob ? "limit=60" : "limit=0",
                            std::string("tree=") + livePath));
  json.members("Env", words("PATH=/usr/bin", "HOME=/tmp", "GOMEMLIMIT=1GiB"));
  json.member("NetworkDisabled", spec.network == "none");
  json.object("Labels").member(mountsLabel, mountsKey(spec)).endObject();
  json.object("HostConfig").member("NetworkMode", spec.network).member("ReadonlyRootfs", true);
  json.members("CapDrop", words("ALL"));
  json.members("CapAdd", words("CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "MKNOD", "SETFCAP"));
  json.members("SecurityOpt", words("no-new-privileges", "label=disable"));
  json.member("Memory", workerMemoryLimit).member("CpuShares", workerCpuShares);
  json.member("AutoRemove", spec.isJob).member("UsernsMode", spec.isHostRoot ? "host" : "");
  json.member("Init", false).object("Tmpfs").member("/tmp", "").endObject();
  json.object("RestartPolicy").member("Name", spec.isJob ? "no" : "always").endObject();
  json.object("LogConfig").member("Type", "none").endObject().list("Mounts");
  for (const WorkerMount& each : spec.mounts) {
    const bool isBind = each.source.starts_with('/');
    json.object().member("Type", isBind ? "bind" : "volume").member("Source", each.source);
    json.member("Target", each.target).member("ReadOnly", each.isReadOnly);
    if (isBind && each.target == livePath)
      json.object("BindOptions").member("NonRecursive", true).endObject();
    if (!isBind) json.object("VolumeOptions").member("NoCopy", true).endObject();
    json.endObject();
  }
  return json.endList().endObject().endObject().text();
}

}  // namespace

std::string workerName(const std::string& volumeId) {
  if (!isPlainName(volumeId)) throw base::ApiError(400, "invalid volume ID");
  return std::string(docker::internalPrefix) + volumeId;
}

const std::string& liveSourceOf(const Volume& volume) {
  return volume.isDirectory() ? volume.directory.realPath : volume.name;
}

Workers::Workers(catalog::Context& context, const Directory& volumes, Peers& peers,
                 base::KeyedLock& locks, const StorageSettings& settings,
                 const HostPrograms& programs)
    : context_(context),
      volumes_(volumes),
      peers_(peers),
      locks_(locks),
      settings_(settings),
      programs_(programs),
      removals_(base::tellFaults(context.log, "storage workers")) {
  peers.handle("worker", std::bind_front(&Workers::ensureHere, this));
  peers.handle("job-worker", std::bind_front(&Workers::startJobHere, this));
}

base::Task<Worker> Workers::ensure(std::string node, std::string volumeId) {
  co_await peers_.call(node, "worker", idRequest(volumeId));
  co_return Worker{context_.nodeClient, peers_.reachable(node), workerName(volumeId)};
}

base::Task<std::string> Workers::ensureHere(std::string request) {
  const std::string id = requestedId(request), name = workerName(id);
  const base::KeyedLock::Guard lock = co_await locks_.acquire("worker", id);
  WorkerSpec spec;
  spec.image = co_await ensureImage();
  spec.mounts.push_back({name, storePath});
  // Until a promotion has ended, the volume's directory may still be replaced.
  const Volume* volume = volumes_.find(id);
  const Handover* handover = volume ? volumes_.handoverOf(*volume) : nullptr;
  const bool isArriving = handover && handover->to == peers_.self() && volumes_.isHeld(*volume);
  const WorkerSpec storeOnly = spec;
  const bool isDirectory = volume && volume->isDirectory();
  if (volume && !isArriving && !volume->isDump() &&
      ((volume->home == peers_.self() && !volume->removed) || volume->isLeftOn(peers_.self()))) {
    const WorkerMount live{liveSourceOf(*volume), livePath, true};
    // The engine would create a missing volume.
    std::optional<std::string> exists;
    if (!isDirectory) exists = co_await inspectVolume(live.source);
    if (exists || isDirectory) spec.mounts.push_back(live);
  }

  const catalog::NodeReply found =
      co_await context_.nodeClient.inspect(catalog::NodeClient::here(), name);
  const rapidjson::Document json = base::parseJson(found.body);
  const rapidjson::Value& state = base::child(json, "State");
  const std::string startedAt(base::text(state, "StartedAt"));
  const std::string seen = std::exchange(startedAt_[id], startedAt);
  if (!seen.empty() && seen != startedAt) checked_.erase(id);
  // The snapshots of a missing directory stay readable. checkHome() replaces such a worker.
  if (base::text(state, "Status") == "running" &&
      (isWorker(json, spec) || (isDirectory && isWorker(json, storeOnly))))
    co_return "{}";
  if (found.status != 404) co_await remove(name);
  checked_.erase(id);
  startedAt_.erase(id);
  if (isDirectory) {
    const std::string error = co_await errorOf(createAndStart(name, createBody(spec)));
    if (error.empty()) co_return "{}";
    spec = storeOnly;
  }
  co_await createAndStart(name, createBody(spec));
  co_return "{}";
}

base::Task<Workers::JobWorker> Workers::startJob(std::string node, JobNeeds needs) {
  base::JsonWriter json;
  json.object().member("Store", needs.store).member("Volume", needs.volume);
  json.member("Directory", needs.directory).member("ReadOnly", needs.isDirectoryReadOnly);
  json.member("Network", needs.hasNetwork).member("EngineVolumes", needs.hasEngineVolumes);
  const std::string started = co_await peers_.call(node, "job-worker", json.endObject().text());
  auto removeLater = [this](const Worker* worker) {
    removals_.spawn(removeOn(worker->node, worker->container));
    delete worker;
  };
  co_return JobWorker(new Worker{context_.nodeClient, peers_.reachable(node), requestedId(started)},
                      removeLater);
}

base::Task<std::string> Workers::startJobHere(std::string request) {
  const rapidjson::Document needs = base::parseJson(request);
  const std::string store(base::text(needs, "Store")), volume(base::text(needs, "Volume"));
  const std::string directory(base::text(needs, "Directory"));
  WorkerSpec spec;
  spec.image = co_await ensureImage();
  spec.isJob = true;
  if (!store.empty()) spec.mounts.push_back({workerName(store), storePath});
  if (!volume.empty()) spec.mounts.push_back({volume, livePath});
  for (const WorkerMount& each : spec.mounts) onJobVolume_(each.source);
  if (!directory.empty())
    spec.mounts.push_back({directory, targetPath, base::isTrue(needs, "ReadOnly")});
  spec.isHostRoot = directory == "/";
  if (base::isTrue(needs, "EngineVolumes")) {
    const std::filesystem::path mountpoint = co_await mountpointOf(workerName(store));
    spec.mounts.push_back({mountpoint.parent_path().parent_path(), engineVolumesPath});
    spec.isHostRoot = true;
  }
  if (base::isTrue(needs, "Network")) spec.network = "host";
  const std::string name = workerName("job-" + catalog::randomId());
  const std::string error = co_await errorOf(createAndStart(name, createBody(spec)));
  if (error.empty()) co_return idRequest(name);
  if (spec.network != "host" || !error.contains("user namespaces"))
    throw base::ApiError(409, error);
  spec.network = "bridge";  // the engine runs with userns-remap
  co_await createAndStart(name, createBody(spec));
  co_return idRequest(name);
}

base::Task<> Workers::createAndStart(std::string name, std::string body) {
  const catalog::NodeReply created = co_await callEngine(
      catalog::changeCall("POST", "/containers/create?name=" + name, std::move(body)));
  requireDone(created, "create a storage worker");
  const catalog::NodeReply started =
      co_await callEngine(catalog::changeCall("POST", "/containers/" + name + "/start"));
  if (!started.done) co_await errorOf(remove(name));
  requireDone(started, "start a storage worker");
}

base::Task<std::string> Workers::ensureImage() {
  const base::KeyedLock::Guard lock = co_await locks_.acquire("worker", "image");
  catalog::NodeReply found;
  // Members can load another image under its name, so it is then verified and used by its ID.
  const bool isByName = !context_.restrictions.hasDeployers;
  if (!image_.empty() && (isByName || image_.starts_with("sha256:")))
    found = co_await callEngine(catalog::changeCall("GET", "/images/" + image_ + "/json"));
  if (found.done) co_return image_;
  auto find = std::bind_front(programs_.findImageFiles, settings_.restic);
  ImageFiles files;
  try {
    files = co_await base::offload(context_.loop, std::move(find));
  } catch (const std::exception& error) {
    throw base::ApiError(409, "node " + peers_.nameOf(peers_.self()) + ": " + error.what());
  }
  found = co_await callEngine(catalog::changeCall("GET", "/images/" + files.name + "/json"));
  const rapidjson::Document present = base::parseJson(found.body);
  std::string id(base::text(present, "Id"));
  if (found.done && !isByName) {
    auto hash = [files] { return base::sha256(imageArchive(files)); };
    const std::string digest = co_await base::offload(context_.loop, std::move(hash));
    found.done = isImportOf(present, digest);
  }
  if (!found.done) {
    auto pack = [files] { return imageArchive(files); };
    base::HttpCall call =
        catalog::changeCall("POST", "/images/create?fromSrc=-&repo=" + files.name);
    call.headers = "Content-Type: application/x-tar\r\n";
    call.body = co_await base::offload(context_.loop, std::move(pack));
    const base::HttpReply reply = co_await context_.engine.call(std::move(call));
    if (const base::Status imported = docker::pulled(reply); !imported.ok())
      throw base::ApiError(409, "cannot import the storage workers' image: " + imported.why());
    id = orchestrator::pulledContent(files.name, reply.body);
  }
  removals_.spawn(removeOtherImages(files.name));
  co_return image_ = isByName ? files.name : id;
}

// An image that a worker still uses is removed after the next start of droverd.
base::Task<> Workers::removeOtherImages(std::string current) {
  const std::string filter =
      R"({"reference":[")" + std::string(docker::internalPrefix) + R"(worker"]})";
  const catalog::NodeReply listed = co_await callEngine(
      catalog::changeCall("GET", "/images/json?filters=" + base::encodeQueryValue(filter)));
  const rapidjson::Document images = base::parseJson(listed.body);
  for (const rapidjson::Value& image : base::elements(images)) {
    for (const std::string& tag : base::texts(image, "RepoTags")) {
      if (docker::isInternalName(tag) && tag != current)
        co_await callEngine(catalog::changeCall("DELETE", "/images/" + tag));
    }
  }
}

base::Task<> Workers::remove(std::string container) {
  const catalog::NodeReply reply =
      co_await callEngine(catalog::changeCall("DELETE", "/containers/" + container + "?force=1"));
  if (reply.status != 404) requireDone(reply, "remove a storage worker");
}

base::Task<> Workers::removeOn(cluster::Node node, std::string container) {
  co_await context_.loop.nextTurn();  // droverd may be stopping
  co_await context_.nodeClient.call(
      std::move(node), catalog::changeCall("DELETE", "/containers/" + container + "?force=1"));
}

base::Task<base::KeyedLock::Guard> Workers::unmountVolume(std::string volumeId) {
  base::KeyedLock::Guard lock = co_await locks_.acquire("worker", volumeId);
  checked_.erase(volumeId);
  startedAt_.erase(volumeId);
  co_await remove(workerName(volumeId));
  co_return std::move(lock);
}

base::Task<> Workers::removeStore(std::string volumeId) {
  const base::KeyedLock::Guard lock = co_await unmountVolume(volumeId);
  const catalog::NodeReply reply =
      co_await callEngine(catalog::changeCall("DELETE", "/volumes/" + workerName(volumeId)));
  if (reply.status != 404) requireDone(reply, "remove a replica");
}

base::Task<std::optional<std::string>> Workers::inspectVolume(std::string name) {
  catalog::NodeReply reply =
      co_await callEngine(catalog::changeCall("GET", "/volumes/" + base::encodeQueryValue(name)));
  if (reply.status == 404) co_return std::nullopt;
  requireDone(reply, "inspect volume " + name);
  co_return std::move(reply.body);
}

base::Task<std::string> Workers::mountpointOf(std::string name) {
  const std::optional<std::string> inspection = co_await inspectVolume(name);
  std::string mountpoint(base::text(base::parseJson(inspection.value_or("")), "Mountpoint"));
  if (!mountpoint.ends_with("/" + name + "/_data"))
    throw base::ApiError(409, "volume " + name + " is not a directory of the local driver");
  co_return mountpoint;
}

base::Task<std::string> Workers::pathOfVolume(std::string name) {
  co_await mountpointOf(name);
  co_return std::string(engineVolumesPath) + "/" + name + "/_data";
}

base::Task<catalog::NodeReply> Workers::callEngine(base::HttpCall call) {
  cluster::Node here = catalog::NodeClient::here();
  if (context_.nodes.clustered()) here.name = peers_.nameOf(peers_.self());
  return context_.nodeClient.call(std::move(here), std::move(call));
}

}  // namespace storage
