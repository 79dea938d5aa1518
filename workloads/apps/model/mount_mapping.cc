// Maps the volumes, secrets and configs of a service.

#include <re2/re2.h>

#include <algorithm>

#include "workloads/apps/model/mapping_parts.h"
#include "workloads/services/spec/mount_options.h"

namespace apps {
namespace {

constexpr const char* mountsPath = "TaskTemplate.ContainerSpec.Mounts";
constexpr int64_t readableMode = 0444;

class MountMapper {
 public:
  MountMapper(Mapping& mapping, Section& service, const std::string& key, JsonEdit& spec)
      : mapping_(mapping), service_(service), key_(key), spec_(spec) {}

  std::string map() {
    for (const Json& each : base::elements(service_.take("volumes"))) {
      Section volume = service_.child(each, "volumes");
      mapVolume(volume, each);
      volume.finish();
    }
    for (const MappedBinds::File& each : binds_.files)
      addReference(*each.names, each.name, each.target, std::to_string(each.entry.owner),
                   std::to_string(each.entry.group), each.entry.mode);
    for (const DataNames& names : dataKinds) {
      for (const Json& each : base::elements(service_.take(names.composeKey)))
        mapReference(names, each);
    }
    for (const auto& [key, reference] : references_) spec_.append(key.first, reference);
    std::string trees;
    for (const auto& [volume, tree] : binds_.volumeTrees)
      trees.append(trees.empty() ? "" : ",").append(volume).append("=").append(tree);
    return trees;
  }

 private:
  void mapVolume(Section& volume, const Json& json) {
    JsonEdit mount;
    volume.copy(mountKeys(), mount);
    volume.take("bind.create_host_path");
    const std::string type = volume.text("type"), source = volume.text("source");
    const std::string target = volume.text("target");
    if (!target.starts_with('/'))
      volume.refuse("the target \"" + target +
                    "\" must be an absolute path; a volume's name needs at least two letters");
    if (!volume.take("bind.selinux").IsNull())
      mapping_.warn(volume, "the SELinux option of " + target + " has no effect in a stack");
    if (isRelativeBind(json)) {
      mapRelativeBind(mapping_, service_, key_, json, binds_);
      for (const JsonEdit& each : std::exchange(binds_.mounts, {})) spec_.append(mountsPath, each);
      return;
    }
    if (type == "volume" && !source.empty()) nameVolume(source, mount);
    spec_.append(mountsPath, mount);
  }

  void nameVolume(const std::string& key, JsonEdit& mount) const {
    Section volume(mapping_.declared("volumes", key), "volume " + key);
    mount.setText("Source", mapping_.nameOf("volumes", key));
    if (mount["VolumeOptions"].IsNull()) mount.set("VolumeOptions", JsonEdit());
    if (volume.take("external").IsTrue()) return;
    volume.take("name");
    mount.setLabels("VolumeOptions.Labels", mapping_.labelsOf(volume.take("labels")));
    volume.copy(volumeKeys(), mount);
    if (const std::string_view path = services::hostPathOf(mount.json());
        !path.empty() && !path.starts_with('/') && !path.starts_with("{{"))
      volume.refuse(
          "its device must be an absolute path on the nodes; to send local files, mount the "
          "relative path itself");
    volume.finish();
  }

  bool isTargetWritten(const DataNames& names, const std::string& target) const {
    return std::ranges::any_of(mapping_.written, [&](const base::YamlNode& file) {
      return std::ranges::any_of(
          file["services"][key_][names.composeKey].items,
          [&](const base::YamlNode& each) { return each["target"].text == target; });
    });
  }

  void mapReference(const DataNames& names, const Json& json) {
    Section reference = service_.child(json, names.composeKey);
    const std::string source = reference.text("source");
    std::string target = reference.text("target");
    if (target.empty() || (target == names.directory + source && !isTargetWritten(names, target)))
      target = source;
    // Compose 2 writes a number, and later versions write octal digits.
    int64_t mode = readableMode;
    if (const Json& given = reference.take("mode"); given.IsString()) {
      if (!RE2::FullMatch(plainText(given), "([0-7]{1,5})", RE2::Octal(&mode)))
        reference.refuse("mode must be octal, such as 0440");
    } else if (!given.IsNull()) {
      mode = reference.number("mode");
    }
    addReference(names, mapping_.nameOf(names.composeKey, source), target, reference.text("uid"),
                 reference.text("gid"), mode);
    reference.finish();
  }

  void addReference(const DataNames& names, const std::string& name, const std::string& target,
                    const std::string& user, const std::string& group, int64_t mode) {
    JsonEdit reference;
    reference.setText("File.Name", target).setText("File.UID", user.empty() ? "0" : user);
    reference.setText("File.GID", group.empty() ? "0" : group).setNumber("File.Mode", mode);
    reference.setText(names.name, name);
    references_.emplace(std::pair(names.list, name), std::move(reference));
  }

  Mapping& mapping_;
  Section& service_;
  const std::string& key_;
  JsonEdit& spec_;
  MappedBinds binds_;
  // By list and name, which is the order of `docker stack deploy`.
  std::multimap<std::pair<std::string, std::string>, JsonEdit> references_;
};

}  // namespace

std::string mapMounts(Mapping& mapping, Section& service, const std::string& key, JsonEdit& spec) {
  return MountMapper(mapping, service, key, spec).map();
}

}  // namespace apps
