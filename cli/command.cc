#include "cli/command.h"

#include <algorithm>

namespace cli {

const Commands& allCommands() {
  static const Commands all = [] {
    Commands commands;
    for (auto provide :
         {diagnosisCommands, logCommands, nodeCommands, passthroughCommands, placementCommands,
          routingCommands, cloneCommands, webhookCommands, volumeCommands, backupCommands,
          jobCommands, topCommands, alertCommands, uiCommands})
      std::ranges::move(provide(), std::back_inserter(commands));
    std::ranges::sort(commands, {}, &Command::path);
    return commands;
  }();
  return all;
}

const std::vector<Group>& allGroups() {
  static const std::vector<Group> all = {
      {"alert", "List and silence alerts"},
      {"alert rule", "Manage the rules that raise alerts"},
      {"backup", "Manage backups of volumes and of the cluster"},
      {"backup target", "Manage the places where backups are stored"},
      {"cert", "Manage HTTPS certificates"},
      {"container", "Clone containers"},
      {"dns", "Inspect service discovery", "names"},
      {"job", "Inspect and cancel long operations on volumes and backups"},
      {"lb", "Manage the load balancer", "balance"},
      {"network", "Inspect the overlay network"},
      {"node", "Install, add, remove and upgrade nodes"},
      {"node token", "Manage limited join tokens"},
      {"notify", "Manage and test notification targets"},
      {"service", "Clone services and shift their traffic"},
      {"volume", "Snapshot, restore and move volumes"},
      {"webhook", "Manage webhooks that scale or update services", "hooks"}};
  return all;
}

}  // namespace cli
