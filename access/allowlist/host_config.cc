// The allow-list for HostConfig, apart from storage and ports.

#include <algorithm>

#include "access/allowlist/exceptions.h"
#include "access/allowlist/fields.h"
#include "labels/text.h"

namespace allowlist {
namespace {

using base::asText;
using rapidjson::Value;

constexpr std::string_view defaultCapabilities =
    "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP "
    "SETGID SETPCAP SETUID SYS_CHROOT";
// The baseline of the Kubernetes Pod Security Standards, and somaxconn. All are namespaced.
constexpr std::string_view safeSysctls =
    "kernel.shm_rmid_forced net.core.somaxconn net.ipv4.ip_local_port_range "
    "net.ipv4.ip_local_reserved_ports net.ipv4.ip_unprivileged_port_start "
    "net.ipv4.ping_group_range net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_intvl "
    "net.ipv4.tcp_keepalive_probes net.ipv4.tcp_keepalive_time net.ipv4.tcp_syncookies";
constexpr std::string_view safeLogOptions =
    "max-size max-file compress mode max-buffer-size tag labels env";
constexpr std::string_view containerMode = "container:";

void checkCapability(Check& check, const Value& given) {
  const std::string name = capabilityName(asText(given));
  if (!isAmong(name, defaultCapabilities)) check.need("cap=" + name, "add the capability " + name);
}

void checkSecurityOption(Check& check, const Value& given) {
  const std::string_view option = asText(given);
  if (isAmong(option, "no-new-privileges no-new-privileges=true no-new-privileges:true")) return;
  check.refuse("set a security option other than no-new-privileges");
}

// With SELinux, the engine copies the label of a container whose namespace is shared.
void checkSecurityOptions(Check& check, const Value& host) {
  const bool hasCopies =
      check.isStored() && (base::text(host, "IpcMode").starts_with(containerMode) ||
                           base::text(host, "PidMode").starts_with(containerMode));
  const Check::Within field(check, "SecurityOpt");
  size_t index = 0;
  for (const Value& each : base::elements(host, "SecurityOpt")) {
    const Check::Within element(check, index++);
    if (!each.IsString()) continue;
    const std::string_view kind = asText(each).substr(0, asText(each).find(':'));
    if (!hasCopies || !isAmong(kind, "label=user label=role label=type label=level"))
      checkSecurityOption(check, each);
  }
}

void checkSysctls(Check& check, const Value& sysctls) {
  for (const auto& each : sysctls.GetObject()) {
    const Check::Within within(check, asText(each.name));
    if (!isAmong(asText(each.name), safeSysctls)) check.refuse("set this kernel parameter");
  }
}

void checkUlimit(Check& check, const Value& limit) {
  // The engine adds its default-ulimits.
  const std::string_view name = base::text(limit, "Name");
  if (!check.isStored() && !isAmong(name, "nofile nproc core stack memlock"))
    check.refuse("set the ulimit " + labels::shown(name));
}

void checkOomScore(Check& check, const Value& score) {
  if (score.GetInt64() < 0) check.refuse("set a negative OOM score");
}

void checkRuntime(Check& check, const Value& given) {
  const std::string name(asText(given));
  if (name.empty() || (check.engine() && name == check.engine()->runtime)) return;
  check.need("runtime=" + name, "choose the runtime " + name);
}

void checkIsolation(Check& check, const Value& given) {
  if (!asText(given).empty() && asText(given) != "default") check.refuse("choose the isolation");
}

// Any list replaces the engine's, so an empty one removes all restrictions.
void checkPathList(Check& check, const Value& given, std::string_view required) {
  bool isDefault = check.engine() != nullptr;
  for (const labels::Part& path : labels::parts(required, ' ')) {
    isDefault = isDefault && std::ranges::any_of(base::elements(given), [&](const Value& each) {
                  return each.IsString() && asText(each) == path.text;
                });
  }
  if (!isDefault) check.refuse("change which system paths are masked or read-only");
}

void checkMaskedPaths(Check& check, const Value& given) {
  checkPathList(check, given, "/proc/kcore /proc/keys /proc/timer_list /sys/firmware");
}

void checkReadonlyPaths(Check& check, const Value& given) {
  checkPathList(check, given, "/proc/bus /proc/fs /proc/irq /proc/sys /proc/sysrq-trigger");
}

// Returns whether the mode is container:NAME.
bool sharesNamespace(Check& check, std::string_view mode) {
  if (!mode.starts_with(containerMode)) return false;
  check.refer(Reference::Kind::container, mode.substr(containerMode.size()));
  return true;
}

void checkNetworkMode(Check& check, const Value& mode) {
  if (!sharesNamespace(check, asText(mode))) checkNetworkName(check, asText(mode));
}

void checkIpcMode(Check& check, const Value& given) {
  const std::string_view mode = asText(given);
  if (!mode.empty() && !isAmong(mode, "private shareable none") && !sharesNamespace(check, mode))
    check.refuse("use the IPC namespace " + labels::shown(mode));
}

void checkPidMode(Check& check, const Value& given) {
  const std::string_view mode = asText(given);
  if (!mode.empty() && !sharesNamespace(check, mode))
    check.refuse("use the PID namespace " + labels::shown(mode));
}

void checkCgroupnsMode(Check& check, const Value& given) {
  // With cgroup v1, the engine's default is host.
  const std::string_view mode = asText(given);
  if (!mode.empty() && mode != "private" && !check.engine())
    check.refuse("use the cgroup namespace " + labels::shown(mode));
}

void checkLogConfig(Check& check, const Value& log) {
  const std::string driver(base::text(log, "Type"));
  const bool isDefault = driver.empty() || (check.engine() && driver == check.engine()->logDriver);
  if (!isDefault && !isAmong(driver, "json-file local none")) {
    const Check::Within within(check, "Type");
    return check.need("log-driver=" + driver, "use the log driver " + driver);
  }
  // The engine adds its log-opts.
  if (check.engine() || hasException(check.rules(), "log-driver=" + driver)) return;
  const Check::Within field(check, "Config");
  for (const auto& [name, value] : base::textMap(log, "Config")) {
    const Check::Within within(check, name);
    if (!isAmong(name, safeLogOptions)) check.refuse("set this log option");
  }
}

void checkDevice(Check& check, const Value& device) {
  const std::string path(base::text(device, "PathOnHost"));
  check.need("device=" + path, "use the device " + path);
}

void checkDeviceRequest(Check& check, const Value& request) {
  const std::string_view driver = base::text(request, "Driver");
  const auto isGpu = [](const std::string& id) { return id.contains("/gpu="); };
  const bool isForGpus = driver == "cdi"
                             ? std::ranges::all_of(base::texts(request, "DeviceIDs"), isGpu)
                             : driver.empty() || isAmong(driver, "nvidia amd");
  if (!isForGpus) return check.refuse("request devices other than GPUs");
  check.need("gpus", "use GPUs");
}

std::vector<Field> unrestrictedFields() {
  using namespace shape;
  return {
      {"AutoRemove", truth()},      {"Init", truth()},
      {"ReadonlyRootfs", truth()},  {"CapDrop", command()},
      {"GroupAdd", texts()},        {"Dns", texts()},
      {"DnsOptions", texts()},      {"DnsSearch", texts()},
      {"ExtraHosts", texts()},      {"ConsoleSize", listOf(number())},
      {"ContainerIDFile", text()},  {"ShmSize", number()},
      {"PublishAllPorts", truth()},
  };
}

std::vector<Field> restrictedFields() {
  using namespace shape;
  return {
      {"CapAdd", texts(checkCapability)},
      {"SecurityOpt", texts()},
      {"Sysctls", mapOf(text(), checkSysctls)},
      {"Ulimits",
       listOf(object({{"Name", text()}, {"Soft", number()}, {"Hard", number()}}, checkUlimit))},
      {"OomScoreAdj", number(checkOomScore)},
      {"Runtime", text(checkRuntime)},
      {"Isolation", text(checkIsolation)},
      {"MaskedPaths", dropped(checkMaskedPaths)},
      {"ReadonlyPaths", dropped(checkReadonlyPaths)},
      {"NetworkMode", text(checkNetworkMode)},
      {"IpcMode", text(checkIpcMode)},
      {"PidMode", text(checkPidMode)},
      {"CgroupnsMode", text(checkCgroupnsMode)},
      {"Links", texts(checkLink)},
      {"PortBindings", portBindingsShape()},
      {"LogConfig", object({{"Type", text()}, {"Config", mapOf(text())}}, checkLogConfig)},
      {"Devices",
       listOf(object(
           {{"PathOnHost", text()}, {"PathInContainer", text()}, {"CgroupPermissions", text()}},
           checkDevice))},
      {"DeviceRequests", listOf(object({{"Driver", text()},
                                        {"Count", number()},
                                        {"DeviceIDs", texts()},
                                        {"Capabilities", listOf(texts())}},
                                       checkDeviceRequest))},
  };
}

}  // namespace

std::string capabilityName(std::string_view given) {
  std::string name(given);
  for (char& each : name) {
    if (each >= 'a' && each <= 'z') each = static_cast<char>(each - 'a' + 'A');
  }
  return name.starts_with("CAP_") ? name.substr(4) : name;
}

std::vector<Field> updatableFields() {
  using namespace shape;
  return {
      {"Memory", number()},
      {"MemoryReservation", number()},
      {"MemorySwap", number()},
      {"MemorySwappiness", number()},
      {"NanoCpus", number()},
      {"CpuShares", number()},
      {"CpuPeriod", number()},
      {"CpuQuota", number()},
      {"CpusetCpus", text()},
      {"CpusetMems", text()},
      {"BlkioWeight", number()},
      {"PidsLimit", number()},
      {"RestartPolicy", object({{"Name", text()}, {"MaximumRetryCount", number()}})},
  };
}

const Shape& hostConfigShape() {
  static const Shape whole = shape::object(joined(joined(unrestrictedFields(), updatableFields()),
                                                  joined(restrictedFields(), storageFields())),
                                           checkSecurityOptions);
  return whole;
}

}  // namespace allowlist
