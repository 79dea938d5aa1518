#pragma once

// A question that a template asks. Its answer is text, and becomes the value of a variable.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "docker/compose_project.h"

namespace templates {

using Answers = docker::Variables;

struct Question {
  enum class Type {
    string,
    integer,
    boolean,
    enumeration,
    password,
    multiline,
    service,
    certificate,
    hostname
  };
  // How a missing answer is generated, once for each stack.
  enum class Generator {
    none,
    alphanumeric,  // `length` lowercase letters and digits
    hex,           // `length` digits
    base64,        // of `length` bytes
    uuid,
    port,
    unixTime,  // the present time in seconds
  };

  std::string variable;
  Type type = Type::string;
  std::string label = {}, description = {};
  std::string defaultAnswer = {};
  bool isRequired = false;
  std::vector<std::string> options = {};
  std::optional<int64_t> min = {}, max = {};  // of an integer, or of the length of a text
  std::string pattern = {};                   // RE2, for the whole answer
  Generator generator = Generator::none;
  size_t length = 0;
  std::string profile = {};  // the Compose profile that a boolean enables
};

}  // namespace templates
