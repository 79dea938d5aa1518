#include "clients/cli/command.h"

#include <algorithm>

namespace cli {

const Commands& allCommands() {
  static const Commands all = [] {
    Commands commands = accessCommands();
    for (auto provide :
         {auditCommands,     diagnosisCommands, logCommands,   nodeCommands,    passthroughCommands,
          placementCommands, routingCommands,   cloneCommands, webhookCommands, volumeCommands,
          backupCommands,    jobCommands,       topCommands,   alertCommands,   poolCommands,
          zoneCommands,      uiCommands,        stackCommands, buildCommands,   previewCommands,
          cleanupCommands,   catalogCommands,   cronCommands,  policyCommands,  configCommands})
      std::ranges::move(provide(), std::back_inserter(commands));
    std::ranges::sort(commands, {}, &Command::path);
    return commands;
  }();
  return all;
}

const std::vector<Group>& allGroups() {
  static const std::vector<Group> all = {
      {"account", "Manage service accounts"},
      {"alert", "List and silence alerts"},
      {"alert rule", "Manage the rules that raise alerts"},
      {"app", "Install and upgrade applications from a catalog"},
      {"backup", "Manage backups of volumes and of the cluster"},
      {"backup target", "Manage the places where backups are stored"},
      {"catalog", "Manage catalogs, and search their templates"},
      {"cert", "Manage HTTPS certificates"},
      {"config", "Change settings for the whole cluster"},
      {"container", "Clone and recreate containers"},
      {"credential", "Manage long-lived certificates and tokens"},
      {"cron", "Inspect and run scheduled jobs"},
      {"dns", "Inspect service discovery"},
      {"env", "Manage environments, which give teams separate nodes"},
      {"invite", "Manage invitation links"},
      {"job", "Inspect and cancel long operations on volumes and backups"},
      {"lb", "List the load balancer's routes, and change their weights"},
      {"member", "Manage the roles of users and groups"},
      {"network", "Inspect the overlay network"},
      {"node", "Install, add, remove and upgrade nodes"},
      {"node token", "Manage limited join tokens"},
      {"notify", "Manage and test notification targets"},
      {"policy", "Inspect network policy"},
      {"pool", "Manage node pools, which add and remove hosts"},
      {"provider", "Manage sign-in providers"},
      {"registry", "Manage the registry credentials of an environment"},
      {"service", "Clone services and shift their traffic"},
      {"stack", "Deploy Compose files as stacks with revisions"},
      {"stack preview", "Deploy Git branches as temporary stacks"},
      {"user", "Manage users"},
      {"volume", "Snapshot, restore and move volumes"},
      {"webhook", "Manage webhooks that scale or update services, scale pools and sync stacks"},
      {"zone", "Publish host names in external DNS"}};
  return all;
}

}  // namespace cli
