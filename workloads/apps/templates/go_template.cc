#include "workloads/apps/templates/go_template.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>
#include <vector>

#include "workloads/apps/templates/go_syntax.h"
#include "workloads/apps/templates/importing.h"

namespace templates::go {
namespace {

constexpr size_t maxSteps = 100'000, bytesPerStep = 64;

struct Value {
  enum class Kind { text, number, boolean, sequence };
  Kind kind = Kind::text;
  int64_t number = 0;  // also a boolean, and the length of the sequence 0, 1, 2, ...
  std::string text = {};
  bool containsAnswer = false;
  std::string variable = {};  // set if the text is exactly this variable's answer

  bool isTrue() const { return kind == Kind::text ? !text.empty() : number != 0; }
};

Value boolean(bool truth) {
  return {Value::Kind::boolean, truth};
}

// Like Sprig's atoi, returns 0 for a text that is not a number.
Value parsedNumber(std::string_view text) {
  int64_t number = 0;
  const char* end = text.data() + text.size();
  return {Value::Kind::number, std::from_chars(text.data(), end, number).ptr == end ? number : 0};
}

class Renderer {
 public:
  Renderer(std::string_view file, const Answers& answers, std::string_view stack)
      : file_(file), answers_(answers), stack_(stack) {}

  std::string render(const std::vector<Node>& nodes) {
    run(nodes);
    return std::move(output_);
  }

 private:
  void run(const std::vector<Node>& nodes) {
    spend(1);
    for (const Node& node : nodes) {
      line_ = node.line;
      switch (node.kind) {
        case Node::Kind::text:
          write(node.text);
          break;
        case Node::Kind::output:
          print(evaluate(node.expression));
          break;
        case Node::Kind::condition:
          run(evaluate(node.expression).isTrue() ? node.body : node.otherwise);
          break;
        case Node::Kind::range:
          repeat(node);
          break;
      }
    }
  }

  void repeat(const Node& node) {
    const Value sequence = evaluate(node.expression);
    if (sequence.kind != Value::Kind::sequence) fail("range supports only the result of until");
    if (sequence.number == 0) run(node.otherwise);
    for (int64_t index = 0; index < sequence.number; index++) {
      for (const std::string& name : node.variables) variables_.emplace_back(name, index);
      run(node.body);
      variables_.resize(variables_.size() - node.variables.size());
    }
  }

  void print(const Value& value) {
    if (!value.variable.empty()) return write("${" + value.variable + "}");
    if (value.containsAnswer) fail("text that is computed from an answer cannot be printed");
    write(textOf(value));
  }

  void write(std::string_view text) {
    spend(1);
    if (output_.size() + text.size() > docker::maxProjectBytes)
      fail("the output is larger than 512 KiB");
    output_ += text;
  }

  Value evaluate(const Expression& expression) {
    Value value = valueOf(expression);
    spend(1 + (expression.text.size() + value.text.size()) / bytesPerStep);
    return value;
  }

  Value valueOf(const Expression& expression) {
    const std::string& text = expression.text;
    switch (expression.kind) {
      case Expression::Kind::text:
        return {.text = text};
      case Expression::Kind::number:
        return parsedNumber(text);
      case Expression::Kind::boolean:
        return boolean(text == "true");
      case Expression::Kind::answer:
        return {
            .text = importing::answerTo(answers_, text), .containsAnswer = true, .variable = text};
      case Expression::Kind::stackName:
        return {.text = std::string(stack_)};
      case Expression::Kind::variable:  // the parser has checked that it is declared
        return {Value::Kind::number,
                std::find_if(variables_.rbegin(), variables_.rend(), [&](const auto& each) {
                  return each.first == text;
                })->second};
      case Expression::Kind::call:
        break;
    }
    std::vector<Value> arguments;
    arguments.reserve(expression.arguments.size());
    for (const Expression& each : expression.arguments) arguments.push_back(evaluate(each));
    return call(text, arguments);
  }

  Value call(const std::string& name, const std::vector<Value>& arguments) {
    const Value& first = arguments.front();
    if (name == "not") return boolean(!first.isTrue());
    if (name == "and" || name == "or") {
      const auto decisive = std::ranges::find(arguments, name == "or", &Value::isTrue);
      return decisive == arguments.end() ? arguments.back() : *decisive;
    }
    if (name == "eq" || name == "ne") {
      bool isEqual = false;
      for (size_t i = 1; i < arguments.size(); i++) {
        if (arguments[i].kind != first.kind) fail(name + " compares values of different types");
        isEqual |= arguments[i].text == first.text && arguments[i].number == first.number;
      }
      return boolean(isEqual == (name == "eq"));
    }
    if (name == "until") {
      if (first.kind != Value::Kind::number) fail("until takes a number; use atoi");
      return {Value::Kind::sequence, std::max<int64_t>(first.number, 0)};
    }
    if (name == "atoi") return parsedNumber(textOf(first));
    if (name == "printf") return formatted(arguments);
    const std::string part = textOf(first), whole = textOf(arguments.back());
    spend(part.size() * whole.size() / (bytesPerStep * bytesPerStep));
    return boolean(whole.contains(part));
  }

  Value formatted(const std::vector<Value>& arguments) const {
    if (arguments.front().containsAnswer) fail("the format of printf cannot be an answer");
    const std::string format = textOf(arguments.front());
    Value result;
    size_t next = 1;
    for (size_t at = 0; at < format.size(); at++) {
      const bool isVerb = format[at] == '%';
      if (isVerb) at++;
      if (!isVerb || format[at] == '%') {
        result.text += format[at];
        continue;
      }
      size_t length = format.npos;
      if (format[at] == '.') {
        const char* start = format.data();
        at = std::from_chars(start + at + 1, start + format.size(), length).ptr - start;
      }
      if (format[at] != 's' && (format[at] != 'd' || length != format.npos))
        fail("printf supports only %s, %.Ns and %d");
      if (next == arguments.size()) fail("printf has too few arguments");
      result.text += textOf(arguments[next]).substr(0, length);
      result.containsAnswer |= arguments[next++].containsAnswer;
    }
    return result;
  }

  std::string textOf(const Value& value) const {
    if (value.kind == Value::Kind::sequence) fail("the result of until is only for range");
    if (value.kind == Value::Kind::boolean) return value.number ? "true" : "false";
    return value.kind == Value::Kind::number ? std::to_string(value.number) : value.text;
  }

  void spend(size_t steps) {
    steps_ += steps;
    if (steps_ > maxSteps) fail("the template takes more than 100,000 steps");
  }
  [[noreturn]] void fail(const std::string& reason) const { failAt(file_, line_, reason); }

  std::string_view file_;
  const Answers& answers_;
  std::string_view stack_;
  std::vector<std::pair<std::string_view, int64_t>> variables_;  // the innermost last
  std::string output_;
  size_t line_ = 1, steps_ = 0;
};

}  // namespace
}  // namespace templates::go

namespace templates {

void checkGoTemplate(std::string_view text, std::string_view file) {
  go::parse(text, file);
}

std::string renderGoTemplate(std::string_view text, std::string_view file, const Answers& answers,
                             std::string_view stack) {
  return go::Renderer(file, answers, stack).render(go::parse(text, file));
}

}  // namespace templates
