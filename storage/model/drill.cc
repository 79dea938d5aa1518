#include "storage/model/drill.h"

#include <algorithm>

#include "docker/mount_source.h"

namespace storage {
namespace {

void copyMembers(base::JsonWriter& json, const rapidjson::Value& from,
                 std::initializer_list<const char*> names) {
  for (const char* name : names) {
    if (const rapidjson::Value* value = base::member(from, name)) json.member(name, *value);
  }
}

// Whether clients look for a server's socket there. A dump would be loaded into the live database.
bool isDatabaseSocket(std::string_view path) {
  if (path.starts_with("/var/run")) path.remove_prefix(4);
  return path == "/tmp" || path == "/run" || path == "/run/postgresql" || path == "/run/mysqld" ||
         path == "/run/mariadb" || path == "/run/mongodb" || path.ends_with(".sock") ||
         path.contains("/.s.PGSQL.");
}

// Configuration and secrets are read-only files. A socket stays usable in a read-only mount.
bool isHarmlessBind(const rapidjson::Value& mount) {
  const std::string source = std::string(base::text(mount, "Source")) + "/";
  const bool mayHoldSockets =
      source == "//" || source == "/var/" || source.ends_with(".sock/") ||
      source.starts_with("/var/run/") ||
      (source.starts_with("/run/") && !source.starts_with("/run/drover/tasks/")) ||
      isDatabaseSocket(docker::cleanSource(base::text(mount, "Destination")));
  return base::text(mount, "Type") == "bind" && !base::isTrue(mount, "RW") && !mayHoldSockets;
}

std::string_view subpathAt(const rapidjson::Value& host, std::string_view target) {
  for (const rapidjson::Value& each : base::elements(host, "Mounts")) {
    if (base::text(each, "Target") == target)
      return base::text(base::child(each, "VolumeOptions"), "Subpath");
  }
  return {};
}

void writeMounts(base::JsonWriter& json, const rapidjson::Value& inspection,
                 const std::map<std::string, std::string>& scratch) {
  const rapidjson::Value& host = base::child(inspection, "HostConfig");
  json.list("Mounts");
  for (const rapidjson::Value& each : base::elements(inspection, "Mounts")) {
    const std::string_view target = base::text(each, "Destination");
    const bool isBind = base::text(each, "Type") == "bind";
    const auto volume = scratch.find(std::string(base::text(each, isBind ? "Source" : "Name")));
    if (volume != scratch.end()) {
      const std::string_view place = volume->second, name = place.substr(0, place.find('/'));
      const std::string_view subpath =
          isBind ? place.substr(std::min(name.size() + 1, place.size())) : subpathAt(host, target);
      json.object().member("Type", "volume").member("Source", name).member("Target", target);
      json.object("VolumeOptions")
          .member("NoCopy", true)
          .member("Subpath", subpath)
          .endObject()
          .endObject();
    } else if (isHarmlessBind(each)) {
      json.object().member("Type", "bind").member("Source", base::text(each, "Source"));
      json.member("Target", target).member("ReadOnly", true).endObject();
    }
  }
  for (const rapidjson::Value& each : base::elements(host, "Mounts")) {
    if (base::text(each, "Type") == "tmpfs") json.value(each);
  }
  json.endList();
}

}  // namespace

std::string drillContainerBody(const rapidjson::Value& inspection,
                               const std::map<std::string, std::string>& scratch) {
  base::JsonWriter json;
  json.object().member("Image", base::text(inspection, "Image"));
  copyMembers(json, base::child(inspection, "Config"),
              {"Hostname", "User", "Env", "Cmd", "Entrypoint", "WorkingDir", "Tty", "OpenStdin"});
  json.object("Healthcheck").members("Test", std::vector<std::string>{"NONE"}).endObject();
  json.object("HostConfig").member("NetworkMode", "none");
  copyMembers(
      json, base::child(inspection, "HostConfig"),
      {"Init", "Memory", "MemorySwap", "NanoCpus", "PidsLimit", "ShmSize", "Tmpfs", "Ulimits",
       "CapAdd", "CapDrop", "GroupAdd", "SecurityOpt", "ReadonlyRootfs", "Runtime", "UsernsMode"});
  json.object("LogConfig").member("Type", "none").endObject();
  writeMounts(json, inspection, scratch);
  return json.endObject().endObject().text();
}

std::vector<std::string> socketCheckOf(const rapidjson::Value& inspection) {
  std::vector<std::string> command{
      "/bin/sh", "-c",
      R"sh(for m; do for f in "$m" "$m"/* "$m"/.[!.]* "$m"/*/* "$m"/*/.[!.]*; do [ ! -S "$f" ] || exit 1; done; done)sh",
      "sh"};
  for (const rapidjson::Value& each : base::elements(inspection, "Mounts")) {
    if (isHarmlessBind(each)) command.emplace_back(base::text(each, "Destination"));
  }
  return command;
}

std::vector<std::string> healthCommandOf(const rapidjson::Value& inspection) {
  std::vector<std::string> test =
      base::texts(base::child(base::child(inspection, "Config"), "Healthcheck"), "Test");
  if (test.size() < 2) return {};
  if (test.front() == "CMD-SHELL") return {"/bin/sh", "-c", test[1]};
  if (test.front() != "CMD") return {};
  test.erase(test.begin());
  return test;
}

}  // namespace storage
