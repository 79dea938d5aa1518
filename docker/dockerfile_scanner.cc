#include "docker/dockerfile_scanner.h"

#include <algorithm>
#include <cctype>
#include <cstring>

namespace docker {
namespace {

constexpr size_t longestInstruction = 512, mostArguments = 1'024;

// Calls `visit` with the text that follows each occurrence of `keyword`.
template <class Visit>
void afterEach(std::string_view text, std::string_view keyword, Visit visit) {
  while (const void* found = ::memmem(text.data(), text.size(), keyword.data(), keyword.size())) {
    text.remove_prefix(static_cast<size_t>(static_cast<const char*>(found) - text.data()) +
                       keyword.size());
    visit(text.substr(0, longestInstruction));
  }
}

// Removes the first word, and the blanks before it, from `text`.
std::string_view takeOperand(std::string_view& text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t")));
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

// BuildKit's solve request has the Protobuf map entry "build-arg:NAME", 0x12, length, value.
std::string_view valueAfterBuildArg(std::string_view rest) {
  size_t tag = rest.find('\x12');
  if (tag == std::string_view::npos || tag + 1 == rest.size()) return {};
  return rest.substr(tag + 2, static_cast<unsigned char>(rest[tag + 1]));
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
  window_.append(bytes);
  std::vector<std::string> images;
  auto add = [&](std::string image) {
    if (!image.empty()) images.push_back(std::move(image));
  };
  for (std::string_view keyword : {"ARG ", "arg "})
    afterEach(window_, keyword, [&](std::string_view rest) { readArg(rest); });
  for (std::string_view keyword : {"FROM", "From", "from"})
    afterEach(window_, keyword, [&](std::string_view rest) { add(expand(imageAfterFrom(rest))); });
  afterEach(window_, "build-arg:", [&](std::string_view rest) {
    add(std::string(valueAfterBuildArg(rest)));
  });
  window_.erase(0, window_.size() - std::min(window_.size(), longestInstruction));
  return images;
}

void DockerfileScanner::readArg(std::string_view rest) {
  std::string_view definition = takeOperand(rest);
  size_t equals = definition.find('=');
  // At the end of the bytes, the value may be incomplete.
  if (equals == std::string_view::npos || rest.empty() || arguments_.size() >= mostArguments)
    return;
  std::string value = expand(definition.substr(equals + 1));
  arguments_.emplace(definition.substr(0, equals), std::move(value));
}

// Removes quotes and replaces $NAME, ${NAME}, ${NAME:-DEFAULT} and ${NAME:+WORD}. DEFAULT and WORD
// are expanded too.
std::string DockerfileScanner::expand(std::string_view operand) const {
  constexpr std::string_view nameCharacters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
  std::string expanded;
  while (!operand.empty() && expanded.size() < longestInstruction) {
    const char first = operand.front();
    operand.remove_prefix(1);
    if (first != '$') {
      if (first != '"' && first != '\'') expanded += first;
      continue;
    }
    const bool isBraced = operand.starts_with('{');
    std::string_view reference = isBraced
                                     ? operand.substr(1, closingBrace(operand) - 1)
                                     : operand.substr(0, operand.find_first_not_of(nameCharacters));
    operand.remove_prefix(std::min(operand.size(), reference.size() + (isBraced ? 2 : 0)));
    const size_t colon = std::min(reference.find(':'), reference.size());
    const std::string_view modifier = reference.substr(colon);
    auto value = arguments_.find(reference.substr(0, colon));
    const bool isSet = value != arguments_.end() && !value->second.empty();
    if (modifier.starts_with(":+")) {
      if (isSet) expanded += expand(modifier.substr(2));
    } else if (isSet) {
      expanded += value->second;
    } else if (modifier.starts_with(":-")) {
      expanded += expand(modifier.substr(2));
    }
  }
  return expanded;
}

}  // namespace docker
