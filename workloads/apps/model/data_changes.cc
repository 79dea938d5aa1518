#include "workloads/apps/model/data_changes.h"

#include <algorithm>

#include "docker/compose_project.h"
#include "docker/file_tree.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/services/spec/task_volumes.h"

namespace apps {
namespace {

// The volume is empty for any mount but that of a relative bind mount's volume.
struct MountedAt {
  std::string volume, path;
  bool isReadOnly = false;
};
using MountsByTarget = std::map<std::string, MountedAt>;  // without the leading slash

MountsByTarget mountsOfService(const std::string& stack, const StackSpecs& specs,
                               const std::string& name) {
  MountsByTarget mounts;
  if (!specs.services.contains(name)) return mounts;
  const JsonEdit spec(specs.services.at(name));
  const Json& container = spec["TaskTemplate.ContainerSpec"];
  auto add = [&mounts](const std::string& target, MountedAt mount) {
    mounts[docker::resolvePath("", "./" + target).value_or(target)] = std::move(mount);
  };
  for (const Json& each : base::elements(container, "Mounts")) {
    const std::string source(base::text(each, "Source"));
    const bool isData = base::text(each, "Type") == "volume" && source.starts_with(stack + "_dir-");
    add(plainText(at(each, "Target")),
        {isData ? source : "", plainText(at(each, "VolumeOptions.Subpath")),
         base::isTrue(each, "ReadOnly")});
  }
  for (const services::TaskFile& each : services::filesOf(container)) add(each.target, {});
  return mounts;
}

// Returns whether the path of the volume is below one of the mounts, and no other mount is over it.
bool showsPath(const MountsByTarget& mounts, const MountedAt& wanted) {
  return std::ranges::any_of(mounts, [&](const auto& each) {
    const std::optional<std::string> below = docker::pathBelow(wanted.path, each.second.path);
    if (each.second.volume != wanted.volume || !below) return false;
    for (std::string rest = *below; !rest.empty(); rest = docker::parentPath(rest)) {
      if (mounts.contains(docker::childPath(each.first, rest))) return false;
    }
    return true;
  });
}

}  // namespace

std::vector<LostPath> lostPaths(const std::string& stack, const StackSpecs& live,
                                const StackSpecs& wanted) {
  std::map<std::string, MountsByTarget> after;
  for (const auto& each : wanted.services)
    after[each.first] = mountsOfService(stack, wanted, each.first);
  std::vector<LostPath> lost;
  for (const auto& each : live.services) {
    const std::string& name = each.first;
    const MountsByTarget before = mountsOfService(stack, live, name);
    const MountsByTarget& now = after[name];
    for (const auto& mount : before) {
      const MountedAt& data = mount.second;
      if (data.volume.empty()) continue;
      // What a service only reads is written by those that mount its parts.
      const bool isInUse = std::ranges::any_of(after, [&data](const auto& other) {
        return showsPath(other.second, data) ||
               (data.isReadOnly && std::ranges::any_of(other.second, [&data](const auto& part) {
                  return part.second.volume == data.volume;
                }));
      });
      if (!showsPath(now, data)) {
        if (now.contains(mount.first) || !isInUse)
          lost.push_back({data.volume, data.path, name, "/" + mount.first});
      }
    }
    for (const auto& [target, data] : now) {
      for (const auto& other : now) {
        const std::string below = docker::pathBelow(other.first, target).value_or("");
        const MountedAt covered{data.volume, docker::childPath(data.path, below)};
        if (!data.volume.empty() && !below.empty() && showsPath(before, covered) &&
            !showsPath(now, covered))
          lost.push_back({covered.volume, covered.path, name, "/" + other.first, true});
      }
    }
  }
  return lost;
}

std::vector<ReplacedSource> replacedSources(const std::string& stack, const StackSpecs& live,
                                            const StackSpecs& wanted) {
  std::vector<ReplacedSource> replaced;
  for (const auto& [name, text] : live.services) {
    const MountsByTarget after = mountsOfService(stack, wanted, name);
    const JsonEdit spec(text);
    for (const Json& each : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
      const std::string source(base::text(each, "Source")), target(base::text(each, "Target"));
      const auto now = after.find(docker::resolvePath("", "./" + target).value_or(target));
      if (!source.empty() && !source.starts_with(stack + "_dir-") && services::mayHoldData(each) &&
          now != after.end() && !now->second.volume.empty())
        replaced.push_back({name, target, source, now->second.volume});
    }
  }
  return replaced;
}

size_t countWriters(const StackSpecs& specs, const services::DataVolume& volume) {
  const auto overlaps = [&volume](const std::string& path) {
    return std::ranges::any_of(volume.writable, [&path](const std::string& each) {
      return docker::pathBelow(path, each) || docker::pathBelow(each, path);
    });
  };
  std::set<std::string> users;
  for (const auto& each : specs.services) {
    const JsonEdit spec(each.second);
    const Json& container = spec["TaskTemplate.ContainerSpec"];
    const std::string user(base::text(container, "User"));
    for (const services::DataVolume& other : services::treesOf(container).data) {
      if (other.name == volume.name && std::ranges::any_of(other.writable, overlaps))
        users.insert(user.empty() ? "image " + plainText(at(container, "Image")) : user);
    }
  }
  return users.size();
}

std::map<std::string, std::set<std::string>> volumeTreesIn(const StackSpecs& specs) {
  std::map<std::string, std::set<std::string>> trees;
  for (const auto& each : specs.services) {
    const JsonEdit spec(each.second);
    for (const services::DataVolume& volume :
         services::treesOf(spec["TaskTemplate.ContainerSpec"]).data)
      trees[volume.name].insert(volume.tree);
  }
  return trees;
}

std::set<std::string> treesInTemplate(std::string_view taskTemplate) {
  const services::MountedTrees trees = services::treesOf(JsonEdit(taskTemplate)["ContainerSpec"]);
  std::set<std::string> names(trees.content.begin(), trees.content.end());
  for (const services::DataVolume& each : trees.data) names.insert(each.tree);
  std::erase_if(names, [](const std::string& each) { return !docker::isTreeName(each); });
  return names;
}

std::set<std::string> treesIn(const StackSpecs& specs) {
  std::set<std::string> names;
  for (const auto& each : specs.services)
    names.merge(treesInTemplate(jsonText(JsonEdit(each.second)["TaskTemplate"])));
  return names;
}

}  // namespace apps
