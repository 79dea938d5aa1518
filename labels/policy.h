#pragma once

// What a request to create a container asks for, in whichever dialect: by its labels, by
// expressions in its environment, and by what it needs to run at all. A value; decode.h makes it,
// place.h goes by it.

#include "labels/health_check.h"
#include "labels/identity.h"
#include "labels/ports.h"
#include "labels/resources.h"
#include "labels/rule.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace labels {

enum class Strategy { spread, binpack, random };
inline constexpr std::string_view strategyNames[] = {"spread", "binpack", "random"};
// Whether the containers of a Compose project follow its first one.
enum class ComposePlacement { together, spread };
inline constexpr std::string_view composePlacementNames[] = {"together", "spread"};
enum class Reschedule { off, onNodeFailure };
enum class Bind { here, any };  // where directories of the host are: at the node asked, or anywhere
// What a container sees through a mounted Docker socket.
enum class SocketView { engine, node, cluster };
enum class DnsPriority { serviceFirst, serviceLast, none };
enum class VolumeCleanup { none, unnamed, all };

// Something an engine must have: ("Volume", "rexray"), ("Runtime", "nvidia"), ...
struct Plugin {
  std::string kind;
  std::string name;
  bool operator==(const Plugin&) const = default;
};

struct Policy {
  // Where it may and should run.
  std::vector<Rule> constraints;  // on facts of nodes
  std::vector<Rule> affinities;   // on what nodes have
  std::vector<Rule> whitelist;    // of nodes' names; all have to hold
  std::string node;               // name or id; empty: any
  std::optional<Strategy> strategy;
  std::optional<ComposePlacement> composePlacement;
  std::string spreadBy;      // key of a node label whose values are domains of failure
  uint64_t maxPerNode = 0;   // containers of its group on one node; 0: any number
  std::optional<Bind> bind;  // unset: here, unless a node was asked for
  bool global = false;       // one on each node
  // A task of a service: its named volumes are those of its node, whichever that is, and whoever
  // drives services sees to it alone.
  bool isTask = false;
  bool rebalance = false;        // may be moved when nodes are loaded unevenly
  bool explain = false;          // tell the client why this node
  bool linkEnvironment = false;  // tells the container of its links by variables
  std::optional<Reschedule> reschedule;
  bool losesVolumes = false;  // when its node is lost it is made again without what is in them
  std::vector<std::string> sidekicks;     // services of its project that share its node
  std::vector<std::string> boundVolumes;  // volumes that exist and whose node it follows

  // How it is to be run there.
  std::optional<SocketView> socket;
  bool pullAlways = false;
  bool startOnce = false;  // a clean end is an end
  bool hostnameFromName = false;
  std::optional<bool> clusterNetwork;  // whether it is on the cluster's if it asks for none
  std::vector<std::string> requestedIps;
  std::optional<bool> clusterDns;
  std::optional<DnsPriority> dnsPriority;
  std::optional<VolumeCleanup> volumeCleanup;
  std::chrono::milliseconds drain{0};  // before a stop, for its connections to end
  HealthCheck health;
  UnhealthyAction unhealthyAction = UnhealthyAction::none;
  uint64_t healthQuorum = 0;       // of its service so many must be healthy for that to be done
  bool namedUnhealthy = true;      // its names mean it when nobody of that name is healthy
  bool publishesOnHost = false;    // its ports answer on its own host alone
  bool isOnHostNetwork = false;    // so it binds its ports itself
  bool prefersLocal = false;       // a host that runs one like it asks no other host's
  bool isChosenBySource = false;   // at its ports each client always meets the same one
  std::vector<Rule> linkSelector;  // services it is linked to
  std::vector<Rule> containerSelector;  // containers its service adopts

  // What it is, and what it needs.
  Identity identity;
  Labels labels;
  std::string image;
  std::string platform;  // os/architecture[/variant]; empty: the image's
  std::string replaces;  // id of the container that it takes the place of
  Resources reserve;
  uint64_t nanoCpus = 0;  // as the request has them: more than there are no engine takes
  std::vector<PortRequest> ports;
  std::vector<std::string> containers;  // whose namespaces, volumes or links it uses
  std::vector<std::string> volumes;     // named ones
  std::vector<std::string> networks;    // user-defined ones
  std::vector<std::string> binds;       // directories of the host
  std::vector<Plugin> plugins;

  bool operator==(const Policy&) const = default;
};

// Whether the request says by itself which nodes may be meant: a bind mount then is of that node.
bool namesNodes(const Policy& policy);

}  // namespace labels
