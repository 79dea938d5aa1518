#include "workloads/apps/model/redaction.h"

#include <re2/re2.h>

#include "labels/text.h"

namespace apps {

bool isSecretName(const std::string& name) {
  return RE2::PartialMatch(name, "(?i)pass|secret|token|credential|salt|(^|_|api)key|_pwd?$");
}

void Redaction::add(const std::string& secret) {
  constexpr size_t shortest = 6;  // hiding "true" or "1" would make messages unreadable
  if (secret.size() >= shortest) secrets_.insert(secret);
}

void Redaction::addLines(std::string_view secret) {
  for (const labels::Part& line : labels::parts(secret, '\n')) add(std::string(line.text));
}

void Redaction::add(const Source& source) {
  for (const docker::Variables* variables : {&source.variables, &source.environment}) {
    for (const auto& [name, value] : *variables) {
      if (isSecretName(name)) add(value);
    }
  }
  const RE2 assignment(R"(([A-Z][A-Z0-9_]*)[ \t]*[=:][ \t]*["']?([^\s"'$]+))", RE2::Latin1);
  for (const auto& file : source.files) {
    re2::StringPiece rest(file.second);
    for (std::string name, value; RE2::FindAndConsume(&rest, assignment, &name, &value);) {
      // An ordinary word, such as "postgres", is likely to be a name in the stack too.
      if (!value.starts_with('/') && isSecretName(name) && !RE2::FullMatch(value, "[a-z]*"))
        add(value);
    }
  }
}

std::string Redaction::apply(std::string text) const {
  for (const std::string& each : secrets_) text = replaced(std::move(text), each, "***");
  if (text.contains("://")) RE2::GlobalReplace(&text, R"((://[^/:@\s]*):[^/@\s]+@)", "\\1:***@");
  return text;
}

}  // namespace apps
