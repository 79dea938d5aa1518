#pragma once

// The table of everything that is understood: labels of containers in all dialects, expressions in
// their environment, labels of nodes. It drives decoding, the reference in
// docs/reference/labels.md, and the list in `docker info`.

#include "labels/budget.h"
#include "labels/node_rules.h"
#include "labels/policy.h"
#include "labels/problem.h"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace labels {

enum class Dialect { drover, rancher, swarm };
enum class Where { containerLabel, environment, nodeLabel };

// What the value of a label names. The allow-list checks a non-admin's label by it.
enum class Target {
  undeclared,
  none,
  node,      // of the same environment
  setting,   // a hook or a backup target, which only admins define
  neighbor,  // objects of which it uses only the place, address or state, as any viewer can
  sibling,   // services of the same project, which is protected as a whole
  group,     // a snapshot group
  original,  // a container or a service
  service,
  volume,
  route,    // routers, services and middlewares of the load balancer, and their backends
  request,  // whatever the create request that it contains names
};

// What the reader of one value has to work with. It throws BadValue.
struct Reading {
  std::string_view value;
  Policy& policy;
  Budget& budget;
  const Identity& identity;
  std::vector<std::string>& warnings;
};

struct Key {
  Dialect dialect = Dialect::drover;
  Where where = Where::containerLabel;
  std::string_view name;  // ends in a dot or a colon if more follows
  Target target = Target::undeclared;
  std::string_view takes;
  std::string_view help;
  void (*read)(Reading& reading) = nullptr;  // of a container's label or environment
  // Of a node's label; `rest` is what follows the name.
  void (*readNode)(std::string_view rest, std::string_view value, NodeRules& rules) = nullptr;
};

std::span<const Key> keys();
// The row of a label, or of an entry of the environment as it stands there; nullptr if there is
// none. Keys of Rancher count in any case of letters, as they did there.
const Key* findKey(std::string_view name, Where where);

// Returns what a label of any object names. `name` is in lower case.
Target targetOf(std::string_view name);

// The key of this prefix that was probably meant; empty if none is near.
std::string nearestKey(std::string_view name, std::string_view prefix, Where where);

// What containers may carry.
std::vector<std::string> keyNames();
// The same in one line, as `docker info` shows it: "io.drover.{node, strategy, ...} constraint:
// ...".
std::string keyLine();

}  // namespace labels
