#pragma once

// Describes routes as an OpenAPI 3.0 document, and that document as Markdown. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "base/fields.h"

namespace api {

struct Operation {
  std::string_view method, pattern;
  // As in "all:boolean&node!": a parameter without a type is a string, and "!" marks a required
  // one.
  std::string_view query;
  std::string_view action, help;
  int status = 200;
  const base::JsonType* request = nullptr;
  const base::JsonType* response = nullptr;
  std::string_view requestMedia = {}, responseMedia = {};  // for a body that is not one JSON value
};

// Throws std::logic_error if one struct is part of both a request and a response, because their
// members are required by different rules.
std::string openApiDocument(std::vector<Operation> operations);

// Returns a table of the routes, and one for each type.
std::string markdownReference(std::string_view document);

}  // namespace api
