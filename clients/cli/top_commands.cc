// top: the latest resource usage of containers, nodes or routes.

#include <algorithm>
#include <cstdio>

#include "base/size.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

double usageIn(const Json& item, const char* name) {
  const Json& value = base::child(item, name);
  return value.IsNumber() ? std::clamp(value.GetDouble(), 0.0, 1e19) : 0;
}

Column decimalColumn(const char* header, const char* name, double factor, const char* unit) {
  return {header, [=](const Json& item) {
            char text[48];
            std::snprintf(text, sizeof text, "%.1f%s", usageIn(item, name) * factor, unit);
            return std::string(text);
          }};
}

// Shows "FIRST / SECOND". A limit of 0 is none, and is left out.
Column sizesColumn(const char* header, const char* first, const char* second, bool isLimit) {
  return {header, [=](const Json& item) {
            std::string text = base::shortSize(static_cast<uint64_t>(usageIn(item, first)));
            const auto other = static_cast<uint64_t>(usageIn(item, second));
            return isLimit && other == 0 ? text : text + " / " + base::shortSize(other);
          }};
}

struct TopView {
  const char* list;
  std::vector<Column> columns;
  std::map<std::string, const char*> sortKeys;  // to members
  std::string defaultSort;
};

TopView topViewOf(const Context& context) {
  if (context.has("nodes") && context.has("routes"))
    throw UsageError("--nodes and --routes cannot be combined");
  const Column name{"NAME", field("Name")};
  if (context.has("routes")) {
    return {
        "Routes",
        {name, decimalColumn("REQUESTS/S", "Requests", 1, ""),
         decimalColumn("ERRORS/S", "Errors", 1, ""),
         decimalColumn("LATENCY", "Latency", 1000, "ms")},
        {{"name", "Name"}, {"requests", "Requests"}, {"errors", "Errors"}, {"latency", "Latency"}},
        "requests"};
  }
  const Column cpu = decimalColumn("CPU", "CPU", 100, "%");
  const Column network = sizesColumn("NET IN/OUT PER S", "NetworkIn", "NetworkOut", false);
  const Column block = sizesColumn("BLOCK IN/OUT PER S", "DiskRead", "DiskWrite", false);
  const std::map<std::string, const char*> sortKeys{
      {"name", "Name"}, {"cpu", "CPU"}, {"memory", "Memory"}};
  if (context.has("nodes")) {
    return {"Nodes",
            {name,
             cpu,
             {"CPUS", field("CPUs")},
             decimalColumn("LOAD", "Load", 1, ""),
             sizesColumn("MEMORY", "Memory", "MemoryTotal", true),
             sizesColumn("DISK", "Disk", "DiskTotal", true),
             network,
             block},
            sortKeys,
            "cpu"};
  }
  return {"Containers",
          {name,
           {"NODE", field("Node")},
           {"STACK", field("Stack")},
           cpu,
           sizesColumn("MEMORY", "Memory", "MemoryLimit", true),
           network,
           block,
           {"PIDS", field("Processes")}},
          sortKeys,
          "cpu"};
}

// Numbers descend. Names ascend, and break ties.
void sortByUsage(Json& list, const char* member) {
  std::sort(list.Begin(), list.End(), [member](const Json& a, const Json& b) {
    return std::pair(-usageIn(a, member), base::text(a, "Name")) <
           std::pair(-usageIn(b, member), base::text(b, "Name"));
  });
}

int showTop(Context& context) {
  const TopView view = topViewOf(context);
  const auto sortKey = view.sortKeys.find(context.value("sort", view.defaultSort));
  if (sortKey == view.sortKeys.end()) {
    Words keys;
    for (const auto& [key, member] : view.sortKeys) keys.push_back(key);
    throw UsageError("--sort must be one of " + joined(keys));
  }
  rapidjson::Document stats = context.client.get("/drover/stats");
  if (base::child(stats, view.list).IsArray()) sortByUsage(stats[view.list], sortKey->second);
  printList(context, base::elements(stats, view.list), view.columns);
  Words warnings;
  for (const std::string& node : base::texts(stats, "Unreachable"))
    warnings.push_back("node " + node + " is unreachable; its usage is not included");
  printWarnings(context, warnings);
  return exitSuccess;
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
