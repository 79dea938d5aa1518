#include "docker/dockerfile_scanner.h"

#include <algorithm>
#include <cctype>
#include <cstring>

namespace docker {
namespace {

constexpr size_t longestInstruction = 512, mostArguments = 1'024, mostValues = 64;
constexpr std::string_view nameCharacters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";

// Calls `visit` with the text that follows each occurrence of `keyword`.
template <class Visit>
void afterEach(std::string_view text, std::string_view keyword, Visit visit) {
  while (const void* found = ::memmem(text.data(), text.size(), keyword.data(), keyword.size())) {
    text.remove_prefix(static_cast<size_t>(static_cast<const char*>(found) - text.data()) +
                       keyword.size());
    visit(text.substr(0, longestInstruction));
  }
}

// Removes the first word, and the blanks and line continuations before it, from `text`.
std::string_view takeOperand(std::string_view& text) {
  for (;;) {
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
    if (!text.starts_with("\\\n") && !text.starts_with("\\\r\n")) break;
    text.remove_prefix(text.find('\n') + 1);
  }
  const auto* end = std::find_if(text.begin(), text.end(), [](unsigned char each) {
    return !std::isgraph(each) || each == ',';
  });
  std::string_view word = text.substr(0, static_cast<size_t>(end - text.begin()));
  text.remove_prefix(word.size());
  return word;
}

// Returns the image of "FROM [--platform=P] IMAGE [AS NAME]" or of "from=IMAGE". Python's
// "from redis import x" names none.
std::string_view imageAfterFrom(std::string_view rest) {
  if (rest.starts_with('=')) {
    rest.remove_prefix(1);
    return takeOperand(rest);
  }
  if (!rest.starts_with(' ') && !rest.starts_with('\t')) return {};
  std::string_view image = takeOperand(rest);
  while (image.starts_with("--")) image = takeOperand(rest);
  std::string_view next = takeOperand(rest);
  return next.empty() || next == "AS" || next == "as" || next == "As" ? image : std::string_view();
}

// BuildKit's solve request has Protobuf map entries such as "build-arg:NAME", 0x12, length, value.
// Returns the name and the value, which is empty if it is incomplete or too long for an image.
std::pair<std::string_view, std::string_view> solveOption(std::string_view rest) {
  const size_t tag = rest.find('\x12');
  if (tag == std::string_view::npos || tag + 1 == rest.size()) return {};
  const auto length = static_cast<unsigned char>(rest[tag + 1]);
  if (length > 0x7f || length > rest.size() - tag - 2) return {};
  return {rest.substr(0, tag), rest.substr(tag + 2, length)};
}

void addValue(DockerfileScanner::Values& values, std::string value) {
  if (values.size() < mostValues && value.size() <= longestInstruction &&
      !std::ranges::contains(values, value))
    values.push_back(std::move(value));
}

// Returns the position of the brace that closes the one at the start of `text`, or its size.
size_t closingBrace(std::string_view text) {
  size_t depth = 0;
  for (size_t i = 0; i < text.size(); i++) {
    if (text[i] == '{') depth++;
    if (text[i] == '}' && --depth == 0) return i;
  }
  return text.size();
}

}  // namespace

std::vector<std::string> DockerfileScanner::scan(std::string_view bytes) {
  constexpr std::string_view imageScheme = "docker-image://";
  const bool isCut = window_.size() == longestInstruction;
  window_.append(bytes);
  std::vector<std::string> images;
  auto add = [&](std::string_view image) {
    if (!image.empty()) images.emplace_back(image);
  };
  afterEach(window_, "build-arg:", [&](std::string_view rest) {
    const auto [name, value] = solveOption(rest);
    remember(name, value);
    if (!value.empty() && arguments_.size() < mostArguments) arguments_.emplace_back(value);
  });
  afterEach(window_, "context:", [&](std::string_view rest) {
    const std::string_view value = solveOption(rest).second;
    if (value.starts_with(imageScheme)) add(value.substr(imageScheme.size()));
  });
  // An instruction does not follow a word of its line. That excludes comments, and the titles of
  // steps that a client sends back, such as "[1/2] FROM base". The engine has read that image's
  // configuration by then, and would combine it with the layers of a fetched one.
  const auto isInstruction = [&](std::string_view keyword, std::string_view rest) {
    const std::string_view before(window_.data(), rest.data() - keyword.size());
    const size_t last = before.find_last_not_of(" \t");
    if (last == std::string_view::npos) return !isCut;
    // In BuildKit's stream, a file follows the Protobuf tag 0x22 and its length.
    if (before[last] == '\x22' || (last > 0 && before[last - 1] == '\x22')) return true;
    return last + 1 == before.size() || !std::isgraph(static_cast<unsigned char>(before[last]));
  };
  for (std::string_view keyword : {"ARG", "Arg", "arg"}) {
    afterEach(window_, keyword, [&](std::string_view rest) {
      if ((rest.starts_with(' ') || rest.starts_with('\t')) && isInstruction(keyword, rest))
        readDefaults(rest);
    });
  }
  for (std::string_view keyword : {"FROM", "From", "from"}) {
    afterEach(window_, keyword, [&](std::string_view rest) {
      if (!isInstruction(keyword, rest)) return;
      for (const std::string& each : expand(imageAfterFrom(rest))) add(each);
    });
  }
  window_.erase(0, window_.size() - std::min(window_.size(), longestInstruction));
  return images;
}

void DockerfileScanner::readDefaults(std::string_view rest) {
  // At the end of the bytes, a value may be incomplete.
  for (std::string_view definition = takeOperand(rest);
       !definition.empty() && !rest.empty() && defaults_.size() < mostArguments;
       definition = takeOperand(rest)) {
    const size_t equals = definition.find('=');
    if (equals == std::string_view::npos) continue;
    // Which of several definitions counts depends on their stages, and on their files.
    const Values values = expand(definition.substr(equals + 1));
    for (const std::string& each : values)
      addValue(defaults_[std::string(definition.substr(0, equals))], each);
  }
}

void DockerfileScanner::remember(std::string_view name, std::string_view value) {
  if (value.empty()) return;
  if (seen_->size() == mostArguments) seen_->clear();
  Values& values = (*seen_)[std::string(name)];
  std::erase(values, value);
  values.emplace(values.begin(), value);
  values.resize(std::min(values.size(), mostValues / 2));
}

// An empty value stands for an argument that is not set.
DockerfileScanner::Values DockerfileScanner::valuesOf(std::string_view name) const {
  if (const auto given = given_.find(name); given != given_.end()) return {given->second};
  const auto seen = seen_->find(name);
  Values values = seen == seen_->end() ? Values() : seen->second;
  const auto defaults = defaults_.find(name);
  for (const std::string& each : defaults == defaults_.end() ? Values{""} : defaults->second)
    addValue(values, each);
  return values;
}

// `reference` is NAME, NAME:-DEFAULT or NAME:+WORD, with or without the colon.
DockerfileScanner::Values DockerfileScanner::substitute(std::string_view reference) const {
  const std::string_view name = reference.substr(0, reference.find_first_not_of(nameCharacters));
  std::string_view modifier = reference.substr(name.size());
  if (modifier.starts_with(':')) modifier.remove_prefix(1);
  const bool hasDefault = modifier.starts_with('-'), hasWord = modifier.starts_with('+');
  const Values words = hasDefault || hasWord ? expand(modifier.substr(1)) : Values();
  Values results;
  for (const std::string& value : valuesOf(name)) {
    const bool takesWord = value.empty() ? hasDefault : hasWord;
    for (const std::string& each : takesWord ? words : Values{value}) addValue(results, each);
  }
  return results;
}

// Removes quotes and replaces variables.
DockerfileScanner::Values DockerfileScanner::expand(std::string_view operand) const {
  Values results{""};
  while (!operand.empty()) {
    const char first = operand.front();
    operand.remove_prefix(1);
    if (first == '"' || first == '\'') continue;
    if (first != '$') {
      for (std::string& each : results) each += first;
      continue;
    }
    const bool isBraced = operand.starts_with('{');
    const std::string_view reference =
        isBraced ? operand.substr(1, closingBrace(operand) - 1)
                 : operand.substr(0, operand.find_first_not_of(nameCharacters));
    operand.remove_prefix(std::min(operand.size(), reference.size() + (isBraced ? 2 : 0)));
    const Values starts = std::exchange(results, {});
    for (const std::string& value : substitute(reference)) {
      for (const std::string& start : starts) addValue(results, start + value);
    }
  }
  return results;
}

}  // namespace docker
