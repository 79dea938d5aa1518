// A template's questions and answers: completed answers are complete, and a second pass keeps them.

#include <string_view>

#include "base/api_error.h"
#include "test/fuzz/feed.h"
#include "workloads/apps/templates/answers.h"
#include "workloads/apps/templates/versions.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto parsed = base::parseYamlTree({reinterpret_cast<const char*>(data), size});
  if (!parsed) return 0;
  const base::YamlNode& top = *parsed;
  templates::Answers given;
  for (const base::YamlNode& each : top["answers"].items) given[each.key] = each.text;
  for (const bool isStrict : {true, false}) {
    bool isComplete = false;
    try {
      templates::isInRange(top["version"].text, top["upgrade_from"].text);
      const auto questions = templates::readQuestions(top["questions"], isStrict);
      const templates::Answers answers = templates::completeAnswers(questions, given, {});
      isComplete = true;
      fuzz::require(answers.size() == questions.size());
      fuzz::require(templates::completeAnswers(questions, {}, answers) == answers);
    } catch (const base::ApiError& error) {
      fuzz::require(!isComplete && error.status() == 400);
    }
  }
  return 0;
}
