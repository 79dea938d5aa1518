// Maps the volumes, secrets and configs of a service. A relative bind mount has no meaning on other
// nodes, so its files become configs, and a directory that may be written becomes a volume.

#include <re2/re2.h>

#include <algorithm>

#include "apps/model/mapping_parts.h"
#include "base/digest.h"

namespace apps {
namespace {

constexpr const char* mountsPath = "TaskTemplate.ContainerSpec.Mounts";
constexpr int64_t readableMode = 0444, executableMode = 0555;

std::string objectNameFrom(std::string text, size_t length) {
  RE2::GlobalReplace(&text, RE2("[^A-Za-z0-9-]", RE2::Latin1), "-");
  return text.substr(0, length);
}

class MountMapper {
 public:
  MountMapper(Mapping& mapping, Section& service, const std::string& key, JsonEdit& spec)
      : mapping_(mapping), service_(service), key_(key), spec_(spec) {}

  void map() {
    for (const Json& each : base::elements(service_.take("volumes"))) {
      Section volume = service_.child(each, "volumes");
      mapVolume(volume);
      volume.finish();
    }
    for (const DataNames& names : dataKinds) {
      for (const Json& each : base::elements(service_.take(names.composeKey)))
        mapReference(names, each);
    }
    for (const auto& [key, reference] : references_) spec_.append(key.first, reference);
  }

 private:
  void mapVolume(Section& volume) {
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
    if (type == "bind" && !source.starts_with('/'))
      return mapRelativeBind(source, target, volume.take("read_only").IsTrue());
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
    volume.finish();
  }

  // Returns the name of the volume for a path. It depends only on the path as it was written.
  std::string volumeFor(const std::string& source) const {
    const std::string path = docker::resolvePath("", source).value_or(source);
    const std::string name =
        path.empty() ? "project" : objectNameFrom(path.substr(path.rfind('/') + 1), 40);
    return mapping_.stack + "_dir-" + name +
           (name == path ? "" : "-" + base::sha256(path).substr(0, 6));
  }

  void mapRelativeBind(const std::string& source, const std::string& target, bool isReadOnly) {
    const std::optional<std::string> path = mapping_.pathOf(source);
    size_t files = 0;
    for (const auto& [name, content] : mapping_.project.files) {
      if (!path || !docker::isWithin(name, *path) || name.ends_with(".gitkeep")) continue;
      const std::string below = name.substr(path->empty() ? 0 : path->size());
      mountFile(std::string(source).append("/") + below,
                "/" + *docker::resolvePath(target.substr(1), "./" + below), content);
      files++;
    }
    if (files > 0 && !isReadOnly)
      mapping_.warn(service_, "the files of " + source + " are read-only in a stack");
    if (path && mapping_.project.files.contains(*path)) return;
    JsonEdit mount;
    if (files > 0 && isReadOnly) {
      // Hides the image's own files, as the bind mount would.
      mount = JsonEdit(R"({"Type":"tmpfs","TmpfsOptions":{"SizeBytes":1048576,"Mode":493}})");
    } else {
      mount.setText("Type", "volume").setText("Source", volumeFor(source));
      mount.setLabels("VolumeOptions.Labels", mapping_.labelsOf(Json()));
      if (isReadOnly) mount.setFlag("ReadOnly", true);
      if (files > 0) mount.setFlag("VolumeOptions.NoCopy", true);
      mapping_.warn(service_,
                    (files > 0 ? "new files in " + source + " are kept in the volume "
                               : source + " has no files in the stack, so it is the volume ") +
                        volumeFor(source));
    }
    spec_.append(mountsPath, mount.setText("Target", target));
  }

  void mountFile(const std::string& source, const std::string& target, const std::string& content) {
    const std::string path = docker::resolvePath("", source).value_or(source);
    const std::string name = mapping_.stack.substr(0, 30) + "_" +
                             objectNameFrom(target.substr(target.rfind('/') + 1), 24) + "-" +
                             base::sha256(mapping_.stack + "/" + path).substr(0, 8);
    // Every client can read a config.
    const bool isSecret = RE2::PartialMatch(target, R"(\.env(\.[^/]*)?$)") ||
                          content.find("PRIVATE KEY-----") != content.npos;
    const DataNames& names = dataKinds[isSecret ? 0 : 1];
    JsonEdit data;
    data.setText("Name", name).setLabels("Labels", mapping_.labelsOf(Json()));
    if (content.empty())
      mapping_.warn(service_, target + " gets a newline, because a config cannot be empty");
    mapping_.result.specs.data(names.kind)[name] = {data.text(), content.empty() ? "\n" : content};
    addReference(names, name, target, "", "",
                 content.starts_with("#!") ? executableMode : readableMode);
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
  // By list and name, which is the order of `docker stack deploy`.
  std::multimap<std::pair<std::string, std::string>, JsonEdit> references_;
};

}  // namespace

void mapMounts(Mapping& mapping, Section& service, const std::string& key, JsonEdit& spec) {
  MountMapper(mapping, service, key, spec).map();
}

}  // namespace apps
