// top: the latest resource usage of containers, nodes or routes.

#include <algorithm>
#include <cstdio>

#include "base/size.h"
#include "clients/api/monitoring.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

uint64_t wholeNumber(double number) {
  return static_cast<uint64_t>(std::clamp(number, 0.0, 1e19));
}

// These return functions for columns.
auto decimalCell(auto member, double factor, const char* unit) {
  return [=](const auto& item) {
    char text[48];
    std::snprintf(text, sizeof text, "%.1f%s", std::clamp(item.*member, 0.0, 1e19) * factor, unit);
    return std::string(text);
  };
}

auto wholeCell(auto member) {
  return [=](const auto& item) { return wholeNumber(item.*member); };
}

// Shows "FIRST / SECOND". A limit of 0 is none, and is left out.
auto sizesCell(auto first, auto second, bool isLimit) {
  return [=](const auto& item) {
    std::string text = base::shortSize(wholeNumber(item.*first));
    const uint64_t other = wholeNumber(item.*second);
    return isLimit && other == 0 ? text : text + " / " + base::shortSize(other);
  };
}

template <class T>
struct TopView {
  std::vector<T> api::Stats::*list;
  Columns<T> columns;
  std::map<std::string, double T::*> sortKeys;  // null for the name
  std::string defaultSort;
};

// Numbers descend. Names ascend, and break ties.
template <class T>
int printUsage(Context& context, const TopView<T>& view) {
  const auto sortKey = view.sortKeys.find(context.value("sort", view.defaultSort));
  if (sortKey == view.sortKeys.end()) {
    Words keys;
    for (const auto& [key, member] : view.sortKeys) keys.push_back(key);
    throw UsageError("--sort must be one of " + joined(keys));
  }
  const auto stats = context.client.get<api::Stats>("/drover/stats");
  std::vector<Item<T>> items = stats.items(stats.*view.list);
  std::ranges::sort(items, {}, [member = sortKey->second](const Item<T>& each) {
    return std::pair(member ? -(each.value->*member) : 0, std::string_view(each.value->name));
  });
  printList(context, items, view.columns);
  for (const std::string& node : stats.unreachable)
    printWarnings(context, {"node " + node + " is unreachable; its usage is not included"});
  return exitSuccess;
}

int showTop(Context& context) {
  using Route = api::RouteStats;
  using Node = api::NodeStats;
  using Container = api::ContainerStats;
  using api::Usage;
  if (context.has("nodes") && context.has("routes"))
    throw UsageError("--nodes and --routes cannot be combined");
  if (context.has("routes"))
    return printUsage<Route>(context, {&api::Stats::routes,
                                       {{"NAME", &Route::name},
                                        {"REQUESTS/S", decimalCell(&Route::requests, 1, "")},
                                        {"ERRORS/S", decimalCell(&Route::errors, 1, "")},
                                        {"LATENCY", decimalCell(&Route::latency, 1000, "ms")}},
                                       {{"name", nullptr},
                                        {"requests", &Route::requests},
                                        {"errors", &Route::errors},
                                        {"latency", &Route::latency}},
                                       "requests"});
  const auto cpu = decimalCell(&Usage::cpu, 100, "%");
  const auto network = sizesCell(&Usage::networkIn, &Usage::networkOut, false);
  const auto block = sizesCell(&Usage::diskRead, &Usage::diskWrite, false);
  if (context.has("nodes"))
    return printUsage<Node>(context,
                            {&api::Stats::nodes,
                             {{"NAME", &Node::name},
                              {"CPU", cpu},
                              {"CPUS", wholeCell(&Node::cpus)},
                              {"LOAD", decimalCell(&Node::load, 1, "")},
                              {"MEMORY", sizesCell(&Node::memory, &Node::memoryTotal, true)},
                              {"DISK", sizesCell(&Node::disk, &Node::diskTotal, true)},
                              {"NET IN/OUT PER S", network},
                              {"BLOCK IN/OUT PER S", block}},
                             {{"name", nullptr}, {"cpu", &Usage::cpu}, {"memory", &Usage::memory}},
                             "cpu"});
  return printUsage<Container>(
      context, {&api::Stats::containers,
                {{"NAME", &Container::name},
                 {"NODE", &Container::node},
                 {"STACK", &Container::stack},
                 {"CPU", cpu},
                 {"MEMORY", sizesCell(&Container::memory, &Container::memoryLimit, true)},
                 {"NET IN/OUT PER S", network},
                 {"BLOCK IN/OUT PER S", block},
                 {"PIDS", wholeCell(&Container::processes)}},
                {{"name", nullptr}, {"cpu", &Usage::cpu}, {"memory", &Usage::memory}},
                "cpu"});
}

}  // namespace

Commands topCommands() {
  return {{"top", "", "Show the resource usage of containers, nodes or routes",
           listOptions({{"--nodes", "", "Show nodes instead of containers"},
                        {"--routes", "", "Show load balancer routes instead of containers"},
                        {"--sort", "KEY",
                         "Sort by cpu (default), memory or name; routes by requests (default), "
                         "errors, latency or name"}}),
           showTop}};
}

}  // namespace cli
