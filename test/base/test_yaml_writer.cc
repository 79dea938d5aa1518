#include <criterion/criterion.h>

#include "base/yaml_writer.h"

// YAML 1.1 reads these words as booleans, numbers or null, and "a: b" as a mapping.
Test(yaml_writer, a_string_stays_a_string) {
  const rapidjson::Document json = base::parseJson(
      R"({"web":{"ports":["80:80","No","1e3","","a: b","x\ny","nginx:1.27"],"n":2,"on":true,"e":{}}})");
  const std::string yaml = base::toYaml(json);
  cr_expect_eq(yaml, R"(web:
  ports:
  - "80:80"
  - "No"
  - "1e3"
  - ""
  - 'a: b'
  - "x\ny"
  - nginx:1.27
  "n": 2
  "on": true
  e: {}
)",
               "%s", yaml.c_str());
}

Test(yaml_writer, bytes_that_are_not_text_are_kept) {
  cr_expect_eq(base::toYaml(base::parseJson("{\"a\":\"\xff\"}")), "a: !!binary \"/w==\"\n");
}
