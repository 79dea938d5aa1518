#pragma once

// The output of the builds of a stack from Git.

#include <atomic>
#include <iosfwd>
#include <map>
#include <set>
#include <string>
#include <thread>

#include "clients/api/builds.h"
#include "clients/cli/command.h"

namespace cli {

class BuildLogPrinter {
 public:
  BuildLogPrinter(Client& client, std::string stack, std::ostream& out)
      : client_(client), stack_(std::move(stack)), out_(out) {}

  Reply<std::vector<api::Build>> list();
  // Prints what the build has written since the last call.
  void print(const api::Build& build);

 private:
  Client& client_;
  const std::string stack_;
  std::ostream& out_;
  std::map<std::string, uint64_t> offsets_;  // by the build's ID and its node
};

// Prints the output of the stack's new builds on stderr, for as long as it exists.
class BuildWatch {
 public:
  BuildWatch(Context& context, const std::string& stack);
  BuildWatch(const BuildWatch&) = delete;
  BuildWatch& operator=(const BuildWatch&) = delete;
  ~BuildWatch();

 private:
  void poll();

  Client client_;
  BuildLogPrinter printer_;
  std::set<std::string> ended_;  // the IDs of builds
  std::atomic<bool> isOver_ = false;
  std::thread thread_;
};

}  // namespace cli
