// The encodings of text files. The bytes are those of iconv.

#include "base/text_file.h"

#include <criterion/criterion.h>

#include "base/yaml.h"
#include "base/yaml_tree.h"

namespace {

// "a: é😀\r\n"
const std::string_view encodedSettings[] = {
    "a: \xC3\xA9\xF0\x9F\x98\x80\r\n",
    "\xEF\xBB\xBF\x61: \xC3\xA9\xF0\x9F\x98\x80\r\n",
    {"\xFF\xFE\x61\0:\0 \0\xE9\0\x3D\xD8\0\xDE\r\0\n\0", 18},
    {"\xFE\xFF\0a\0:\0 \0\xE9\xD8\x3D\xDE\0\0\r\0\n", 18}};

}  // namespace

Test(text_file, a_byte_order_mark_selects_the_encoding) {
  for (const std::string_view each : encodedSettings)
    cr_expect(base::decodeTextFile(each) == encodedSettings[0]);
}

Test(text_file, invalid_utf16_is_not_changed) {
  for (const char* each :
       {"", "\xFF", "\xFF\xFE\x61", "\xFF\xFE\x3D\xD8", "\xFE\xFF\xDE\x01\x01\x61"})
    cr_expect(base::decodeTextFile(each) == each);
}

Test(text_file, yaml_is_read_in_each_encoding) {
  for (const std::string_view each : encodedSettings) {
    const base::YamlFile flat = base::parseYaml(each, "f");
    cr_assert(flat.problems.empty() && flat.entries.size() == 1);
    cr_expect(flat.entries[0].key == "a" && flat.entries[0].values.at(0).text == "é😀");
    cr_expect(base::parseYamlFile(each, "f")["a"].text == "é😀");
  }
}
