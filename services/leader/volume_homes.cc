#include "services/leader/volume_homes.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "catalog/volume_record.h"
#include "services/spec/spec_json.h"
#include "volumes/volume_conflicts.h"

namespace services {
namespace {

// {"VOLUME":{"node":ID,"nodeName":NAME,"since":NANOSECONDS},...}
constexpr const char* homesObject = "volume-homes";
constexpr base::milliseconds batchFor(5);
// A volume's record follows its creation by far less.
constexpr std::chrono::minutes recordedWithin(1);

}  // namespace

VolumeHomes::VolumeHomes(Parts parts)
    : parts_(parts),
      writes_(parts_,
              {.name = "volume-homes", .runsOn = catalog::RunsOn::demand, .delay = batchFor},
              [this] { return write(); }) {}

TaskVolumes VolumeHomes::localVolumesOf(const Service& service, const Task& task) const {
  TaskVolumes volumes = volumesOf(service, task);
  std::erase_if(volumes.single, [this](const std::string& name) {
    const auto holders = parts_.held.holders(docker::ObjectKind::volume, name);
    return !holders.empty() && std::all_of(holders.begin(), holders.end(), [&](const auto& node) {
      const catalog::VolumeFacts facts = catalog::volumeFactsOn(parts_.records, node, name);
      return facts.isShared || facts.isExternal;
    });
  });
  return volumes;
}

bool VolumeHomes::staysWithData(const Service& service) const {
  Task first;
  first.slot = 1;
  const TaskVolumes volumes = localVolumesOf(service, first);
  return !volumes.single.empty() && !volumes.mayStartEmpty;
}

std::string VolumeHomes::whyItStays(const catalog::ContainerIndex::Entry& container) const {
  const std::optional<Task> task = taskOf(container.first, container.second, {});
  const Service* service = task ? parts_.directory.service(task->service).object : nullptr;
  if (!task || !service) return {};
  const TaskVolumes volumes = localVolumesOf(*service, *task);
  if (volumes.single.empty() || volumes.mayStartEmpty) return {};
  return "its volume " + volumes.single.front() +
         " is on this node; set the label io.drover.volumes=empty to move it without the data";
}

VolumeHomes::Home VolumeHomes::find(const std::string& volume, const Task* previous,
                                    std::string assigned) const {
  VolumeEvidence evidence{holdersOf(volume), previous, std::move(assigned)};
  if (auto found = stored().find(volume); found != stored().end()) {
    evidence.stored = found->second;
    evidence.storedNode = stateOf(found->second.node);
  }
  const std::string node = homeOf(evidence), name = nameOf(node);
  return {volume, node, name.empty() ? evidence.stored.nodeName : name,
          stateOf(node) == VolumeEvidence::Node::silent};
}

std::vector<std::string> VolumeHomes::holdersOf(const std::string& volume) const {
  const auto nodes = parts_.held.holders(docker::ObjectKind::volume, volume);
  std::vector<std::tuple<bool, int64_t, std::string>> ranked;  // in use, latest container, node
  for (const cluster::NodeId& node : nodes) {
    auto& [isInUse, created, id] = ranked.emplace_back(false, 0, node.text());
    if (nodes.size() == 1) break;
    for (const auto* entry : volumes::usersOn(parts_.index, node, volume)) {
      isInUse = isInUse || entry->second.running;
      created = std::max(created, entry->second.created);
    }
  }
  std::sort(ranked.begin(), ranked.end(), std::greater());
  std::vector<std::string> holders;
  holders.reserve(ranked.size());
  for (auto& each : ranked) holders.push_back(std::move(std::get<std::string>(each)));
  return holders;
}

VolumeEvidence::Node VolumeHomes::stateOf(const std::string& node) const {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.id.text() != node) continue;
    return each.up && each.complete ? VolumeEvidence::Node::reporting
                                    : VolumeEvidence::Node::silent;
  }
  return VolumeEvidence::Node::removed;
}

std::string VolumeHomes::nameOf(const std::string& node) const {
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.id.text() == node) return each.name;
  }
  return {};
}

const VolumeHomes::Homes& VolumeHomes::stored() const {
  const cluster::ObjectVersion* object = parts_.objects.findObject(homesObject);
  const uint64_t edit = object ? object->edit : 0;
  if (std::exchange(decodedEdit_, edit) == edit) return decoded_;
  decoded_.clear();
  const rapidjson::Document json = base::parseJson(object ? object->value : "");
  if (!json.IsObject()) return decoded_;
  for (const auto& each : json.GetObject()) {
    decoded_[std::string(base::asText(each.name))] = {
        std::string(base::text(each.value, "node")),
        std::string(base::text(each.value, "nodeName")),
        Instant(static_cast<int64_t>(base::number(each.value, "since")))};
  }
  return decoded_;
}

base::Task<bool> VolumeHomes::store(std::vector<std::string> volumes, std::string node) {
  auto isThere = [this, &node](const std::string& volume) {
    auto found = stored().find(volume);
    return found != stored().end() && found->second.node == node;
  };
  std::erase_if(volumes, isThere);
  if (volumes.empty()) co_return true;
  for (const std::string& each : volumes) unwritten_[each] = {node, nameOf(node), instantNow()};
  writes_.wake();
  co_await writes_.settled();
  co_return std::all_of(volumes.begin(), volumes.end(), isThere);
}

// Also drops the entries of volumes that were removed.
base::Task<> VolumeHomes::write() {
  const Homes fresh = std::exchange(unwritten_, {});
  std::function<uint64_t()> index = [this] {
    const cluster::ObjectVersion* object = parts_.objects.findObject(homesObject);
    return object ? object->index : 0;
  };
  ObjectEdits::Change change = [this, &fresh] {
    Homes homes = fresh;
    homes.insert(stored().begin(), stored().end());
    base::JsonWriter json;
    json.object();
    for (const auto& [volume, home] : homes) {
      const bool isRemoved = instantNow() > home.since + recordedWithin &&
                             parts_.held.holders(docker::ObjectKind::volume, volume).empty() &&
                             stateOf(home.node) == VolumeEvidence::Node::reporting;
      if (isRemoved) continue;
      json.object(volume).member("node", home.node).member("nodeName", home.nodeName);
      json.member("since", home.since.count()).endObject();
    }
    return json.endObject().text();
  };
  co_await parts_.edits.edit(homesObject, std::move(index), std::move(change));
}

std::string whyPendingAt(const VolumeHomes::Home& home, const std::string& obstacle) {
  return "no suitable node (volume " + home.volume + " is on node " + home.nodeName + ", which " +
         obstacle + "); make that node available, or set the label io.drover.volumes=empty to " +
         "start with an empty volume";
}

}  // namespace services
