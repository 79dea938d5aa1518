// The encodings of text files. The bytes are those of iconv.

#include "base/text_file.h"

#include <criterion/criterion.h>

#include "base/api_error.h"
#include "base/yaml.h"
#include "base/yaml_tree.h"

namespace {

// "a: é😀\r\n"
constexpr std::string_view settingInUtf8 = "a: \xC3\xA9\xF0\x9F\x98\x80\r\n",
                           settingWithMark = "\xEF\xBB\xBF\x61: \xC3\xA9\xF0\x9F\x98\x80\r\n",
                           settingInUtf16le{"\xFF\xFE\x61\0:\0 \0\xE9\0\x3D\xD8\0\xDE\r\0\n\0", 18},
                           settingInUtf16be{"\xFE\xFF\0a\0:\0 \0\xE9\xD8\x3D\xDE\0\0\r\0\n", 18};

std::string textOrRefusal(std::string_view bytes) {
  try {
    return std::string(base::utf8Text(bytes, "f"));
  } catch (const base::ApiError& error) {
    return error.what();
  }
}

}  // namespace

Test(text_file, a_mark_is_dropped_and_another_encoding_is_named) {
  const std::pair<std::string_view, std::string_view> rows[] = {
      {"", ""},
      {settingInUtf8, settingInUtf8},
      {settingWithMark, settingInUtf8},
      {"# f\xFCr\na=1 # \xE9", "# f\xFCr\na=1 # \xE9"},
      {settingInUtf16le, "f is in UTF-16; save it as UTF-8"},
      {settingInUtf16be, "f is in UTF-16; save it as UTF-8"},
      {{"\xFF\xFE\0\0a\0\0\0", 8}, "f is in UTF-32; save it as UTF-8"},
      {{"\0\0\xFE\xFF\0\0\0a", 8}, "f is in UTF-32; save it as UTF-8"},
      {settingInUtf16le.substr(2), "f is not UTF-8 text in line 1; save it as UTF-8"},
      {"a=1\r\n\r\nb=\xE9", "f is not UTF-8 text in line 3; save it as UTF-8"},
  };
  for (const auto& [bytes, wanted] : rows)
    cr_expect(textOrRefusal(bytes) == wanted, "%s", textOrRefusal(bytes).c_str());
}

Test(text_file, settings_are_utf8) {
  const base::YamlFile flat = base::parseYaml(settingWithMark, "f");
  cr_assert(flat.problems.empty() && flat.entries.size() == 1);
  cr_expect(flat.entries[0].key == "a" && flat.entries[0].values.at(0).text == "é😀");
  cr_expect(base::parseYaml(settingInUtf16le, "f").problems ==
            std::vector<std::string>{"f is in UTF-16; save it as UTF-8"});
}

Test(text_file, a_compose_file_has_any_encoding_that_yaml_allows) {
  for (const auto each : {settingInUtf8, settingWithMark, settingInUtf16le, settingInUtf16be})
    cr_expect(base::parseYamlFile(each, "f")["a"].text == "é😀");
  cr_expect(base::parseYamlFile("\xEF\xBB\xBF\x61: 1\nb: 2\n", "f")["b"].text == "2");
}
