#include "ingress/routing/stack_routes.h"

#include <set>

namespace ingress {
namespace {

constexpr std::string_view routeLabelPrefix = "io.drover.lb.";

// The options that select a route's requests, with their values.
using RequestSelector = std::map<std::string, std::string>;

std::string stackOfService(const labels::Labels& labels) {
  const auto found = labels.find("com.docker.stack.namespace");
  return found == labels.end() ? "" : found->second;
}

std::map<std::string, RequestSelector> selectorsByRoute(const labels::Labels& labels) {
  std::map<std::string, RequestSelector> selectors;
  for (const auto& [key, value] : labels) {
    const size_t dot = key.find('.', routeLabelPrefix.size());
    if (!key.starts_with(routeLabelPrefix) || dot == std::string::npos) continue;
    const std::string option = key.substr(dot + 1);
    if (option == "host" || option == "path" || option == "rule" || option == "entry")
      selectors[key.substr(0, dot)][option] = value;
  }
  return selectors;
}

}  // namespace

void separateStackRoutes(std::map<std::string, labels::Labels>& services) {
  // The stacks that use each selector, by route. A service without a stack counts as stack "".
  std::map<std::string, std::map<RequestSelector, std::set<std::string>>> users;
  for (const auto& [id, labels] : services) {
    for (const auto& [route, selector] : selectorsByRoute(labels))
      users[route][selector].insert(stackOfService(labels));
  }
  std::set<std::string> separate;
  for (const auto& [route, bySelector] : users) {
    std::set<std::string> stacks;
    for (const auto& [selector, each] : bySelector) stacks.insert(each.begin(), each.end());
    if (bySelector.size() > 1 && stacks.size() > 1) separate.merge(stacks);
  }
  separate.erase("");
  for (auto& [id, labels] : services) {
    const std::string stack = stackOfService(labels);
    if (separate.contains(stack)) labels.emplace("com.docker.compose.project", stack);
  }
}

}  // namespace ingress
