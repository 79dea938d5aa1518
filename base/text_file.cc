#include "base/text_file.h"

#include <string>

#include "base/api_error.h"
#include "base/utf8.h"

namespace base {
namespace {

[[noreturn]] void refuseEncoding(std::string_view name, const std::string& cause) {
  throw ApiError(400, std::string(name) + " " + cause + "; save it as UTF-8");
}

}  // namespace

std::string_view withoutByteOrderMark(std::string_view text) {
  return text.starts_with("\xEF\xBB\xBF") ? text.substr(3) : text;
}

void refuseWideEncoding(std::string_view bytes, std::string_view name) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv))
    refuseEncoding(name, "is in UTF-32");
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF"))
    refuseEncoding(name, "is in UTF-16");
}

std::string_view utf8Text(std::string_view bytes, std::string_view name) {
  refuseWideEncoding(bytes, name);
  size_t number = 1;
  for (size_t at = 0; at < bytes.size(); number++) {
    const std::string_view line = bytes.substr(at, bytes.find('\n', at) - at);
    if (line.contains('\0') || !isText(line.substr(0, line.find('#'))))
      refuseEncoding(name, "is not UTF-8 text in line " + std::to_string(number));
    at += line.size() + 1;
  }
  return withoutByteOrderMark(bytes);
}

}  // namespace base
