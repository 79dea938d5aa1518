#include "workloads/apps/templates/go_syntax.h"

#include <algorithm>
#include <utility>

#include "labels/text.h"
#include "workloads/apps/templates/importing.h"

namespace templates::go {
namespace {

constexpr size_t maxDepth = 32, maxTokens = 256;
constexpr std::string_view spaces = " \t\r\n";

struct Function {
  std::string_view name;
  size_t minArguments, maxArguments;
};
constexpr Function functions[] = {{"eq", 2, maxTokens}, {"ne", 2, 2},   {"and", 1, maxTokens},
                                  {"or", 1, maxTokens}, {"not", 1, 1},  {"printf", 1, maxTokens},
                                  {"contains", 2, 2},   {"atoi", 1, 1}, {"until", 1, 1}};

const Function* functionNamed(std::string_view name) {
  const Function* found = std::ranges::find(functions, name, &Function::name);
  return found == std::end(functions) ? nullptr : found;
}

bool isIdentifier(std::string_view word) {
  return importing::variableName(word) == word;
}

class Parser {
 public:
  Parser(std::string_view text, std::string_view file) : rest_(text), file_(file) {}

  std::vector<Node> document() {
    std::vector<Node> nodes = block(0);
    if (!peek().empty()) fail("unexpected {{" + std::string(peek()) + "}}");
    return nodes;
  }

 private:
  // Reads up to the end of the text, or up to an `else` or `end`, which is then the next token.
  std::vector<Node> block(size_t depth) {
    if (depth > maxDepth) fail("blocks are nested more than 32 levels deep");
    std::vector<Node> nodes;
    while (!rest_.empty()) {
      nodes.push_back({.line = line_, .text = readText()});
      if (rest_.empty() || !readAction()) continue;
      if (peek() == "else" || peek() == "end") break;
      if (peek() == "if" || peek() == "range") {
        nodes.push_back(control(depth));
      } else {
        nodes.push_back({.kind = Node::Kind::output, .line = line_, .expression = pipeline()});
        expectEndOfAction();
      }
    }
    return nodes;
  }

  Node control(size_t depth) {
    const bool isRange = take() == "range";
    Node node{.kind = isRange ? Node::Kind::range : Node::Kind::condition, .line = line_};
    if (isRange && std::ranges::contains(tokens_, ":=")) {
      do {
        if (!peek().starts_with('$')) fail("expected a variable before :=");
        node.variables.emplace_back(take());
      } while (node.variables.size() < 2 && accept(","));
      if (!accept(":=")) fail("range declares at most two variables");
    }
    node.expression = pipeline();
    expectEndOfAction();

    scope_.insert(scope_.end(), node.variables.begin(), node.variables.end());
    node.body = block(depth + 1);
    scope_.resize(scope_.size() - node.variables.size());
    if (accept("else")) {
      if (!isRange && peek() == "if") {
        node.otherwise.push_back(control(depth + 1));
        return node;
      }
      expectEndOfAction();
      node.otherwise = block(depth + 1);
    }
    if (!accept("end")) failAt(file_, node.line, "this block has no {{end}}");
    expectEndOfAction();
    return node;
  }

  // The limit on the tokens of an action also limits the depth of its expression.
  Expression pipeline() {
    Expression result = command({});
    while (accept("|")) result = command({std::move(result)});
    return result;
  }

  // `piped` holds the result of the previous command, if there is one.
  Expression command(std::vector<Expression> piped) {
    const Function* function = functionNamed(peek());
    if (!function) {
      const bool isGroup = peek() == "(";
      Expression value = operand();
      // Rancher's version of Go ignored the words after a group, as in `(eq a b) and c`.
      while (isGroup && hasOperand()) {
        if (!accept("and") && !accept("or")) operand();
      }
      if (hasOperand() || !piped.empty()) fail("only a function takes arguments");
      return value;
    }
    Expression call{.kind = Expression::Kind::call, .text = std::string(take())};
    while (hasOperand()) call.arguments.push_back(operand());
    if (!piped.empty()) call.arguments.push_back(std::move(piped.front()));
    const size_t count = call.arguments.size();
    if (count < function->minArguments || count > function->maxArguments)
      fail("wrong number of arguments for " + call.text);
    return call;
  }

  Expression operand() {
    using Kind = Expression::Kind;
    if (!hasOperand()) fail("a value is missing");
    if (accept("(")) {
      Expression group = pipeline();
      if (!accept(")")) fail("a parenthesis is not closed");
      return group;
    }
    const std::string word(take());
    if (word.front() == '"' || word.front() == '`') return {Kind::text, unquoted(word)};
    if (word == "true" || word == "false") return {Kind::boolean, word};
    if (word.size() < 10 && word.find_first_not_of("0123456789") == word.npos)
      return {Kind::number, word};
    if (word == ".Stack.Name") return {Kind::stackName};
    if (word.starts_with(".Values.") && isIdentifier(word.substr(8)))
      return {Kind::answer, word.substr(8)};
    if (std::ranges::contains(scope_, word)) return {Kind::variable, word};
    if (functionNamed(word)) fail("the call of " + word + " needs parentheses");
    fail(labels::shown(word) + " is not supported in templates");
  }

  std::string unquoted(std::string_view literal) const {
    std::string text;
    for (size_t at = 1; at + 1 < literal.size(); at++) {
      if (literal[at] != '\\' || literal.front() == '`') {
        text += literal[at];
        continue;
      }
      const size_t escape = std::string_view("\"\\nt").find(literal[++at]);
      if (escape == literal.npos) fail(R"(only the escapes \", \\, \n and \t are supported)");
      text += "\"\\\n\t"[escape];
    }
    return text;
  }

  // Reads up to the next action.
  std::string readText() {
    std::string_view text = advance(rest_.find("{{"));
    if (opensWithTrim()) text = text.substr(0, text.find_last_not_of(spaces) + 1);
    return std::string(text);
  }

  // Splits the next action into tokens. Returns false for a comment.
  bool readAction() {
    advance(opensWithTrim() ? 4 : 2);
    tokens_.clear();
    next_ = 0;
    const bool isComment = rest_.starts_with("/*");
    if (isComment) {
      const size_t end = rest_.find("*/", 2);
      if (end == rest_.npos) fail("a comment is not closed");
      advance(end + 2);
    }
    while (true) {
      const bool trims = !skipSpaces().empty() && rest_.starts_with("-}}");
      if (trims || rest_.starts_with("}}")) {
        advance(trims ? 3 : 2);
        if (trims) skipSpaces();
        return !isComment;
      }
      if (rest_.empty() || isComment) fail("an action is not closed");
      if (tokens_.size() == maxTokens) fail("an action has more than 256 words");
      tokens_.push_back(advance(tokenLength()));
    }
  }

  size_t tokenLength() const {
    const char first = rest_.front();
    if (rest_.starts_with(":=")) return 2;
    if (first == '"' || first == '`') {
      for (size_t at = 1; at < rest_.size(); at++) {
        if (rest_[at] == first) return at + 1;
        if (rest_[at] == '\\' && first == '"') at++;
      }
      fail("a string is not closed");
    }
    return std::max<size_t>(1, rest_.find_first_of(" \t\r\n()|,:}\"`"));
  }

  bool opensWithTrim() const {
    return rest_.size() > 3 && rest_.starts_with("{{-") && spaces.contains(rest_[3]);
  }
  std::string_view skipSpaces() { return advance(rest_.find_first_not_of(spaces)); }
  std::string_view advance(size_t length) {
    const std::string_view passed = rest_.substr(0, length);
    rest_.remove_prefix(passed.size());
    line_ += std::ranges::count(passed, '\n');
    return passed;
  }

  std::string_view peek() const { return next_ < tokens_.size() ? tokens_[next_] : ""; }
  std::string_view take() { return tokens_[next_++]; }
  bool accept(std::string_view token) {
    if (peek() != token) return false;
    next_++;
    return true;
  }
  bool hasOperand() const { return !peek().empty() && peek() != ")" && peek() != "|"; }
  void expectEndOfAction() const {
    if (!peek().empty()) fail("unexpected " + labels::shown(peek()));
  }
  [[noreturn]] void fail(const std::string& reason) const { failAt(file_, line_, reason); }

  std::string_view rest_, file_;
  size_t line_ = 1;
  std::vector<std::string_view> tokens_;  // of the current action
  size_t next_ = 0;
  std::vector<std::string> scope_;  // the variables of the enclosing ranges
};

}  // namespace

std::vector<Node> parse(std::string_view text, std::string_view file) {
  return Parser(text, file).document();
}

void failAt(std::string_view file, size_t line, const std::string& reason) {
  importing::refuse(std::string(file) + ", line " + std::to_string(line) + ": " + reason);
}

}  // namespace templates::go
