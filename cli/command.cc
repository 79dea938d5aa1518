#include "cli/command.h"

#include <algorithm>

namespace cli {

const Commands& allCommands() {
  static const Commands all = [] {
    Commands commands;
    for (auto provide : {diagnosisCommands, logCommands, nodeCommands, passthroughCommands,
                         placementCommands, routingCommands, cloneCommands, webhookCommands})
      std::ranges::move(provide(), std::back_inserter(commands));
    std::ranges::sort(commands, {}, &Command::path);
    return commands;
  }();
  return all;
}

const std::vector<Group>& allGroups() {
  static const std::vector<Group> all = {
      {"cert", "Manage HTTPS certificates"},
      {"container", "Clone containers"},
      {"dns", "Inspect service discovery", "names"},
      {"lb", "Manage the load balancer", "balance"},
      {"network", "Inspect the overlay network"},
      {"node", "Install, add, remove and upgrade nodes"},
      {"node token", "Manage limited join tokens"},
      {"notify", "Test notifications"},
      {"service", "Clone services and shift their traffic"},
      {"webhook", "Manage webhooks that scale or update services", "hooks"}};
  return all;
}

}  // namespace cli
