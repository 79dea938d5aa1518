#pragma once

// Functions that the importers of other products' catalogs share. Pure.

#include <string>
#include <string_view>

#include "docker/compose_project.h"
#include "workloads/apps/templates/question.h"

namespace templates::importing {

// Throws base::ApiError with status 400.
[[noreturn]] void refuse(const std::string& reason);

// Returns the file without a byte order mark. Throws if it is missing or too large for a stack.
std::string_view requiredFile(const docker::Files& files, const std::string& path);

// Returns `text` as the name of a variable: other characters become underscores.
std::string variableName(std::string_view text);
// Returns `text` as the name of a template: lowercase words joined by hyphens. It may be empty.
std::string templateName(std::string_view text);

// For formats without types. The answer is a password if the variable's name suggests a secret.
Question textQuestion(std::string variable, std::string defaultAnswer);
// Returns an empty text if there is no answer.
std::string answerTo(const Answers& answers, const std::string& variable);

}  // namespace templates::importing
