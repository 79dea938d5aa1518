#include "clients/cli/format_template.h"

#include <algorithm>
#include <cctype>

#include "clients/cli/errors.h"
#include "clients/cli/table.h"

namespace cli {
namespace {

std::string_view withoutSpaces(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

// Shells pass a backslash and a letter, which the Docker CLI translates too.
std::string withEscapes(std::string_view text) {
  std::string result;
  for (size_t i = 0; i < text.size(); i++) {
    const std::string_view pair = text.substr(i, 2);
    const bool isEscape = pair == "\\t" || pair == "\\n";
    result += !isEscape ? text[i] : (pair == "\\t" ? '\t' : '\n');
    if (isEscape) i++;
  }
  return result;
}

std::vector<std::string> fieldPath(std::string_view action) {
  if (action == ".") return {};
  std::vector<std::string> path;
  bool isValid = action.starts_with('.');
  for (const char each : action) {
    if (!isValid) break;
    if (each == '.') {
      path.emplace_back();
    } else {
      isValid = std::isalnum(static_cast<unsigned char>(each)) || each == '_';
      path.back() += each;
    }
  }
  if (!isValid || std::ranges::contains(path, ""))
    throw UsageError("--format supports only {{.Field}} and {{json .Field}}; use --format json");
  return path;
}

}  // namespace

FormatTemplate::FormatTemplate(std::string_view text) : isTable_(text.starts_with("table ")) {
  if (isTable_) text = withoutSpaces(text.substr(6));
  for (size_t start = text.find("{{"); start != text.npos; start = text.find("{{")) {
    const size_t end = text.find("}}", start);
    if (end == text.npos) throw UsageError("the template of --format has a {{ without }}");
    std::string_view action = withoutSpaces(text.substr(start + 2, end - start - 2));
    const bool isJson = action.starts_with("json ");
    if (isJson) action = withoutSpaces(action.substr(5));
    pieces_.push_back({withEscapes(text.substr(0, start)), fieldPath(action), isJson});
    text.remove_prefix(end + 2);
  }
  if (pieces_.empty())
    throw UsageError("--format must be table, json, or a template such as '{{.Name}}'");
  end_ = withEscapes(text);
}

template <class Show>
std::vector<std::string> FormatTemplate::render(Show show) const {
  std::vector<std::string> parts(1);
  const auto add = [&parts](const std::string& text) {
    for (const char each : text) {
      if (each == '\t') {
        parts.emplace_back();
      } else {
        parts.back() += each;
      }
    }
  };
  for (const Piece& piece : pieces_) {
    add(piece.text);
    parts.back() += show(piece);
  }
  add(end_);
  return parts;
}

std::string FormatTemplate::unknownField(const std::vector<std::string>& known) const {
  for (const Piece& piece : pieces_) {
    if (!piece.path.empty() && !std::ranges::contains(known, piece.path.front()))
      return piece.path.front();
  }
  return {};
}

std::vector<std::string> FormatTemplate::cells(const rapidjson::Value& item) const {
  return render([&item](const Piece& piece) {
    const rapidjson::Value* value = &item;
    for (const std::string& name : piece.path)
      value = value ? base::member(*value, name.c_str()) : nullptr;
    if (!value) return std::string(piece.isJson ? "null" : "");
    if (value->IsString() && !piece.isJson) return printable(base::asText(*value));
    return base::JsonWriter().value(*value).text();
  });
}

std::vector<std::string> FormatTemplate::headers() const {
  return render([](const Piece& piece) {
    std::string name = piece.path.empty() ? "" : piece.path.back();
    for (char& each : name) each = static_cast<char>(std::toupper(each));
    return name;
  });
}

}  // namespace cli
