// The allow-list for mounts and volumes.

#include <algorithm>

#include "access/allowlist/exceptions.h"
#include "access/allowlist/fields.h"
#include "labels/text.h"

namespace allowlist {
namespace {

constexpr std::string_view safeMountModes =
    "ro rw nocopy private rprivate consistent cached delegated";
constexpr std::string_view safeTmpfsOptions =
    "size mode uid gid ro rw exec noexec nosuid nodev noatime";

// SOURCE:TARGET[:MODES], or only the target of an anonymous volume.
void checkBind(Check& check, const rapidjson::Value& given) {
  const std::string_view bind = base::asText(given);
  const size_t target = bind.find(':');
  if (target == bind.npos) return;
  const std::string_view source = bind.substr(0, target);
  const size_t modes = bind.find(':', target + 1);
  const bool isPath = source.starts_with('/');
  bool isReadOnly = false;
  for (const labels::Part& mode : labels::parts(modes == bind.npos ? "" : bind.substr(modes + 1))) {
    isReadOnly = isReadOnly || mode.text == "ro";
    // On a path, z and Z change the SELinux labels of the host's files.
    if (!isAmong(mode.text, safeMountModes) && (isPath || !isAmong(mode.text, "z Z")))
      check.refuse("use the mount option " + labels::shown(mode.text));
  }
  if (isPath) return checkHostPath(check, source, isReadOnly);
  checkVolumeName(check, source);
}

void checkMount(Check& check, const rapidjson::Value& mount) {
  const std::string_view type = base::text(mount, "Type"), source = base::text(mount, "Source");
  if (type == "bind") return checkHostPath(check, source, base::isTrue(mount, "ReadOnly"));
  if (type == "volume" && !source.empty()) return checkVolumeName(check, source);
  if (type != "volume" && type != "tmpfs")
    check.refuse("use mounts of type " + labels::shown(type));
}

void checkPropagation(Check& check, const rapidjson::Value& given) {
  if (!base::asText(given).empty() && !isAmong(base::asText(given), "private rprivate"))
    check.refuse("share mounts with the host");
}

void checkTmpfsOptions(Check& check, const rapidjson::Value& given) {
  for (const labels::Part& option : labels::parts(base::asText(given))) {
    const std::string_view name = option.text.substr(0, option.text.find('='));
    if (!isAmong(name, safeTmpfsOptions))
      check.refuse("use the tmpfs option " + labels::shown(name));
  }
}

void checkVolumesFrom(Check& check, const rapidjson::Value& given) {
  const std::string_view text = base::asText(given);
  check.refer(Reference::Kind::container, text.substr(0, text.find(':')));
}

// With type=none,o=bind,device=/, the local driver mounts any path of the host.
void checkDriverOptions(Check& check, const rapidjson::Value& options) {
  if (options.ObjectEmpty()) return;
  check.invalid("members of " + check.rules().environment +
                " may not set options of a volume driver; an admin can create the volume and allow "
                "it with \"docker drover env update " +
                check.rules().environment + " --allow volume=NAME\"");
}

void checkNewVolumeName(Check& check, const rapidjson::Value& name) {
  // Creating a volume that exists returns that volume.
  check.refer(Reference::Kind::volume, base::asText(name));
}

// The labels of a mount become those of the volume that it creates.
void checkVolumeOptions(Check& check, const rapidjson::Value& options) {
  if (check.isStored()) return;
  for (const std::string& group : groupsOf(base::textMap(options, "Labels")))
    check.refer(Reference::Kind::group, group);
}

Shape mountShape() {
  using namespace shape;
  const Shape driver =
      object({{"Name", text(checkVolumeDriver)}, {"Options", mapOf(text(), checkDriverOptions)}});
  return object({{"Type", text()},
                 {"Source", text()},
                 {"Target", text()},
                 {"ReadOnly", truth()},
                 {"Consistency", text()},
                 {"BindOptions", object({{"Propagation", text(checkPropagation)},
                                         {"NonRecursive", truth()},
                                         {"CreateMountpoint", truth()},
                                         {"ReadOnlyForceRecursive", truth()}})},
                 {"VolumeOptions", object({{"NoCopy", truth()},
                                           {"Labels", labelsShape()},
                                           {"Subpath", text()},
                                           {"DriverConfig", driver}},
                                          checkVolumeOptions)},
                 {"TmpfsOptions", object({{"SizeBytes", number()},
                                          {"Mode", number()},
                                          {"Options", listOf(texts(checkTmpfsOptions))}})}},
                checkMount);
}

}  // namespace

bool isObjectName(std::string_view name) {
  const auto isAlphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  return !name.empty() && isAlphanumeric(name[0]) && std::ranges::all_of(name, [&](char c) {
    return isAlphanumeric(c) || c == '_' || c == '.' || c == '-';
  });
}

void checkHostPath(Check& check, std::string_view path, bool isReadOnly) {
  const std::string given(path);
  if (check.isStored() && isReadOnly && isTaskFile(path)) return;
  // Otherwise the path /srv:ro would match the exception for /srv.
  if (path.contains(':')) return check.refuse("mount " + given);
  const bool isOnlyReadable = hasException(check.rules(), "bind=" + given + ":ro");
  check.need("bind=" + given + (isReadOnly ? ":ro" : ""),
             "mount " + given + (isOnlyReadable ? " for writing" : ""));
}

void checkVolumeName(Check& check, std::string_view name) {
  if (!isObjectName(name))
    return check.invalid(labels::shown(name) + " is not a valid volume name");
  if (!hasException(check.rules(), "volume=" + std::string(name)))
    check.refer(Reference::Kind::volume, name);
}

void checkVolumeDriver(Check& check, const rapidjson::Value& name) {
  const std::string driver(base::asText(name));
  // The engine adds the tag to the name of a plugin.
  const std::string plain = driver.substr(0, driver.size() - (driver.ends_with(":latest") ? 7 : 0));
  if (driver.empty() || driver == "local" || hasException(check.rules(), "volume-driver=" + plain))
    return;
  check.need("volume-driver=" + driver, "use the volume driver " + driver);
}

std::vector<Field> storageFields() {
  using namespace shape;
  return {
      {"Binds", texts(checkBind)},
      {"Mounts", listOf(mountShape())},
      {"Tmpfs", mapOf(text(checkTmpfsOptions))},
      {"VolumeDriver", text(checkVolumeDriver)},
      {"VolumesFrom", texts(checkVolumesFrom)},
  };
}

Shape volumeShape() {
  using namespace shape;
  return object({{"Name", text(checkNewVolumeName)},
                 {"Labels", labelsShape()},
                 {"Driver", text(checkVolumeDriver)},
                 {"DriverOpts", mapOf(text(), checkDriverOptions)}});
}

}  // namespace allowlist
