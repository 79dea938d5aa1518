#pragma once

// The results of doctor and why.

#include "clients/api/common.h"

namespace api {

inline constexpr const char* severities = "ok warning failure";

struct Finding {
  Text check, status, node, message, remedy;
  void fields(Fields& f) {
    f("Check", check)("Status", status).oneOf(severities)("Node", node)("Message", message);
    f("Remedy", remedy);
  }
};

struct CheckedNode {
  Text name;
  bool isUp = false;
  Text version;
  TextMap settings;
  void fields(Fields& f) { f("Name", name)("Up", isUp)("Version", version)("Settings", settings); }
};

struct DoctorReport {
  Text status, leader;
  std::vector<Finding> checks;
  std::vector<CheckedNode> nodes;
  void fields(Fields& f) {
    f("Status", status).oneOf(severities)("Leader", leader)("Checks", checks)("Nodes", nodes);
  }
};

struct NodeVerdict {
  Text node;
  bool isEligible = false;
  Text filter, reason;
  void fields(Fields& f) {
    f("Node", node)("Eligible", isEligible)("Filter", filter)("Reason", reason);
  }
};

struct Explanation {
  Text kind, name, status;
  std::vector<Finding> steps;
  std::vector<NodeVerdict> nodes;
  Texts logs;
  void fields(Fields& f) {
    f("Kind", kind)
        .oneOf("container service url connection")("Name", name)("Status", status)
        .oneOf(severities);
    f("Steps", steps)("Nodes", nodes)("Logs", logs);
  }
};

}  // namespace api
