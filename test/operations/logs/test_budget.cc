#include <criterion/criterion.h>

#include "operations/logs/budget.h"

namespace {

void addKept(logs::KeptLogs& all, const std::string& id, const char* service, int64_t removedAt,
             uint64_t bytes) {
  logs::KeptLog& log = all[id];
  log.id = id;
  log.labels["com.docker.swarm.service.name"] = service;
  log.removedAt = removedAt;
  log.bytes = bytes;
}

}  // namespace

Test(log_budget, a_flooding_service_displaces_only_its_own_logs) {
  logs::KeptLogs all;
  addKept(all, "quiet", "db", 1, 5000);
  for (int i = 1; i <= 4; i++) addKept(all, "flood" + std::to_string(i), "web", 10 + i, 40'000);
  cr_expect(logs::logsToDelete(all, {.keptLogsSize = 100'000}, 100) ==
            std::vector<std::string>({"flood1", "flood2"}));
  cr_expect_eq(logs::logsToDelete(all, {.keptLogsSize = 0}, 100).size(), 5);
}

Test(log_budget, old_logs_are_deleted) {
  logs::KeptLogs all;
  addKept(all, "old", "db", 39, 10);
  addKept(all, "new", "db", 40, 10);
  cr_expect(logs::logsToDelete(all, {.keptLogsAge = std::chrono::seconds(60)}, 100) ==
            std::vector<std::string>({"old"}));
}
