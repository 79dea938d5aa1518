#include "docker/env_file.h"

#include <algorithm>
#include <cctype>

#include "base/api_error.h"

namespace docker {

std::string envFileOf(const Variables& variables) {
  const auto isAllowed = [](unsigned char each) {
    return std::isalnum(each) || each == '_' || each == '.' || each == '-';
  };
  std::string file;
  for (const auto& [name, value] : variables) {
    if (name.empty() || !std::ranges::all_of(name, isAllowed))
      throw base::ApiError(400, "a variable's name must have only letters, digits and \"_.-\"");
    file += name + "=\"";
    for (const char each : value) {
      if (each == '\\' || each == '"' || each == '$' || each == '\n' || each == '\r') file += '\\';
      file += each == '\n' ? 'n' : each == '\r' ? 'r' : each;
    }
    file += "\"\n";
  }
  return file;
}

}  // namespace docker
