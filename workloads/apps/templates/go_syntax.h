#pragma once

// The syntax tree of a Go template (go_template.h), and its parser. Pure.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace templates::go {

// A pipeline `a | f b` is stored as the call `f b a`.
struct Expression {
  enum class Kind { text, number, boolean, answer, stackName, variable, call };
  Kind kind = Kind::text;
  std::string text = {};  // a literal, or the name of an answer, a variable or a function
  std::vector<Expression> arguments = {};
};

struct Node {
  enum class Kind { text, output, condition, range };
  Kind kind = Kind::text;
  size_t line = 0;
  std::string text = {};
  Expression expression = {};
  std::vector<std::string> variables = {};  // that a range declares
  std::vector<Node> body = {}, otherwise = {};
};

// Throws base::ApiError.
std::vector<Node> parse(std::string_view text, std::string_view file);

[[noreturn]] void failAt(std::string_view file, size_t line, const std::string& reason);

}  // namespace templates::go
