#pragma once

// Selects the nodes or the containers that a threshold applies to. Pure.

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace alerts {

// A node or a container, with its use of resources.
struct Consumer {
  std::string name;
  std::string service = {}, stack = {};  // of a container
  std::map<std::string, std::string> labels = {};
  double cpu = 0, memory = 0, disk = 0;  // percent
};

class Filter {
 public:
  // Accepts the empty text for all nodes, node=, container=, service= or stack= with a shell
  // pattern, and node.label= or label= with KEY or KEY=VALUE.
  static std::optional<Filter> parse(std::string_view text);

  bool selectsContainers() const { return selectsContainers_; }
  bool matches(const Consumer& consumer) const;

 private:
  bool selectsContainers_ = false;
  std::string Consumer::*field_ = &Consumer::name;  // nullptr to match a label
  std::string value_ = "*";
};

}  // namespace alerts
