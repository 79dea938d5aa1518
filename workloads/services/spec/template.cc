#include "workloads/services/spec/template.h"

#include <optional>

#include "labels/text.h"

namespace services {
namespace {

// A text in quotes at the beginning of `from`, which is taken off. Nothing if there is none.
std::optional<std::string_view> takeQuoted(std::string_view& from) {
  from = labels::trimmed(from);
  char quote = from.empty() ? '\0' : from.front();
  size_t end = quote == '"' || quote == '`' ? from.find(quote, 1) : from.npos;
  if (end == from.npos) return std::nullopt;
  std::string_view text = from.substr(1, end - 1);
  from.remove_prefix(end + 1);
  return text;
}

std::optional<std::string> valueOf(std::string_view action, const TemplateValues& values) {
  auto field = values.fields.find(action);
  if (field != values.fields.end()) return field->second;
  size_t space = std::min(action.find_first_of(" \t\"`"), action.size());
  std::string_view name = action.substr(0, space);
  std::string_view rest = labels::trimmed(action.substr(space));
  constexpr std::string_view ofService = ".Service.Labels";
  bool isIndex = name == "index" && rest.starts_with(ofService);
  if (isIndex) rest.remove_prefix(ofService.size());
  std::optional<std::string_view> argument = takeQuoted(rest);
  if (!argument || !labels::trimmed(rest).empty()) return std::nullopt;
  // A string constant, as in {{"{{"}}. Escapes in it are not supported.
  if (name.empty() && argument->find('\\') == argument->npos) return std::string(*argument);
  if (isIndex) {
    auto label = values.serviceLabels.find(*argument);
    return label == values.serviceLabels.end() ? std::string() : label->second;
  }
  auto function = values.functions.find(name);
  if (function == values.functions.end()) return std::nullopt;
  return function->second(*argument);
}

}  // namespace

Expanded expand(std::string_view text, const TemplateValues& values) {
  Expanded result;
  while (!text.empty()) {
    size_t begin = text.find("{{");
    result.text += text.substr(0, begin);
    if (begin == text.npos) break;
    size_t end = text.find("}}", begin);
    if (end == text.npos) {
      result.fault = "template: unclosed action";
      return result;
    }
    std::string_view action = labels::trimmed(text.substr(begin + 2, end - begin - 2));
    std::optional<std::string> value = valueOf(action, values);
    if (!value) {
      result.fault = "template: \"" + std::string(action) +
                     "\" is not a field of .Service, .Node or .Task, or uses an unknown function";
      return result;
    }
    result.text += *value;
    text.remove_prefix(end + 2);
  }
  return result;
}

}  // namespace services
