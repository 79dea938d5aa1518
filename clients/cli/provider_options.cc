#include "clients/cli/provider_options.h"

#include <algorithm>
#include <ostream>

namespace cli {

api::MapChanges mapChanges(const Context& context, const char* adds, const char* removes) {
  api::MapChanges changes;
  for (const std::string& each : context.values(removes)) changes[each].reset();
  for (const std::string& each : context.values(adds)) {
    const auto [key, value] = splitPair(each);
    changes[key] = value;
  }
  return changes;
}

api::ProviderAccountChange providerOptions(const Context& context) {
  return {.provider = givenText(context, "provider"),
          .secret = givenText(context, "secret"),
          .options = mapChanges(context, "opt", "opt-rm")};
}

int showProviders(Context& context, const std::string& kind) {
  const auto list =
      context.client.get<std::vector<api::Provider>>("/drover/" + kind + "-providers");
  const std::vector<Item<api::Provider>> all = list.items();
  const auto summary = [](const api::Provider& each) {
    return cellText(each.error ? each.error : each.description);
  };
  if (context.operands.empty()) {
    printList(context, all, {{"NAME", &api::Provider::name}, {"DESCRIPTION", summary, 100}});
    return exitSuccess;
  }
  const std::string& name = context.operands[0];
  const auto found =
      std::ranges::find_if(all, [&name](const auto& each) { return each.value->name == name; });
  if (found == all.end()) throw std::runtime_error("there is no " + kind + " provider " + name);
  const api::Provider& provider = *found->value;
  if (provider.error) throw std::runtime_error(*provider.error);
  if (printedAsJson(context, *found->sent)) return exitSuccess;
  context.out << printable(summary(provider)) << "\n";
  if (const std::string secret = cellText(provider.secret); !secret.empty())
    context.out << "Secret: " << printable(secret) << "\n";
  context.out << "\n";
  using Option = api::ProviderOption;
  const std::vector<Option> options = provider.options.value_or(std::vector<Option>());
  const auto fallback = [](const Option& each) {
    return each.isRequired ? "(required)" : each.fallback;
  };
  printList(context, itemsOf(options, base::child(*found->sent, "Options")),
            {{"OPTION", &Option::name},
             {"DEFAULT", fallback},
             {"DESCRIPTION", &Option::description, 120}});
  return exitSuccess;
}

}  // namespace cli
