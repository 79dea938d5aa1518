#pragma once

// The kept logs of this node. All work on files runs off the loop.

#include <string>

#include "cluster/catalog/controller.h"
#include "operations/logs/budget.h"
#include "operations/logs/log_text.h"

namespace logs {

class Store {
 public:
  Store(const catalog::Runtime& runtime, const KeptLogSettings& settings, std::string directory);

  bool isOn() const { return settings_.keptLogsSize > 0; }
  // The reference is valid until the next await.
  base::Task<const KeptLogs*> all();
  // Replaces an earlier log of the same container. Throws if the disk is nearly full.
  base::Task<> add(KeptLog log, std::string text);
  // Returns the selected lines, or none if the log has expired meanwhile.
  base::Task<std::string> read(std::string id, LineSelection selection);

 private:
  base::Task<> reconcile();
  std::string pathOf(const std::string& id) const { return directory_ + "/" + id + ".zst"; }

  base::Loop& loop_;
  const KeptLogSettings settings_;
  const std::string directory_;
  std::optional<KeptLogs> logs_;  // once the directory was read
  catalog::Controller controller_;
};

}  // namespace logs
