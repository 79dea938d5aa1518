#pragma once

// Lets other hosts reach ports of this one's containers which these do not publish, by the mesh, as
// far as their labels ask to be checked or to be sent requests (exposure.h). Says in records where.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/restrictions.h"
#include "cluster/records.h"
#include "docker/engine_state.h"
#include "ingress/ports/exposure.h"
#include "ingress/ports/mesh_ports.h"
#include "ingress/ports/port_service.h"
#include "ingress/ports/service_ports.h"

namespace ingress {

class ContainerPorts {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    docker::EngineState& state;
    const catalog::ContainerIndex& index;
    cluster::Records& records;
    PortService& ports;
    catalog::Restrictions& restrictions;
    bool isOn = false;  // there is a mesh
  };
  // All must outlive it. Listens to the engine's events from now on.
  explicit ContainerPorts(Parts parts);
  ContainerPorts(const ContainerPorts&) = delete;
  ContainerPorts& operator=(const ContainerPorts&) = delete;

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

  // Waits until the records tell where the containers known so far are reached, or a few seconds.
  base::Task<> settled();

  // Ports of the tasks of services that all hosts are to reach, by service.
  void setServicePorts(std::map<std::string, std::set<uint16_t>> ports);
  // The port of this host's address in the mesh by which others reach that one of a container of
  // ours; 0 as long as there is none.
  uint16_t meshPortOf(const std::string& container, uint16_t port) const;

 private:
  struct Own {
    std::set<uint16_t> ports;     // that are to be reached; none as long as that is not known
    std::set<uint16_t> targeted;  // by the labels of other containers
    std::set<uint16_t> joined;    // behind host ports that its engine does not have
    std::string service;          // of which it is a task; may be empty
    bool isRunning = false;
    bool isProtected = false;
    uint64_t attempt = 0;                      // to open them
    Reach reach;                               // what is open
    std::optional<overlay::Address> unrouted;  // its address, if it has no default route
  };

  void tellPorts();
  void setTargets(const std::string& container, std::vector<TargetPort> ports);
  bool learnTargeted(const std::string& container, Own& own) const;
  void event(std::string_view json);
  std::set<uint16_t> portsOfService(const std::string& service) const;
  std::set<uint16_t> portsOf(const Own& own) const;
  void changed(const std::string& container, Own& own);
  void begin(const std::string& container, Own& own);
  base::Task<> open(std::string container, uint64_t attempt);
  base::Task<std::map<std::string, bool>> areProtected(std::vector<std::string> containers);
  base::Task<> reconcileProtection();
  void publish(const std::string& container, const Own& own);
  void close(const std::string& container, Own& own);
  void giveWay(const catalog::ContainerFacts& other);

  Parts parts_;
  std::map<std::string, Own, std::less<>> own_;
  std::map<std::string, std::vector<TargetPort>> targets_;  // by the container that names them
  MeshPortTable table_;
  std::map<std::string, std::set<uint16_t>> ofServices_;  // that their tasks have, by service
  std::set<uint16_t> published_;  // by any container, of the numbers that the table may use
  uint64_t attempts_ = 0;
  base::Scope tasks_;
  catalog::Controller protection_;
};

}  // namespace ingress
