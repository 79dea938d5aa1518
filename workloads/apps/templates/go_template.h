#pragma once

// Renders the subset of Go's text/template that Rancher's catalogs use. Pure. Errors are
// base::ApiError with status 400; they name the file and the line, and never contain an answer.
//
// Answers decide conditions and loops, but their text never reaches the output: {{.Values.X}}
// becomes ${X}, which is expanded after the YAML is parsed.

#include <string>
#include <string_view>

#include "workloads/apps/templates/question.h"

namespace templates {

// Throws if any branch of the template is malformed or is outside the subset.
void checkGoTemplate(std::string_view text, std::string_view file);

// A variable without an answer is empty. `stack` must be a valid name of a stack.
std::string renderGoTemplate(std::string_view text, std::string_view file, const Answers& answers,
                             std::string_view stack);

}  // namespace templates
