// stack builds.

#include <algorithm>
#include <ctime>
#include <ostream>

#include "base/duration.h"
#include "clients/cli/build_logs.h"
#include "clients/cli/deployment.h"

namespace cli {
namespace {

int showBuildLog(Context& context) {
  constexpr std::chrono::milliseconds followEvery(500);
  BuildLogPrinter printer(context.client, context.operands[0], context.out);
  std::string id = context.operands.size() > 1 ? context.operands[1] : "";
  for (;; std::this_thread::sleep_for(followEvery)) {
    const auto builds = printer.list();
    const auto build = std::ranges::find_if(
        builds, [&id](const api::Build& each) { return each.id.starts_with(id); });
    if (build == builds.end())
      throw std::runtime_error("stack " + context.operands[0] +
                               (id.empty() ? " has no builds" : " has no build " + id));
    id = build->id;
    printer.print(*build);
    if (!context.has("follow") || build->state == "succeeded") return exitSuccess;
    if (build->state != "running") throw std::runtime_error(printable(build->error));
  }
}

int showBuilds(Context& context) {
  if (context.has("follow") || context.operands.size() > 1) return showBuildLog(context);
  const auto builds =
      context.client.get<std::vector<api::Build>>(stackPath(context.operands[0]) + "/builds");
  const auto duration = [](const api::Build& each) {
    return base::durationText(std::chrono::seconds(
        std::max<int64_t>((each.endedAt ? each.endedAt : std::time(nullptr)) - each.startedAt, 0)));
  };
  printList(
      context, builds.items(),
      {{"ID", [](const api::Build& each) { return each.id.substr(0, 12); }},
       {"COMMIT", [](const api::Build& each) { return each.commit.substr(0, 12); }},
       {"NODE", &api::Build::node},
       {"STATE", &api::Build::state},
       {"AGE",
        [](const api::Build& each) { return base::ageOf(std::time(nullptr) - each.startedAt); }},
       {"DURATION", duration},
       {"ERROR", &api::Build::error}});
  return exitSuccess;
}

}  // namespace

Commands buildCommands() {
  return {{"stack builds", "STACK [BUILD]",
           "List the builds of a stack from Git, or show the output of one",
           listOptions({{"--follow", "",
                         "Show the output until the build ends (default: the latest build)"}}),
           showBuilds}};
}

}  // namespace cli
