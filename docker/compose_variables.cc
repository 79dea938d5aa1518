#include "docker/compose_variables.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/text_file.h"

namespace docker {
namespace {

bool isVariableCharacter(char character) {
  return std::isalnum(static_cast<unsigned char>(character)) || character == '_';
}

std::string takeVariableName(std::string_view& text) {
  if (text.empty() || std::isdigit(static_cast<unsigned char>(text.front()))) return {};
  std::string name(text.begin(), std::ranges::find_if_not(text, isVariableCharacter));
  text.remove_prefix(name.size());
  return name;
}

// Returns the position of the brace that closes an open one, or that of the last closing brace.
size_t closingBraceOf(std::string_view text) {
  size_t open = 1;
  for (size_t at = 0; at < text.size(); at++) {
    if (text[at] == '{') open++;
    if (text[at] == '}' && --open == 0) return at;
  }
  return text.rfind('}');
}

class Interpolation {
 public:
  Interpolation(const VariableLookup& lookup, size_t limit) : lookup_(lookup), limit_(limit) {}

  // Appends the expanded text to the result, unless it only looks the names up.
  bool expand(std::string_view text, bool isUsed, int depth) {
    constexpr int maxDepth = 16;
    if (depth > maxDepth) return false;
    for (size_t dollar = 0; (dollar = text.find('$')) != text.npos;) {
      if (!append(text.substr(0, dollar), isUsed)) return false;
      text.remove_prefix(dollar + 1);
      if (text.starts_with('{')) {
        text.remove_prefix(1);
        const size_t end = closingBraceOf(text);
        if (end == text.npos || !expandBraces(text.substr(0, end), isUsed, depth)) return false;
        text.remove_prefix(end + 1);
      } else if (const std::string name = takeVariableName(text); !name.empty()) {
        if (!append(lookup_(name).value_or(""), isUsed)) return false;
      } else {
        if (text.starts_with('$')) text.remove_prefix(1);
        if (!append("$", isUsed)) return false;
      }
    }
    return append(text, isUsed);
  }

  std::string takeResult() { return std::move(result_); }

 private:
  bool expandBraces(std::string_view text, bool isUsed, int depth) {
    const std::string name = takeVariableName(text);
    if (name.empty()) return false;
    const std::optional<std::string_view> value = lookup_(name);
    if (text.empty()) return append(value.value_or(""), isUsed);
    const bool hasColon = text.starts_with(':');
    if (hasColon) text.remove_prefix(1);
    if (text.find_first_of("-+?") != 0) return false;
    const bool isSet = value && !(hasColon && value->empty());
    const bool usesWord = text.front() == (isSet ? '+' : '-');
    return expand(text.substr(1), isUsed && usesWord, depth + 1) &&
           append(value.value_or(""), isUsed && !usesWord);
  }

  bool append(std::string_view text, bool isUsed) {
    if (!isUsed) return true;
    if (result_.size() + text.size() > limit_) return false;
    result_ += text;
    return true;
  }

  const VariableLookup& lookup_;
  const size_t limit_;
  std::string result_;
};

struct EnvStatement {
  size_t offset = 0;  // of the name in the file
  std::string name = {};
  // To be interpolated. Without it, the variable comes from the environment.
  std::optional<std::string> value = {};
};

// Splits a .env file into its statements.
class EnvScanner {
 public:
  explicit EnvScanner(std::string_view text)
      : text_(text), at_(text.size() - base::withoutByteOrderMark(text).size()) {}

  // Returns nothing at the end of the file, and at an invalid statement.
  std::optional<EnvStatement> next() {
    for (skip(spaces); rest().starts_with('#'); skip(spaces)) takeUntil("\n");
    start_ = at_;
    if (rest().empty()) return std::nullopt;
    if (rest().starts_with("export ") || rest().starts_with("export\t")) {
      takeUntil(blanks);
      skip(blanks);
    }
    EnvStatement statement{at_};
    statement.name = withoutTrailingSpace(takeUntil("=:\n"));
    if (!std::ranges::all_of(statement.name, isNameCharacter)) return std::nullopt;
    if (rest().empty() || text_[at_++] == '\n') return statement;
    skip(blanks);
    if (rest().starts_with('"') || rest().starts_with('\'')) {
      statement.value = takeQuoted();
      if (!statement.value) return std::nullopt;
    } else {
      const std::string_view line = takeUntil("\n");
      statement.value = withoutTrailingSpace(line.substr(0, line.find(" #")));
    }
    return statement;
  }

  // After next() has returned nothing.
  bool isAtEnd() const { return start_ == text_.size(); }
  // Of the last statement.
  std::string line() const {
    return std::to_string(1 + std::ranges::count(text_.substr(0, start_), '\n'));
  }

 private:
  static constexpr std::string_view spaces = "\n \t\v\f\r", blanks = spaces.substr(1);

  static bool isNameCharacter(char character) {
    return isVariableCharacter(character) || static_cast<unsigned char>(character) >= 0x80 ||
           std::string_view(".-[]").contains(character);
  }

  static std::string withoutTrailingSpace(std::string_view text) {
    return std::string(text.substr(0, text.find_last_not_of(spaces) + 1));
  }

  std::string_view rest() const { return text_.substr(at_); }

  void skip(std::string_view characters) {
    at_ = std::min(text_.find_first_not_of(characters, at_), text_.size());
  }

  std::string_view takeUntil(std::string_view characters) {
    const std::string_view taken = rest().substr(0, rest().find_first_of(characters));
    at_ += taken.size();
    return taken;
  }

  // A dollar sign that stands for itself is doubled.
  std::optional<std::string> takeQuoted() {
    constexpr std::string_view escapes = "abfnrtv\\$", escaped = "\a\b\f\n\r\t\v\\$";
    const char quote = text_[at_++];
    std::string value;
    while (at_ < text_.size()) {
      char character = text_[at_++];
      if (character == quote) return value;
      bool isLiteral = quote == '\'';
      if (character == '\\' && at_ < text_.size()) {
        character = text_[at_++];
        if (const size_t known = escapes.find(character); !isLiteral && known != escapes.npos) {
          character = escaped[known];
        } else if (character != quote) {
          value += '\\';
        }
        isLiteral = true;
      }
      value.append(isLiteral && character == '$' ? 2 : 1, character);
    }
    return std::nullopt;
  }

  const std::string_view text_;
  size_t at_, start_ = 0;
};

}  // namespace

std::optional<std::string_view> findVariable(const Variables& variables, const std::string& name) {
  const auto found = variables.find(name);
  if (found == variables.end()) return std::nullopt;
  return found->second;
}

std::optional<std::string> interpolate(std::string_view text, const VariableLookup& lookup,
                                       size_t limit) {
  Interpolation interpolation(lookup, limit);
  if (!interpolation.expand(text, true, 0)) return std::nullopt;
  return interpolation.takeResult();
}

base::Status readEnvFile(std::string_view text, const VariableLookup& overriding,
                         Variables& variables) {
  size_t room = size_t{1} << 20;
  const VariableLookup lookup = [&](const std::string& name) {
    const std::optional<std::string_view> value = overriding(name);
    return value ? value : findVariable(variables, name);
  };
  EnvScanner scanner(text);
  while (const std::optional<EnvStatement> statement = scanner.next()) {
    if (!statement->value) {
      overriding(statement->name);  // its value needs no copy, but the caller learns of the name
      continue;
    }
    std::optional<std::string> value = interpolate(*statement->value, lookup, room);
    if (!value)
      return {400, "line " + scanner.line() + " has an invalid ${...}, or its value is too long"};
    room -= value->size();
    variables[statement->name] = std::move(*value);
  }
  if (scanner.isAtEnd()) return {};
  return {400, "line " + scanner.line() + " is not NAME=VALUE, or has no closing quote"};
}

std::string hideAssignments(std::string_view text, const Variables& overriding) {
  std::string result;
  size_t copied = 0;
  EnvScanner scanner(text);
  while (const std::optional<EnvStatement> statement = scanner.next()) {
    if (!statement->value || !overriding.contains(statement->name)) continue;
    result.append(text.substr(copied, statement->offset - copied)).append("_overridden_");
    copied = statement->offset;
  }
  return result.append(text.substr(copied));
}

}  // namespace docker
