#include "workloads/orchestrator/names/reserved_names.h"

#include <algorithm>
#include <vector>

#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/retiring_name.h"
#include "labels/text.h"

namespace orchestrator {
namespace {

bool isNameOfRollout(std::string_view name) {
  const std::string_view id = name.substr(name.rfind('.') + 1);
  return catalog::parseRetiringName(name, id) || catalog::parseStartingName(name, id);
}

bool isTaskId(const labels::Part& word) {
  constexpr size_t taskIdSize = 25;
  return word.text.size() == taskIdSize &&
         word.text.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == word.text.npos;
}

// The containers of a task are named SERVICE.SLOT.TASK and SERVICE.SLOT.TASK.SIDEKICK.
bool isNameOfTask(std::string_view name) {
  const std::vector<labels::Part> words = labels::parts(name, '.');
  return words.size() > 2 && std::any_of(words.begin() + 2, words.end(), isTaskId);
}

}  // namespace

base::Status checkNameOfMember(std::string_view name) {
  if (!catalog::parseMovingName(name) && !isNameOfTask(name) && !isNameOfRollout(name)) return {};
  return {403,
          "names of the forms NAME.moving.ID, NAME.retiring.ID, NAME.starting.ID and "
          "SERVICE.SLOT.TASK are reserved for containers that drover creates; use another name"};
}

}  // namespace orchestrator
