#pragma once

// Who reaches whom among hosts that are addresses on loopback. A connection begins at the address
// of the host that makes it, and packets between two hosts whose link is cut vanish. The process
// has a network of its own for that, which needs root.

#include <cstdint>
#include <set>
#include <string>
#include <utility>

namespace faults {

class Links {
 public:
  // To be made while the process has but one thread.
  Links();

  // Whose code runs from now on.
  static void actAs(const std::string& address);

  // Stands in for bridges and the mesh: connections to any address that is no host's go there.
  static void forwardTo(const std::string& address, uint16_t port);

  // Both ways.
  void cut(const std::string& one, const std::string& other);
  void mend(const std::string& one, const std::string& other);
  void mendAll();
  bool isCut(const std::string& one, const std::string& other) const {
    return cut_.contains({one, other});
  }

 private:
  void tellKernel();

  std::set<std::pair<std::string, std::string>> cut_;
};

}  // namespace faults
