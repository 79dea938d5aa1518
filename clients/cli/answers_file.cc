#include "clients/cli/answers_file.h"

#include <algorithm>
#include <charconv>
#include <stdexcept>

namespace cli {
namespace {

class AnswersParser {
 public:
  explicit AnswersParser(std::string_view text) {
    for (size_t i = 0; i < text.size(); i++) {
      if (text.compare(i, 2, "\r\n") != 0) text_ += text[i] == '\r' ? '\n' : text[i];
    }
    text_ += '\n';  // so that every search for the end of a line succeeds
  }

  Answers parse() {
    Answers answers;
    while ((at_ = text_.find_first_not_of(" \t\n", at_)) != text_.npos) {
      start_ = at_;
      if (text_[at_] != '#') {
        const std::string key = readKey();
        answers[key] = readValue();
      }
      at_ = text_.find('\n', at_);
    }
    return answers;
  }

 private:
  [[noreturn]] void fail(const std::string& why) const {
    const auto line = 1 + std::ranges::count(std::string_view(text_).substr(0, start_), '\n');
    throw std::runtime_error("line " + std::to_string(line) + " of the answers " + why);
  }

  void skipSpaces() { at_ = text_.find_first_not_of(" \t", at_); }

  std::string readWord() {
    const size_t end = text_.find_first_of(" \t\n=", at_);
    std::string word = text_.substr(at_, end - at_);
    at_ = end;
    skipSpaces();
    return word;
  }

  std::string readKey() {
    std::string key = readWord();
    if (key == "export" && text_[at_] != '=') key = readWord();
    if (key.empty() || text_[at_++] != '=') fail("is not KEY=VALUE");
    return key;
  }

  std::string readValue() {
    const size_t first = at_;
    skipSpaces();
    if (text_[at_] == '"' || text_[at_] == '\'') return readQuoted();
    std::string value = text_.substr(first, text_.find('\n', first) - first);
    value.resize(std::min({value.find(" #"), value.find("\t#"), value.size()}));
    value.resize(value.find_last_not_of(" \t") + 1);
    return value.erase(0, at_ - first);
  }

  std::string readQuoted() {
    const char quote = text_[at_++];
    std::string value;
    while (at_ < text_.size() && text_[at_] != quote) {
      const char next = text_[at_++];
      value += next == '\\' && quote == '"' ? readEscape() : next;
    }
    if (at_++ == text_.size()) fail("has no closing quote");
    skipSpaces();
    if (text_[at_] != '\n' && text_[at_] != '#') fail("has text after its closing quote");
    return value;
  }

  // A backslash that starts no escape sequence stands for itself.
  char readEscape() {
    constexpr std::string_view names = "nrt\"\\", values = "\n\r\t\"\\";
    if (const size_t known = names.find(text_[at_]); known != names.npos) {
      at_++;
      return values[known];
    }
    unsigned char byte = 0;
    const char* digits = text_.data() + at_ + 1;
    if (text_[at_] != 'x' || at_ + 3 > text_.size() ||
        std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2)
      return '\\';
    at_ += 3;
    return static_cast<char>(byte);
  }

  std::string text_;
  size_t at_ = 0, start_ = 0;  // the next character, and the start of the current answer
};

std::string quotedAnswer(const std::string& value) {
  constexpr std::string_view hexDigits = "0123456789abcdef";
  std::string text;
  for (const char each : value) {
    const auto byte = static_cast<unsigned char>(each);
    if (each == '\n') {
      text += "\\n";
    } else if (byte < ' ' || byte == 0x7F) {
      text += {'\\', 'x', hexDigits[byte / 16], hexDigits[byte % 16]};
    } else {
      if (each == '"' || each == '\\') text += '\\';
      text += each;
    }
  }
  return text == value && value.find_first_of(" '") == value.npos ? text : '"' + text + '"';
}

}  // namespace

Answers parseAnswersFile(std::string_view text) {
  return AnswersParser(text).parse();
}

std::string formatAnswersFile(const Answers& answers) {
  std::string text;
  for (const auto& [key, value] : answers) text += key + "=" + quotedAnswer(value) + "\n";
  return text;
}

}  // namespace cli
