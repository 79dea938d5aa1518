#include "storage/inventory.h"

#include <cctype>
#include <map>

#include "clients/cli/installer.h"
#include "docker/mount_source.h"
#include "storage/jobs/directory_adoption.h"
#include "storage/model/dump.h"
#include "storage/views.h"

namespace storage {
namespace {

class Inventory {
 public:
  explicit Inventory(const Site& site) : site_(site), all_(shownVolumes(site, false)) {
    for (size_t i = 0; i < all_.size(); i++) rows_[{all_[i].name, ""}] = i;
    for (UnprotectedDirectory& each : unprotectedDirectories(site))
      refusals_[each.name] = std::move(each.reason);
  }

  void add(const cluster::Node& node, const User& user) {
    if (labels::dumpOf(user.labels).isOn()) {
      const std::string dump = dumpNameOf(user.labels, user.name);
      if (site_.volumes.named(dump)) addUser(all_[rows_.at({dump, ""})], user);
    }
    for (const std::string& name : user.written) {
      const Volume* managed = site_.volumes.named(name);
      const bool isManaged =
          managed && (managed->home == node.id.text() || managed->policy.isShared);
      addUser(isManaged ? all_[rows_.at({name, ""})] : volumeRow(node, name), user);
    }
    const std::vector<const Volume*> directories = site_.volumes.directoriesOn(node.id.text());
    for (const BindMount& bind : user.binds) {
      const auto hasIt = [&](const Volume* each) {
        return overlapOf(*each, bind.source) == Overlap::inside;
      };
      const std::string name = node.name + ":" + bind.source;
      if (std::ranges::any_of(directories, hasIt) ||
          !((bind.isWritable && mayHoldUserData(bind.source)) || refusals_.contains(name)))
        continue;
      api::VolumeStatus& row = unprotectedRow(node, name, "directory");
      if (refusals_.contains(name)) {
        row.lastError = refusals_[name];
        row.protect.clear();
      }
      addUser(row, user);
    }
  }

  std::vector<api::VolumeStatus> take() {
    std::ranges::stable_sort(all_, {}, [](const api::VolumeStatus& each) {
      return std::pair(each.id.empty(), each.name);
    });
    return std::move(all_);
  }

 private:
  static void addUser(api::VolumeStatus& row, const User& user) {
    if (!std::ranges::contains(row.containers, user.name)) row.containers.push_back(user.name);
  }

  api::VolumeStatus& unprotectedRow(const cluster::Node& node, const std::string& name,
                                    const char* kind) {
    const auto [position, isNew] = rows_.try_emplace({name, node.name}, all_.size());
    if (!isNew) return all_[position->second];
    api::VolumeStatus& row = all_.emplace_back();
    row.name = name;
    row.kind = kind;
    row.home = node.name;
    row.state = "unprotected";
    row.protect = protectCommand(name);
    return row;
  }

  api::VolumeStatus& volumeRow(const cluster::Node& node, const std::string& name) {
    api::VolumeStatus& row =
        unprotectedRow(node, name, docker::isAnonymousVolume(name) ? "anonymous" : "volume");
    if (site_.volumes.named(name) ||
        site_.context.objects.holders(docker::ObjectKind::volume, name).size() > 1) {
      row.protect.clear();
      row.lastError = "several nodes have a volume with this name; give each its own name";
    }
    return row;
  }

  const Site& site_;
  std::vector<api::VolumeStatus> all_;
  // By name and node. The node is empty for a volume with a policy.
  std::map<std::pair<std::string, std::string>, size_t> rows_;
  std::map<std::string, std::string> refusals_;
};

}  // namespace

std::string protectCommand(const std::string& name) {
  const bool isPlain = std::ranges::all_of(name, [](char each) {
    return std::isalnum(static_cast<unsigned char>(each)) ||
           std::string_view("/:._-").contains(each);
  });
  return "docker drover volume add " + (isPlain ? name : cli::shellQuoted(name));
}

std::vector<api::VolumeStatus> dataInventory(const Site& site) {
  Inventory inventory(site);
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    for (const auto& [id, entry] : site.context.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (!facts.running || (facts.volumes.empty() && facts.binds.empty() &&
                             !catalog::findLabel(facts.labels, labels::dumpLabel)))
        continue;
      if (const std::optional<User> user = recordedUser(site, *entry)) inventory.add(node, *user);
    }
  }
  return inventory.take();
}

}  // namespace storage
