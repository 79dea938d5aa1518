#pragma once

// Pauses containers of this node for a moment, without anybody noticing more than a delay.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "storage/worker/host_programs.h"

namespace storage {

// The engine has refused to pause a container.
class PauseRefused : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

class Pauses {
 public:
  // `directory` has a file for each pause, in case both droverd and the guard are killed.
  Pauses(catalog::Context& context, std::string directory, const HostPrograms& programs);

  // Runs `work` while the containers are paused. Returns the length of the pause, or nothing if
  // they were resumed early because `limit` had passed. Cancelling it resumes them too.
  base::Task<std::optional<base::milliseconds>> during(std::vector<std::string> containers,
                                                       base::milliseconds limit, base::Task<> work);

  bool isActive() const { return !paused_.empty(); }
  // Waits until the container is not paused, or with an empty ID, until none is.
  base::Task<> resumed(std::string container);
  // Waits until clients would see the event of a pause that a user requests.
  base::Task<> eventsShown(std::string container);
  // The container's next pause waits a moment, so that the exec can start.
  void noteExec(const std::string& container);

 private:
  struct Pause;
  base::Task<> supervise(std::shared_ptr<Pause> pause);
  base::Task<> runGuard(Pause& pause);
  base::Task<> awaitEarlierPauses(const std::vector<std::string>& containers);
  base::Task<> resume(std::vector<std::string> containers, std::string marker);
  base::Task<> maskHealth(std::string container);
  base::Task<> reconcile();
  void editRecord(const std::string& container, std::string (*edit)(std::string_view, int64_t),
                  base::milliseconds ahead);

  catalog::Context& context_;
  const std::string directory_;
  const HostPrograms& programs_;
  std::set<std::string> paused_, watched_, markers_;
  std::map<std::string, base::Time> lastExec_, hiddenUntil_;
  base::Event changed_;
  catalog::Controller controller_;
};

}  // namespace storage
