#include "workloads/orchestrator/move/condition.h"

#include "base/json.h"

namespace orchestrator {

Condition conditionIn(std::string_view inspection) {
  rapidjson::Document json = base::parseJson(inspection);
  Condition condition;
  condition.restarted = base::number(json, "RestartCount") > 0;
  const rapidjson::Value* state = base::member(json, "State");
  if (!state) return condition;
  condition.running = base::isTrue(*state, "Running") && !base::isTrue(*state, "Restarting") &&
                      !base::isTrue(*state, "Paused");
  const rapidjson::Value* health = base::member(*state, "Health");
  if (health) condition.health = base::text(*health, "Status");
  if (condition.health == "none") condition.health.clear();
  return condition;
}

bool isHealthy(std::string_view inspection) {
  Condition condition = conditionIn(inspection);
  return condition.running && (condition.health.empty() || condition.health == "healthy");
}

}  // namespace orchestrator
