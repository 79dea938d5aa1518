#pragma once

// Parses the files of /proc (proc(5)) and of cgroups v1 and v2, and HAProxy's statistics. A number
// that is missing or malformed counts as 0. Pure.

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "operations/monitoring/counters.h"

namespace monitoring {

double firstNumber(std::string_view text);
// Returns the number on the line whose first word is `key`, as in memory.stat and /proc/meminfo.
double keyedNumber(std::string_view text, std::string_view key);

struct ProcessorTimes {
  double busyTicks = 0;  // without idle, iowait and steal time
  double processors = 0;
};
ProcessorTimes parseProcStat(std::string_view text);
// Returns "some avg10" of a file in /proc/pressure, from 0 to 1.
double parsePressure(std::string_view text);

// Both return the sum over the devices for which `counts` is true.
using DeviceFilter = std::function<bool(std::string_view name)>;
Transfer parseNetDev(std::string_view text, const DeviceFilter& counts);
Transfer parseDiskStats(std::string_view text, const DeviceFilter& counts);

// Parses io.stat (v2) or blkio.throttle.io_service_bytes_recursive (v1).
Transfer parseCgroupIo(std::string_view text);

// Directories relative to /sys/fs/cgroup. With v2, all are the same.
struct CgroupPaths {
  bool isV2 = false;
  std::string cpu, cpuacct, memory, blkio, pids;
};
// Parses /proc/PID/cgroup. Each path ends at the component that contains the container's ID,
// because an init system moves itself to a child. Paths are empty for a process of another owner.
CgroupPaths parseCgroupPaths(std::string_view text, std::string_view containerId);

// Parses the response to "show stat". `names` maps backends to routes; others are left out. Errors
// are responses with a 5xx status. A TCP route counts connections, and those that failed.
std::map<std::string, RouteCounters> parseRouteCounters(
    std::string_view text, const std::map<std::string, std::string>& names);

}  // namespace monitoring
