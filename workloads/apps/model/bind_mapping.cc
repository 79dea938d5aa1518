// Maps a relative bind mount, whose path has no meaning on a node, to the form that layOut() has
// chosen: a config or secret for a small file, a mount of a tree, or a volume.

#include <re2/re2.h>

#include <algorithm>

#include "base/digest.h"
#include "workloads/apps/model/mapping_parts.h"
#include "workloads/services/spec/image_user.h"
#include "workloads/services/spec/task_files.h"

namespace apps {
namespace {

// The limit of a secret, which is lower than that of a config.
constexpr size_t maxFileAsConfig = size_t{500} * 1024 - 1;

std::string plainTarget(std::string_view target) {
  return docker::resolvePath("", "./" + std::string(target)).value_or("");
}

class BindMapper {
 public:
  BindMapper(Mapping& mapping, const Section& service, const std::string& key, const Json& volume,
             MappedBinds& binds)
      : mapping_(mapping),
        service_(service),
        declared_(mapping.declared("services", key)),
        source_(base::text(volume, "source")),
        target_(base::text(volume, "target")),
        isReadOnly_(base::isTrue(volume, "read_only")),
        position_(mapping.paths.positionOf(source_)),
        path_(mapping.paths.byPosition.at(position_)),
        sent_(filesAt(mapping.project.files, mapping.pathOf(path_.name))),
        binds_(binds) {}

  void map() {
    if (path_.form != MountedPath::Form::content) {
      mountData(path_, target_, isReadOnly_);
    } else if (path_.isFile()) {
      mapFile();
    } else {
      mountContent();
    }
    for (const auto& [target, inner] : innerVolumes()) mountData(*inner, "/" + target, isReadOnly_);
  }

 private:
  // Returns the targets of the service's other mounts, and whether each is a file.
  std::map<std::string, bool> otherTargets() const {
    std::map<std::string, bool> targets;
    for (const Json& each : base::elements(declared_, "volumes")) {
      const MountedPaths& paths = mapping_.paths;
      targets[plainTarget(base::text(each, "target"))] =
          isRelativeBind(each) &&
          paths.byPosition.at(paths.positionOf(plainText(at(each, "source")))).isFile();
    }
    for (const DataNames& names : dataKinds) {
      for (const Json& each : base::elements(declared_, names.composeKey)) {
        std::string target(base::text(each, "target"));
        if (target.empty()) target = base::text(each, "source");
        targets[plainTarget(target.starts_with('/') ? target : names.directory + target)] = true;
      }
    }
    for (const std::string& each : base::texts(declared_, "tmpfs"))
      targets[plainTarget(each.substr(0, each.find(':')))] = false;
    targets.erase(plainTarget(target_));
    return targets;
  }

  // Returns the paths in this directory that have a volume of their own, by the target at which
  // the service has to see them. A target that the service mounts something over is left out.
  std::map<std::string, const MountedPath*> innerVolumes() const {
    std::map<std::string, const MountedPath*> found;
    if (path_.isFile()) return found;
    const std::map<std::string, bool> others = otherTargets();
    for (const auto& [position, inner] : mapping_.paths.byPosition) {
      const std::string below = docker::pathBelow(position, position_).value_or("");
      bool isShown = inner.form == MountedPath::Form::volume && !below.empty();
      for (std::string rest = below; isShown && !rest.empty(); rest = docker::parentPath(rest)) {
        const auto entry = path_.files.find(rest);
        isShown =
            !others.contains(docker::childPath(plainTarget(target_), rest)) &&
            (entry == path_.files.end() || entry->second.kind != docker::TreeEntry::Kind::link);
      }
      if (isShown) found[docker::childPath(plainTarget(target_), below)] = &inner;
    }
    return found;
  }

  std::string addTree(const docker::FileTree& tree) {
    std::string text = docker::encodeTree(tree, mapping_.paths.salt);
    std::string name = docker::treeNameOf(text);
    mapping_.result.trees[name] = std::move(text);
    return name;
  }

  JsonEdit volumeMount(const std::string& volume, const std::string& target,
                       bool isReadOnly) const {
    JsonEdit mount;
    mount.setText("Type", "volume").setText("Source", volume);
    mount.setLabels("VolumeOptions.Labels", mapping_.labelsOf(Json()));
    if (isReadOnly) mount.setFlag("ReadOnly", true);
    mount.setText("Target", target);
    return mount;
  }

  void mountData(const MountedPath& path, const std::string& target, bool isReadOnly) {
    JsonEdit& mount = binds_.mounts.emplace_back(volumeMount(path.volume, target, isReadOnly));
    // A bind mount hides the image's own files.
    mount.setFlag("VolumeOptions.NoCopy", true);
    if (!path.subpath.empty()) mount.setText("VolumeOptions.Subpath", path.subpath);
    for (const auto& [position, owner] : mapping_.paths.byPosition) {
      if (owner.form != MountedPath::Form::volume || owner.volume != path.volume) continue;
      binds_.volumeTrees[path.volume] = addTree(volumeTreeOf(mapping_.paths, position));
      mapping_.result.warnings.push_back(
          owner.name + (owner.files.empty() ? " has no local files, and" : "") +
          " is data: it is kept in the volume " + owner.volume + ", and its tasks stay with it");
    }
  }

  // The local owner matters only for what not everybody may read, and differs between workstations.
  docker::TreeEntry withOwner(docker::TreeEntry entry) const {
    const std::optional<services::UserIds> user =
        services::resolveUser(base::text(declared_, "user"), "");
    if (((entry.mode >> 6U) & ~entry.mode & 05U) == 0) {
      entry.owner = entry.group = 0;
    } else if (user && user->user != 0) {
      entry.owner = user->user;
      if (user->group != 0) entry.group = user->group;
    }
    return entry;
  }

  // The engine cannot create the mount points of other mounts in a read-only directory.
  void mountContent() {
    docker::FileTree tree = path_.files;
    for (auto& each : tree) each.second = withOwner(std::move(each.second));
    std::map<std::string, bool> points = otherTargets();
    for (const auto& [target, inner] : innerVolumes()) {
      points[target] = inner->isFile();
      docker::removeEntries(tree, docker::pathBelow(target, plainTarget(target_)).value_or(target));
    }
    for (const auto& [target, isFile] : points) {
      const std::string below = docker::pathBelow(target, plainTarget(target_)).value_or("");
      if (below.empty() || tree.contains(below)) continue;
      const docker::TreeEntry emptyFile{.kind = docker::TreeEntry::Kind::file, .mode = 0644};
      docker::addEntry(tree, below, isFile ? emptyFile : docker::TreeEntry());
    }
    JsonEdit& mount = binds_.mounts.emplace_back();
    mount.setText("Type", services::contentMountType);
    mount.setText("Source", path_.name + "@" + addTree(tree));
    mount.setText("Target", target_).setFlag("ReadOnly", true);
  }

  void mapFile() {
    if (!isReadOnly_)
      mapping_.warn(service_, path_.name + " is read-only in a stack; to let the service write " +
                                  "it, set the label " + dataFilesLabel + "=" + target_);
    if (const MountedPath* outer = dataDirectoryAbove(mapping_.paths, position_))
      mapping_.warn(service_, path_.name + " is the local file, and not the one in volume " +
                                  outer->volume + ", which would need Docker Engine 26 or later");
    const docker::TreeEntry& file = path_.files.at("");
    const auto content = sent_.find("");
    if (content == sent_.end() || file.size == 0 || file.size > maxFileAsConfig ||
        !docker::fileEntry(content->second, 0, [](auto&&...) {}).hasSameContent(file))
      return mountContent();
    mountConfig(content->second, file);
  }

  void mountConfig(const std::string& content, const docker::TreeEntry& entry) {
    const std::string source = source_ + "/";
    const std::string path = docker::resolvePath("", source).value_or(source);
    const std::string target = "/" + plainTarget(target_);
    const std::string name = mapping_.stack.substr(0, 30) + "_" +
                             objectNameFrom(target.substr(target.rfind('/') + 1), 24) + "-" +
                             base::sha256(mapping_.stack + "/" + path).substr(0, 8);
    // Every client can read a config.
    static const RE2 environment(R"(\.env(\.[^/]*)?/?$)");
    const bool isSecret = RE2::PartialMatch(target, environment) ||
                          RE2::PartialMatch(path, environment) ||
                          content.contains("PRIVATE KEY-----");
    const DataNames& names = dataKinds[isSecret ? 0 : 1];
    JsonEdit data;
    data.setText("Name", name).setLabels("Labels", mapping_.labelsOf(Json()));
    mapping_.result.specs.data(names.kind)[name] = {data.text(), content};
    binds_.files.push_back({&names, name, target, withOwner(entry)});
  }

  Mapping& mapping_;
  const Section& service_;
  const Json& declared_;
  const std::string source_, target_;
  const bool isReadOnly_;
  const std::string position_;
  const MountedPath& path_;
  const docker::Files sent_;  // those of the project's files that are at or below the path
  MappedBinds& binds_;
};

}  // namespace

void mapRelativeBind(Mapping& mapping, const Section& service, const std::string& key,
                     const Json& volume, MappedBinds& binds) {
  BindMapper(mapping, service, key, volume, binds).map();
}

}  // namespace apps
