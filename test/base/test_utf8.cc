// The valid and invalid sequences are those of RFC 3629.

#include "base/utf8.h"

#include <criterion/criterion.h>

Test(utf8, each_invalid_byte_is_replaced) {
  const std::pair<std::string_view, std::string_view> rows[] = {
      {"", ""},
      {"aé€😀\xF4\x8F\xBF\xBF", "aé€😀\xF4\x8F\xBF\xBF"},
      {{"a\0", 2}, {"a\0", 2}},
      {"\x80z", "\uFFFDz"},
      {"\xC0\xAF", "\uFFFD\uFFFD"},                      // overlong
      {"\xED\xA0\x80", "\uFFFD\uFFFD\uFFFD"},            // a surrogate
      {"\xF4\x90\x80\x80", "\uFFFD\uFFFD\uFFFD\uFFFD"},  // beyond U+10FFFF
      {"a\xE2\x82", "a\uFFFD\uFFFD"},                    // cut off
  };
  for (const auto& [bytes, wanted] : rows) {
    cr_expect(base::repairedUtf8(bytes) == wanted, "%s", wanted.data());
    cr_expect_eq(base::isText(bytes), bytes == wanted && !bytes.contains('\0'));
  }
}

Test(utf8, shortened_text_has_only_whole_characters) {
  const std::string_view starts[] = {"", "a", "a", "aé", "aé", "aé", "aé€", "aé€"};
  for (size_t limit = 0; const std::string_view wanted : starts)
    cr_expect(base::truncatedUtf8("aé€", limit++) == wanted);
}
