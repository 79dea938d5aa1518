#pragma once

// Reads questions, and checks and completes their answers. The functions throw base::ApiError with
// status 400. A message names the variable and never contains an answer.

#include <string_view>
#include <vector>

#include "base/yaml_tree.h"
#include "workloads/apps/templates/question.h"

namespace templates {

inline constexpr size_t maxQuestions = 256;
inline constexpr size_t maxAnswerBytes = size_t{64} * 1024, maxAnswersBytes = size_t{256} * 1024;

// Reads the list `questions` of x-drover, or of Rancher's .catalog. Only `isStrict` rejects unknown
// keys and defaults that are not valid answers.
std::vector<Question> readQuestions(const base::YamlNode& list, bool isStrict);

// Returns a valid answer to each question: the given one, or else the previous one, the default, a
// generated one or an empty one. An empty answer to a question with a generator counts as missing.
// Previous answers to other questions are kept, so that a generated value survives a version that
// does not ask for it. A given answer to no question is an error.
Answers completeAnswers(const std::vector<Question>& questions, const Answers& given,
                        const Answers& previous);

// Returns whether the answer must not be shown.
bool isConfidential(const Question& question);

// Returns the name that a template and the API use, such as "int".
std::string_view typeName(Question::Type type);

}  // namespace templates
