#include "workloads/apps/templates/importing.h"

#include <cctype>
#include <utility>

#include "base/api_error.h"
#include "base/text.h"
#include "base/text_file.h"

namespace templates::importing {

void refuse(const std::string& reason) {
  throw base::ApiError(400, reason);
}

std::string_view requiredFile(const docker::Files& files, const std::string& path) {
  const auto file = files.find(path);
  if (file == files.end()) refuse(path + " is missing");
  if (file->second.size() > docker::maxProjectBytes) refuse(path + " is larger than 512 KiB");
  return base::withoutByteOrderMark(file->second);
}

std::string variableName(std::string_view text) {
  std::string name;
  for (const unsigned char each : text) name += std::isalnum(each) ? static_cast<char>(each) : '_';
  return name.empty() || std::isdigit(name.front()) ? "_" + name : name;
}

std::string templateName(std::string_view text) {
  std::string name;
  for (const unsigned char each : text) {
    if (std::isalnum(each)) {
      name += static_cast<char>(std::tolower(each));
    } else if (!name.empty() && name.back() != '-') {
      name += '-';
    }
  }
  if (name.ends_with('-')) name.pop_back();
  return name;
}

Question textQuestion(std::string variable, std::string defaultAnswer) {
  Question question{.variable = std::move(variable), .defaultAnswer = std::move(defaultAnswer)};
  const std::string name = base::lowered(question.variable);
  bool isSecret = name.contains("password") || name.contains("secret");
  for (const char* ending : {"pass", "passwd", "pwd", "token", "key"})
    isSecret = isSecret || name.ends_with(ending);
  if (question.defaultAnswer.contains('\n')) {
    question.type = Question::Type::multiline;
  } else if (isSecret) {
    question.type = Question::Type::password;
  }
  return question;
}

std::string answerTo(const Answers& answers, const std::string& variable) {
  const auto answer = answers.find(variable);
  return answer == answers.end() ? "" : answer->second;
}

}  // namespace templates::importing
