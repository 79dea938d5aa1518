#include "base/text_file.h"

#include <string>

#include "base/api_error.h"
#include "base/utf8.h"

namespace base {

std::string_view withoutByteOrderMark(std::string_view text) {
  return text.starts_with("\xEF\xBB\xBF") ? text.substr(3) : text;
}

std::string_view utf8Text(std::string_view bytes, std::string_view name) {
  using namespace std::string_view_literals;
  const auto refuse = [&](const std::string& cause) {
    throw ApiError(400, std::string(name) + " " + cause + "; save it as UTF-8");
  };
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv))
    refuse("is in UTF-32");
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) refuse("is in UTF-16");
  size_t number = 1;
  for (size_t at = 0; at < bytes.size(); number++) {
    const std::string_view line = bytes.substr(at, bytes.find('\n', at) - at);
    if (line.contains('\0') || !isText(line.substr(0, line.find('#'))))
      refuse("is not UTF-8 text in line " + std::to_string(number));
    at += line.size() + 1;
  }
  return withoutByteOrderMark(bytes);
}

}  // namespace base
