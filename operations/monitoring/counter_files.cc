#include "operations/monitoring/counter_files.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>

#include "base/fd.h"
#include "operations/monitoring/counter_text.h"

namespace monitoring {
namespace {

std::string readKernelFile(const std::string& path) {
  constexpr size_t maxBytes = size_t{4} << 20;
  const base::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  char buffer[8192];
  while (file && text.size() < maxBytes) {
    const ssize_t size = ::read(file.get(), buffer, sizeof buffer);
    if (size <= 0) break;
    text.append(buffer, static_cast<size_t>(size));
  }
  return text;
}

// Bridges, tunnels, partitions and RAID sets have no device, and would count the same bytes again.
bool hasDevice(const std::string& directory, std::string_view name) {
  return ::access((directory + std::string(name) + "/device").c_str(), F_OK) == 0;
}

void keepFuller(double& used, double& total, double otherUsed, double otherTotal) {
  if (total > 0 && otherUsed * total <= used * otherTotal) return;
  used = otherUsed;
  total = otherTotal;
}

// As in df(1), blocks that are reserved for root count as neither used nor available.
void readSpace(const std::string& directory, NodeUsage& node) {
  struct statvfs space {};
  if (::statvfs(directory.c_str(), &space) != 0) return;
  const auto used = static_cast<double>((space.f_blocks - space.f_bfree) * space.f_frsize);
  const auto available = static_cast<double>(space.f_bavail * space.f_frsize);
  keepFuller(node.disk, node.diskTotal, used, used + available);
  keepFuller(node.inodes, node.inodesTotal, static_cast<double>(space.f_files - space.f_ffree),
             static_cast<double>(space.f_files));
}

}  // namespace

NodeCounters readNodeCounters(const std::string& root,
                              const std::vector<std::string>& directories) {
  auto proc = [&root](const char* name) { return readKernelFile(root + "/proc/" + name); };
  NodeCounters node;
  const ProcessorTimes times = parseProcStat(proc("stat"));
  node.cpuSeconds = times.busyTicks / static_cast<double>(::sysconf(_SC_CLK_TCK));
  // The uplink of a system container is a virtual interface named eth0.
  node.network = parseNetDev(proc("net/dev"), [&root](std::string_view name) {
    if (name.starts_with("veth")) return false;
    return (name.starts_with("eth") && !name.contains('.')) ||
           hasDevice(root + "/sys/class/net/", name);
  });
  node.disk = parseDiskStats(proc("diskstats"), [&root](std::string_view name) {
    return hasDevice(root + "/sys/block/", name);
  });

  NodeUsage& levels = node.levels;
  const std::string memory = proc("meminfo");
  levels.cpus = times.processors;
  levels.memoryTotal = keyedNumber(memory, "MemTotal:") * 1024;
  levels.memory = std::max(0.0, levels.memoryTotal - keyedNumber(memory, "MemAvailable:") * 1024);
  levels.load = firstNumber(proc("loadavg"));
  levels.cpuPressure = parsePressure(proc("pressure/cpu"));
  levels.memoryPressure = parsePressure(proc("pressure/memory"));
  levels.ioPressure = parsePressure(proc("pressure/io"));
  for (const std::string& each : directories) readSpace(each, levels);
  return node;
}

std::optional<ContainerCounters> readContainerCounters(const std::string& root,
                                                       const RunningContainer& container) {
  const std::string process = root + "/proc/" + std::to_string(container.pid);
  const CgroupPaths paths =
      parseCgroupPaths(readKernelFile(process + "/cgroup"), container.identity.id);
  auto read = [&root](const std::string& directory, const char* name) {
    return directory.empty() ? std::string()
                             : readKernelFile(root + "/sys/fs/cgroup" + directory + "/" + name);
  };
  const bool isV2 = paths.isV2;
  std::string cpu = read(paths.cpuacct, isV2 ? "cpu.stat" : "cpuacct.usage");
  if (cpu.empty()) return std::nullopt;

  ContainerCounters counters;
  counters.levels = container.identity;
  counters.cpuSeconds = isV2 ? keyedNumber(cpu, "usage_usec") / 1e6 : firstNumber(cpu) / 1e9;
  if (container.identity.cpuLimit > 0) {
    if (!isV2) cpu = read(paths.cpu, "cpu.stat");
    counters.periods = keyedNumber(cpu, "nr_periods");
    counters.throttledPeriods = keyedNumber(cpu, "nr_throttled");
  }
  // The working set, as `docker stats` computes it.
  const double used =
      firstNumber(read(paths.memory, isV2 ? "memory.current" : "memory.usage_in_bytes"));
  const double inactive = keyedNumber(read(paths.memory, "memory.stat"),
                                      isV2 ? "inactive_file" : "total_inactive_file");
  counters.levels.memory = inactive < used ? used - inactive : used;
  counters.levels.processes = firstNumber(read(paths.pids, "pids.current"));
  counters.disk = parseCgroupIo(
      read(paths.blkio, isV2 ? "io.stat" : "blkio.throttle.io_service_bytes_recursive"));
  if (container.hasOwnNetwork) {
    counters.network = parseNetDev(readKernelFile(process + "/net/dev"),
                                   [](std::string_view name) { return name != "lo"; });
  }
  return counters;
}

}  // namespace monitoring
