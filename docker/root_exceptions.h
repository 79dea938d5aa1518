#pragma once

// The exceptions to the allow-list with which a member can become root on a host, and so an admin
// of the whole cluster. droverd does not recommend them, and the CLI asks before it grants one.
// Pure.

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <string>
#include <string_view>

namespace docker {

// Whether one of the paths is `path`, contains it, or is inside it.
inline bool overlapsAny(std::string_view path, std::initializer_list<std::string_view> paths) {
  const auto contains = [](std::string_view outer, std::string_view inner) {
    return outer == "/" || (inner.starts_with(outer) &&
                            (inner.size() == outer.size() || inner[outer.size()] == '/'));
  };
  return std::ranges::any_of(
      paths, [&](std::string_view each) { return contains(each, path) || contains(path, each); });
}

// A socket accepts requests through a read-only mount too, and a key needs only to be read.
inline bool isRootBind(std::string_view path) {
  const bool isReadOnly = path.ends_with(":ro");
  if (isReadOnly) path.remove_suffix(3);
  const bool isHome = path == "/home" ||
                      (path.starts_with("/home/") && (path.rfind('/') == 5 || path.contains("/.")));
  return path.ends_with(".sock") || isHome ||
         overlapsAny(path, {"/run", "/var/run", "/proc", "/dev", "/root", "/etc/drover", "/etc/ssh",
                            "/etc/shadow", "/etc/docker", "/var/lib/cloud", "/var/snap",
                            "/var/lib/docker", "/var/lib/drover", "/var/lib/containerd"}) ||
         (!isReadOnly && overlapsAny(path, {"/etc", "/usr", "/bin", "/sbin", "/lib", "/lib64",
                                            "/boot", "/sys", "/var/spool", "/var/lib/dpkg"}));
}

// `exception` is as in --allow. An admin's own volume, plugin or directory may lead to root too.
inline bool leadsToRoot(std::string_view exception) {
  const auto startsWithAny = [exception](std::initializer_list<std::string_view> prefixes) {
    return std::ranges::any_of(prefixes, [&](auto each) { return exception.starts_with(each); });
  };
  if (exception.starts_with("bind=")) return isRootBind(exception.substr(5));
  if (exception.starts_with("device="))
    return !startsWithAny({"device=/dev/dri", "device=/dev/nvidia", "device=/dev/snd",
                           "device=/dev/video", "device=/dev/ttyUSB", "device=/dev/ttyACM",
                           "device=/dev/net/tun", "device=/dev/fuse", "device=/dev/null"});
  if (!exception.starts_with("cap=")) return exception == "build" || exception == "network=host";
  std::string name(exception.substr(4));
  for (char& each : name) each = static_cast<char>(std::toupper(static_cast<unsigned char>(each)));
  if (name.starts_with("CAP_")) name.erase(0, 4);
  return name == "ALL" || name == "SYS_ADMIN" || name == "SYS_MODULE" || name == "SYS_RAWIO" ||
         name == "SYS_BOOT" || name == "DAC_READ_SEARCH" || name == "BPF" ||
         name.starts_with("MAC_");
}

}  // namespace docker
