#pragma once

// Serves a fake engine on a Unix socket, with its event stream and the hijacked streams of execs.
// It also runs a fake of the pause guard (storage/worker/pause_guard.h), which uses the engine
// directly. Destroying it ends all connections and processes, as a loss of power does.

#include <map>
#include <string>
#include <vector>

#include "base/fd.h"
#include "test/storage_faults/engine_routes.h"

namespace storage_faults {

class EngineApi {
 public:
  // `engine` must outlive it.
  EngineApi(FakeEngine& engine, const std::string& socketPath);

  base::Fd startPauseGuard(std::vector<std::string> arguments);

 private:
  struct Exec {
    std::string container;
    std::vector<std::string> command;
  };

  base::Task<> serve(base::Fd socket);
  EngineResponse handle(const EngineRequest& request);
  base::Task<> streamEvents(base::Stream& stream);
  base::Task<> runExec(base::Stream& stream, Exec exec);
  base::Task<> guardPause(base::Fd socket, std::vector<std::string> arguments);
  base::Task<bool> postAction(std::string container, std::string action);

  FakeEngine& engine_;
  World& world_;
  base::Fd listener_;
  std::map<std::string, Exec> execs_;  // by the path that starts each
  base::Scope tasks_;
};

}  // namespace storage_faults
