// The files have the formats of proc(5) and of the kernel's cgroup-v1 and cgroup-v2 documents.

#include "operations/monitoring/counter_files.h"

#include <criterion/criterion.h>

#include <filesystem>
#include <fstream>

#include "operations/monitoring/counter_text.h"
#include "test/stage.h"

namespace {

constexpr const char* netDevText =
    "Inter-|   Receive                                                |  Transmit\n"
    " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets\n"
    "    lo:     900 1 0 0 0 0 0 0      900 1 0 0 0 0 0 0\n"
    "  ens3:12345678 1 0 0 0 0 0 0     2000 1 0 0 0 0 0 0\n"
    "docker0:      10 1 0 0 0 0 0 0       20 1 0 0 0 0 0 0\n";

struct KernelFiles : test::TempDir {
  void put(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories(std::filesystem::path(*this / name).parent_path());
    std::ofstream(*this / name) << text;
  }
  std::optional<monitoring::ContainerCounters> container(bool hasOwnNetwork = true) const {
    monitoring::RunningContainer running;
    running.identity.id = "c0ffee";
    running.identity.cpuLimit = 1;
    running.pid = 7;
    running.hasOwnNetwork = hasOwnNetwork;
    return monitoring::readContainerCounters(path(), running);
  }
};

void expectContainerCounters(const KernelFiles& files) {
  files.put("proc/7/net/dev", netDevText);
  const monitoring::ContainerCounters read = files.container().value();
  cr_expect_eq(read.cpuSeconds, 2.5);
  cr_expect(read.periods == 40 && read.throttledPeriods == 10);
  cr_expect_eq(read.levels.memory, 7000);
  cr_expect_eq(read.levels.processes, 3);
  cr_expect(read.disk.in == 101 && read.disk.out == 202);
  cr_expect(read.network.in == 12345688 && read.network.out == 2020);
  cr_expect_eq(files.container(false).value().network.in, 0);
}

}  // namespace

Test(counter_files, cgroup_v2_is_read_above_the_scope_of_an_init_system) {
  const KernelFiles files;
  const std::string group = "sys/fs/cgroup/system.slice/docker-c0ffee.scope/";
  files.put("proc/7/cgroup", "0::/system.slice/docker-c0ffee.scope/init.scope\n");
  files.put(group + "cpu.stat",
            "usage_usec 2500000\nuser_usec 1\nnr_periods 40\nnr_throttled 10\n");
  files.put(group + "memory.current", "10000\n");
  files.put(group + "memory.stat", "active_file 1\ninactive_file 3000\n");
  files.put(group + "pids.current", "3\n");
  files.put(group + "io.stat",
            "8:0 rbytes=100 wbytes=200 rios=1 wios=2 dbytes=5 dios=0\n8:16 rbytes=1 wbytes=2\n");
  expectContainerCounters(files);
}

Test(counter_files, cgroup_v1_is_read_on_a_host_with_both_versions) {
  const KernelFiles files;
  files.put("proc/7/cgroup",
            "8:pids:/docker/c0ffee\n7:blkio:/docker/c0ffee\n4:memory:/docker/c0ffee\n"
            "2:cpu,cpuacct:/docker/c0ffee\n0::/docker/c0ffee\n");
  auto put = [&files](const std::string& controller, const char* name, const char* text) {
    files.put("sys/fs/cgroup/" + controller + "/docker/c0ffee/" + controller + "." + name, text);
  };
  put("cpuacct", "usage", "2500000000\n");
  put("cpu", "stat", "nr_periods 40\nnr_throttled 10\nthrottled_time 9\n");
  put("memory", "usage_in_bytes", "10000\n");
  put("memory", "stat", "inactive_file 1\ntotal_inactive_file 3000\n");
  put("pids", "current", "3\n");
  put("blkio", "throttle.io_service_bytes_recursive",
      "8:0 Read 100\n8:0 Write 200\n8:0 Total 300\n8:16 Read 1\n8:16 Write 2\nTotal 303\n");
  expectContainerCounters(files);
}

Test(counter_files, a_process_that_is_gone_or_of_another_owner_has_no_counters) {
  const KernelFiles files;
  cr_expect_not(files.container().has_value());
  files.put("proc/7/cgroup", "0::/user.slice\n");
  files.put("sys/fs/cgroup/user.slice/cpu.stat", "usage_usec 1\n");
  cr_expect_not(files.container().has_value());
}

Test(counter_files, a_node_counts_only_physical_devices) {
  const KernelFiles files;
  files.put("proc/stat", "cpu  100 20 30 9000 500 40 10 77 0 0\ncpu0 1\ncpu1 1\nintr 5\n");
  files.put("proc/meminfo", "MemTotal:       1000 kB\nMemFree: 1 kB\nMemAvailable:    400 kB\n");
  files.put("proc/loadavg", "1.25 0.50 0.10 1/200 300\n");
  files.put("proc/pressure/io", "some avg10=25.00 avg60=1.00\nfull avg10=5.00 avg60=1.00\n");
  files.put("proc/net/dev", netDevText);
  files.put("proc/diskstats",
            "   8       0 sda 1 0 10 0 1 0 20 0\n   8  1 sda1 1 0 10 0 1 0 20 0\n");
  files.put("sys/class/net/ens3/device", "");
  files.put("sys/block/sda/device", "");
  const monitoring::NodeCounters node =
      monitoring::readNodeCounters(files.path(), {"", files / "missing", files.path()});
  cr_expect_eq(node.cpuSeconds, 200.0 / static_cast<double>(::sysconf(_SC_CLK_TCK)));
  cr_expect(node.levels.cpus == 2 && node.levels.load == 1.25);
  cr_expect(node.levels.memoryTotal == 1000 * 1024 && node.levels.memory == 600 * 1024);
  cr_expect(node.levels.ioPressure == 0.25 && node.levels.cpuPressure == 0);
  cr_expect(node.network.in == 12345678 && node.network.out == 2000);
  cr_expect(node.disk.in == 5120 && node.disk.out == 10240);
  cr_expect_gt(node.levels.diskTotal, 0);
}

Test(counter_text, what_is_no_counter_is_zero) {
  for (const char* text : {"", "max\n", "-1", "nan", "inf", "99999999999999999999999"})
    cr_expect_eq(monitoring::firstNumber(text), 0, "%s", text);
}

Test(counter_text, routes_are_read_by_column_name) {
  const auto routes = monitoring::parseRouteCounters(
      "# pxname,svname,stot,econ,hrsp_2xx,hrsp_5xx,ttime,mode,\n"
      "r1,s1,9,9,9,9,9,http,\nr1,BACKEND,9,1,90,10,250,http,\nr2,BACKEND,7,2,,,5,tcp,\n"
      "other,BACKEND,1,1,1,1,1,http,\nr3,BACKEND,",
      {{"r1", "web"}, {"r2", "db"}, {"r3", "cut"}});
  cr_assert_eq(routes.size(), 3);
  const monitoring::RouteCounters &web = routes.at("r1"), &db = routes.at("r2");
  cr_expect(web.name == "web" && web.requests == 100 && web.errors == 10 && web.latency == 0.25);
  cr_expect(db.requests == 7 && db.errors == 2 && db.latency == 0);
  cr_expect_eq(routes.at("r3").requests, 0);
}
