#include "operations/monitoring/gauges.h"

#include "base/json.h"
#include "workloads/services/plan/plan.h"

namespace monitoring {
namespace {

using GaugeValues = std::map<base::MetricRegistry::Labels, double>;

template <class Of>
struct UsageGauge {
  const char* name;
  const char* help;
  double Of::*field;
};

constexpr UsageGauge<NodeUsage> nodeGauges[] = {
    {"cpus", "Processors of the node.", &NodeUsage::cpus},
    {"cpu_usage_cores", "Processors that the node is using.", &NodeUsage::cpu},
    {"load1", "Load average of the node over one minute.", &NodeUsage::load},
    {"memory_usage_bytes", "Memory of the node that is not available.", &NodeUsage::memory},
    {"memory_size_bytes", "Memory of the node.", &NodeUsage::memoryTotal},
    {"disk_usage_bytes", "Used space of the fuller one of the engine's and droverd's file systems.",
     &NodeUsage::disk},
    {"disk_size_bytes", "Used and available space of that file system.", &NodeUsage::diskTotal},
    {"inodes_used",
     "Used inodes of the one of those file systems that has the larger share in use.",
     &NodeUsage::inodes},
    {"inodes", "Inodes of that file system.", &NodeUsage::inodesTotal},
    {"network_receive_bytes_per_second", "Traffic received on the node's physical interfaces.",
     &NodeUsage::networkIn},
    {"network_transmit_bytes_per_second", "Traffic sent on the node's physical interfaces.",
     &NodeUsage::networkOut},
    {"disk_read_bytes_per_second", "Reads from the node's disks.", &NodeUsage::diskRead},
    {"disk_write_bytes_per_second", "Writes to the node's disks.", &NodeUsage::diskWrite},
    {"cpu_pressure_ratio", "Share of time in which a process waited for a processor.",
     &NodeUsage::cpuPressure},
    {"memory_pressure_ratio", "Share of time in which a process waited for memory.",
     &NodeUsage::memoryPressure},
    {"io_pressure_ratio", "Share of time in which a process waited for I/O.",
     &NodeUsage::ioPressure}};

constexpr UsageGauge<ContainerUsage> containerGauges[] = {
    {"cpu_usage_cores", "Processors that the container is using.", &ContainerUsage::cpu},
    {"cpu_limit_cores", "CPU limit of the container; 0 without one.", &ContainerUsage::cpuLimit},
    {"cpu_throttled_ratio", "Share of scheduler periods in which the container hit its CPU limit.",
     &ContainerUsage::throttled},
    {"memory_usage_bytes", "Working set of the container.", &ContainerUsage::memory},
    {"memory_limit_bytes", "Memory limit of the container; 0 without one.",
     &ContainerUsage::memoryLimit},
    {"network_receive_bytes_per_second", "Traffic that the container receives.",
     &ContainerUsage::networkIn},
    {"network_transmit_bytes_per_second", "Traffic that the container sends.",
     &ContainerUsage::networkOut},
    {"disk_read_bytes_per_second", "Reads of the container from disks.", &ContainerUsage::diskRead},
    {"disk_write_bytes_per_second", "Writes of the container to disks.",
     &ContainerUsage::diskWrite},
    {"processes", "Processes and threads of the container.", &ContainerUsage::processes}};

std::string stackOf(const services::Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  return std::string(base::text(base::child(spec, "Labels"), "com.docker.stack.namespace"));
}

}  // namespace

void addUsageGauges(base::MetricRegistry& metrics, const Sample& latest) {
  for (const UsageGauge<NodeUsage>& gauge : nodeGauges) {
    metrics.gaugeSet(std::string("drover_node_") + gauge.name, gauge.help, [&latest, &gauge] {
      GaugeValues values;
      if (latest.time != 0) values[{}] = latest.node.*gauge.field;
      return values;
    });
  }
  for (const UsageGauge<ContainerUsage>& gauge : containerGauges) {
    metrics.gaugeSet(std::string("drover_container_") + gauge.name, gauge.help, [&latest, &gauge] {
      GaugeValues values;
      for (const ContainerUsage& each : latest.containers) {
        values[{{"name", each.name}, {"service", each.service}, {"stack", each.stack}}] =
            each.*gauge.field;
      }
      return values;
    });
  }
}

void addServiceGauges(base::MetricRegistry& metrics, const catalog::Leadership& leadership,
                      const services::ServiceDirectory& services) {
  auto add = [&](const char* name, const char* help, auto valueOf) {
    metrics.gaugeSet(name, help, [&leadership, &services, valueOf] {
      GaugeValues values;
      if (!leadership.isLeader()) return values;
      for (const auto& [id, service] : services.services()) {
        values[{{"service", service.asked.name}, {"stack", stackOf(service)}}] =
            static_cast<double>(valueOf(service));
      }
      return values;
    });
  };
  add("drover_service_tasks_running", "Running tasks of the service. Only the leader reports it.",
      [&services](const services::Service& each) { return services.progressOf(each).running; });
  add("drover_service_tasks_desired", "Desired tasks of the service. Only the leader reports it.",
      [&services](const services::Service& each) { return services.progressOf(each).desired; });
  add("drover_service_update_paused",
      "1 if the service's update or rollback is paused, otherwise 0. Only the leader reports it.",
      [](const services::Service& each) { return each.status.isPaused(); });
}

}  // namespace monitoring
