#include "clients/cli/provider_options.h"

#include <algorithm>
#include <ostream>

namespace cli {

void writeProviderOptions(const Context& context, base::JsonWriter& json) {
  if (context.has("provider")) json.member("Provider", context.value("provider"));
  if (context.has("secret")) json.member("Secret", context.value("secret"));
  json.object("Options");
  for (const std::string& each : context.values("opt-rm")) json.raw(each, "null");
  for (const std::string& each : context.values("opt")) {
    const auto [key, value] = splitPair(each);
    json.member(key, value);
  }
  json.endObject();
}

int showProviders(Context& context, const std::string& kind) {
  const rapidjson::Document list = context.client.get("/drover/" + kind + "-providers");
  const std::span<const Json> all = base::elements(list);
  const auto summary = [](const Json& each) {
    return textOf(each, base::member(each, "Error") ? "Error" : "Description");
  };
  if (context.operands.empty()) {
    printList(context, all, {{"NAME", field("Name")}, {"DESCRIPTION", summary, 100}});
    return exitSuccess;
  }
  const std::string& name = context.operands[0];
  const auto found = std::ranges::find_if(
      all, [&name](const Json& each) { return base::text(each, "Name") == name; });
  if (found == all.end()) throw std::runtime_error("there is no " + kind + " provider " + name);
  if (base::member(*found, "Error")) throw std::runtime_error(summary(*found));
  if (printedAsJson(context, *found)) return exitSuccess;
  context.out << printable(summary(*found)) << "\n";
  if (const std::string secret = textOf(*found, "Secret"); !secret.empty())
    context.out << "Secret: " << printable(secret) << "\n";
  context.out << "\n";
  const auto fallback = [](const Json& each) {
    return base::isTrue(each, "Required") ? "(required)" : textOf(each, "Default");
  };
  printList(context, base::elements(*found, "Options"),
            {{"OPTION", field("Name")},
             {"DEFAULT", fallback},
             {"DESCRIPTION", field("Description"), 120}});
  return exitSuccess;
}

}  // namespace cli
