#include "workloads/apps/templates/answers.h"

#include <openssl/rand.h>
#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <set>
#include <stdexcept>

#include "base/api_error.h"
#include "base/base64.h"
#include "base/spelling.h"
#include "base/text.h"
#include "base/utf8.h"
#include "base/wall_clock.h"

namespace templates {
namespace {

// In the order of Question::Type.
constexpr std::string_view questionTypeNames[] = {"string",  "int",         "boolean",
                                                  "enum",    "password",    "multiline",
                                                  "service", "certificate", "hostname"};

std::optional<int64_t> parseAnswerInteger(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<bool> parseAnswerBoolean(std::string_view answer) {
  const std::string text = base::lowered(answer);
  for (const char* each : {"true", "yes", "y", "on", "1"}) {
    if (text == each) return true;
  }
  for (const char* each : {"false", "no", "n", "off", "0", ""}) {
    if (text == each) return false;
  }
  return std::nullopt;
}

RE2::Options answerPatternOptions() {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(int64_t{256} * 1024);
  return options;
}

bool isHostnameAnswer(const std::string& text) {
  static const RE2 form(R"(\w([\w-]*\w)?(\.\w([\w-]*\w)?)*)");
  return text.size() <= 253 && RE2::FullMatch(text, form);
}

std::string suggestSpelling(std::string_view word, const std::vector<std::string>& known) {
  const std::string near = base::nearest(word, known);
  return near.empty() ? "" : "; did you mean " + near + "?";
}

std::string answerBoundsFault(const Question& question, int64_t value, const std::string& unit) {
  if (question.min && value < *question.min)
    return "must be at least " + std::to_string(*question.min) + unit;
  if (question.max && value > *question.max)
    return "must be at most " + std::to_string(*question.max) + unit;
  return {};
}

// Returns why an answer that is not empty is invalid, such as "must be a whole number", or nothing.
std::string answerFault(const Question& question, const std::string& answer) {
  using Type = Question::Type;
  if (answer.size() > maxAnswerBytes) return "must be at most 64 KiB long";
  if (!base::isText(answer)) return "must be UTF-8 text without NUL characters";
  if (question.type == Type::boolean)
    return parseAnswerBoolean(answer) ? "" : "must be true or false";
  if (question.type == Type::enumeration && !std::ranges::contains(question.options, answer)) {
    std::string options;
    for (const std::string& each : question.options)
      options.append(options.empty() ? "" : ", ").append(each);
    return "must be one of " + options;
  }
  if (question.type == Type::hostname && !isHostnameAnswer(answer))
    return "must be a host name such as app.example.com, without a scheme, port or path";
  if (!question.pattern.empty() &&
      !RE2::FullMatch(answer, RE2(question.pattern, answerPatternOptions())))
    return "must match " + question.pattern;
  if (question.type == Type::integer) {
    const std::optional<int64_t> number = parseAnswerInteger(answer);
    return number ? answerBoundsFault(question, *number, "") : "must be a whole number";
  }
  int64_t characters = 0;
  for (const char each : answer) characters += (each & 0xC0) != 0x80;
  return answerBoundsFault(question, characters, " characters long");
}

// Reads one question. Unless it is strict, it ignores a key whose value is invalid.
class QuestionReader {
 public:
  QuestionReader(const base::YamlNode& node, bool isStrict) : node_(node), isStrict_(isStrict) {}

  Question read() {
    static const RE2 variableName("[A-Za-z_][A-Za-z0-9_]{0,127}");
    question_.variable = node_["variable"].text;
    if (!RE2::FullMatch(question_.variable, variableName))
      throw base::ApiError(400,
                           "each question needs a variable whose name has only letters, digits "
                           "and underscores, and does not start with a digit");
    if (isStrict_) checkKeys();
    question_.label = line("label");
    question_.description = line("description");
    const std::optional<bool> isRequired = parseAnswerBoolean(line("required"));
    expect(isRequired.has_value(), "required must be true or false");
    question_.isRequired = isRequired.value_or(false);
    readType();
    readConstraints();
    readDefault();
    if (isStrict_) readExtensions();
    return std::move(question_);
  }

 private:
  using Type = Question::Type;

  bool expect(bool holds, const std::string& rule) const {
    if (!holds && isStrict_)
      throw base::ApiError(400, "question " + question_.variable + ": " + rule);
    return holds;
  }

  // Returns a value without the line end of a block scalar.
  std::string line(std::string_view key) const {
    const std::string& text = node_[key].text;
    return text.substr(0, text.find_last_not_of('\n') + 1);
  }

  std::optional<int64_t> number(const std::string& key) const {
    const std::optional<int64_t> value = parseAnswerInteger(line(key));
    expect(value || !node_.has(key), key + " must be a whole number");
    return value;
  }

  void checkKeys() const {
    const std::vector<std::string> known = {"variable", "type",     "label",    "description",
                                            "default",  "required", "options",  "min",
                                            "max",      "pattern",  "generate", "profile"};
    for (const base::YamlNode& each : node_.items) {
      if (!std::ranges::contains(known, each.key))
        expect(false, "unknown key " + each.key + suggestSpelling(each.key, known));
      expect(each.key == "options" || each.kind == base::YamlNode::Kind::text,
             each.key + " must be a single value");
    }
  }

  void readType() {
    const std::string name = node_.has("type") ? line("type") : "string";
    const auto found = std::ranges::find(questionTypeNames, name);
    if (expect(found != std::end(questionTypeNames),
               "type must be string, int, boolean, enum, password, multiline, service, "
               "certificate or hostname"))
      question_.type = static_cast<Type>(found - questionTypeNames);
    if (question_.type != Type::enumeration) {
      expect(!node_.has("options"), "options needs the type enum");
      return;
    }
    for (const base::YamlNode& each : node_["options"].items) {
      if (expect(each.kind == base::YamlNode::Kind::text, "each option must be a single value"))
        question_.options.push_back(each.text);
    }
    if (!expect(!question_.options.empty(), "the type enum needs a list of options"))
      question_.type = Type::string;
  }

  void readConstraints() {
    const bool hasLengthKeys = !isStrict_ && question_.type != Type::integer;  // as in Rancher
    question_.min = number(hasLengthKeys ? "min_length" : "min");
    question_.max = number(hasLengthKeys ? "max_length" : "max");
    expect(!question_.min || !question_.max || *question_.min <= *question_.max,
           "min must not exceed max");
    const std::string pattern = line("pattern");
    if (!pattern.empty() &&
        expect(pattern.size() <= 1024 && RE2(pattern, answerPatternOptions()).ok(),
               "pattern must be a short regular expression in RE2's syntax"))
      question_.pattern = pattern;
  }

  void readDefault() {
    std::string answer =
        question_.type == Type::multiline ? node_["default"].text : line("default");
    const std::string fault = answer.empty() ? "" : answerFault(question_, answer);
    if (!expect(fault.empty(), "the default " + fault)) {
      // The template's services expect the default, so the rules yield to it.
      if (question_.type != Type::password) question_.type = Type::string;
      question_.options.clear();
      question_.min = question_.max = std::nullopt;
      question_.pattern.clear();
    }
    if (question_.type == Type::boolean) answer = *parseAnswerBoolean(answer) ? "true" : "false";
    question_.defaultAnswer = std::move(answer);
  }

  // Reads the keys that Rancher does not have.
  void readExtensions() {
    static const RE2 profileName("[A-Za-z0-9][A-Za-z0-9_.-]*");
    question_.profile = line("profile");
    if (node_.has("profile")) {
      expect(question_.type == Type::boolean, "profile needs the type boolean");
      expect(RE2::FullMatch(question_.profile, profileName), "profile must name one profile");
    }
    const std::optional<int64_t> length = number("generate");
    if (!length) return;
    expect(*length >= 8 && *length <= 256, "generate must be a length from 8 to 256");
    expect(question_.type == Type::password || question_.type == Type::string,
           "generate needs the type password or string");
    expect(question_.defaultAnswer.empty(), "generate and default exclude each other");
    expect(answerBoundsFault(question_, *length, "").empty(),
           "generate must be within min and max");
    question_.generator = Question::Generator::alphanumeric;
    question_.length = static_cast<size_t>(*length);
  }

  const base::YamlNode& node_;
  const bool isStrict_;
  Question question_;
};

std::string randomAnswerBytes(size_t size) {
  std::string bytes(size, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(size)) != 1)
    throw std::runtime_error("OpenSSL provides no random numbers");
  return bytes;
}

std::string randomAnswerOf(std::string_view alphabet, size_t length) {
  const size_t limit = 256 - 256 % alphabet.size();  // larger bytes would favor some characters
  std::string text;
  while (text.size() < length) {
    for (const char each : randomAnswerBytes(length - text.size())) {
      const size_t byte = static_cast<unsigned char>(each);
      if (byte < limit) text += alphabet[byte % alphabet.size()];
    }
  }
  return text;
}

std::string generateAnswer(const Question& question) {
  constexpr std::string_view hexDigits = "0123456789abcdef";
  const size_t length = std::min(question.length, maxAnswerBytes);
  switch (question.generator) {
    case Question::Generator::none:
      break;
    case Question::Generator::alphanumeric:
      return randomAnswerOf("abcdefghijklmnopqrstuvwxyz0123456789", length);
    case Question::Generator::hex:
      return randomAnswerOf(hexDigits, length);
    case Question::Generator::base64:
      return base::toBase64(randomAnswerBytes(length));
    case Question::Generator::uuid: {
      std::string uuid = randomAnswerOf(hexDigits, 36);
      uuid[8] = uuid[13] = uuid[18] = uuid[23] = '-';
      uuid[14] = '4';
      uuid[19] = randomAnswerOf("89ab", 1).front();
      return uuid;
    }
    case Question::Generator::port:
      // 10000 to 29999: below the ports that the kernel and the routing mesh assign.
      return randomAnswerOf("12", 1) + randomAnswerOf("0123456789", 4);
    case Question::Generator::unixTime:
      return std::to_string(base::unixTime());
  }
  return {};
}

// Returns the option that differs from the answer only in case, if there is exactly one.
std::string spelledAsOption(const Question& question, const std::string& answer) {
  const std::string wanted = base::lowered(answer);
  auto matches = [&wanted](const std::string& option) { return base::lowered(option) == wanted; };
  if (std::ranges::count_if(question.options, matches) != 1) return answer;
  return *std::ranges::find_if(question.options, matches);
}

std::string chooseAnswer(const Question& question, const Answers& given, const Answers& previous) {
  const bool isGenerated = question.generator != Question::Generator::none;
  const auto now = given.find(question.variable), before = previous.find(question.variable);
  std::string answer, subject = "the answer to ", remedy;
  if (now != given.end() && !(now->second.empty() && isGenerated)) {
    answer = now->second;
  } else if (before != previous.end() &&
             !(before->second.empty() && (isGenerated || question.isRequired))) {
    answer = before->second;
    subject = "the previous answer to ";
    remedy = "; give a new answer";
  } else {
    answer = question.defaultAnswer.empty() ? generateAnswer(question) : question.defaultAnswer;
  }
  answer = spelledAsOption(question, answer);
  const std::string fault = answer.empty() ? "" : answerFault(question, answer);
  if (!fault.empty()) throw base::ApiError(400, subject + question.variable + " " + fault + remedy);
  if (question.type == Question::Type::boolean)
    return *parseAnswerBoolean(answer) ? "true" : "false";
  return answer;
}

}  // namespace

std::vector<Question> readQuestions(const base::YamlNode& list, bool isStrict) {
  if (list.kind != base::YamlNode::Kind::list && !(list.items.empty() && list.text.empty()))
    throw base::ApiError(400, "questions must be a list");
  if (list.items.size() > maxQuestions)
    throw base::ApiError(
        400, "a template can have at most " + std::to_string(maxQuestions) + " questions");
  std::vector<Question> questions;
  std::set<std::string> variables;
  for (const base::YamlNode& each : list.items) {
    Question question = QuestionReader(each, isStrict).read();
    if (variables.insert(question.variable).second) {
      questions.push_back(std::move(question));
    } else if (isStrict) {
      throw base::ApiError(400, "two questions have the variable " + question.variable);
    }
  }
  return questions;
}

Answers completeAnswers(const std::vector<Question>& questions, const Answers& given,
                        const Answers& previous) {
  std::vector<std::string> variables;
  variables.reserve(questions.size());
  for (const Question& each : questions) variables.push_back(each.variable);
  for (const auto& each : given) {
    if (std::ranges::contains(variables, each.first)) continue;
    const std::string name = each.first.substr(0, 128);
    throw base::ApiError(400,
                         "the template has no question " + name + suggestSpelling(name, variables));
  }

  Answers answers = previous;
  std::string missing;
  for (const Question& each : questions) {
    const std::string& answer = answers[each.variable] = chooseAnswer(each, given, previous);
    if (answer.empty() && each.isRequired)
      missing.append(missing.empty() ? "" : ", ").append(each.variable);
  }
  if (!missing.empty()) throw base::ApiError(400, "an answer is required for " + missing);

  size_t bytes = 0;
  for (const auto& each : answers) bytes += each.first.size() + each.second.size();
  if (bytes > maxAnswersBytes) throw base::ApiError(400, "the answers exceed 256 KiB in all");
  return answers;
}

bool isConfidential(const Question& question) {
  using Generator = Question::Generator;
  return question.type == Question::Type::password ||
         (question.generator != Generator::none && question.generator != Generator::port &&
          question.generator != Generator::unixTime);
}

std::string_view typeName(Question::Type type) {
  return questionTypeNames[static_cast<size_t>(type)];
}

}  // namespace templates
