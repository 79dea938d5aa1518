#include "clients/cli/build_logs.h"

#include <ostream>
#include <sstream>

#include "clients/cli/deployment.h"

namespace cli {

Reply<std::vector<api::Build>> BuildLogPrinter::list() {
  return client_.get<std::vector<api::Build>>(stackPath(stack_) + "/builds");
}

void BuildLogPrinter::print(const api::Build& build) {
  if (build.node.empty()) return;
  const auto [position, isFirst] = offsets_.try_emplace(build.id + "/" + build.node);
  if (isFirst)
    out_ << printable("Building commit " + build.commit.substr(0, 12) + " on node " + build.node)
         << ".\n";
  const auto log =
      client_.get<api::BuildLog>(stackPath(stack_) + "/build-log?build=" + escaped(build.id) +
                                 "&offset=" + std::to_string(position->second));
  position->second = log.next;
  std::istringstream lines(log.text);
  for (std::string line; std::getline(lines, line);) out_ << printable(line) << "\n";
  out_.flush();
}

BuildWatch::BuildWatch(Context& context, const std::string& stack)
    : client_(context.client.another()), printer_(client_, stack, context.err) {
  try {
    for (const api::Build& each : printer_.list()) ended_.insert(each.id);
  } catch (const ApiError&) {
    // The stack is new.
  }
  thread_ = std::thread([this] {
    constexpr std::chrono::milliseconds step(20);
    constexpr int stepsPerPoll = 25;
    for (int steps = 1; !isOver_; steps++) {
      std::this_thread::sleep_for(step);
      if (steps % stepsPerPoll == 0) poll();
    }
    poll();
  });
}

BuildWatch::~BuildWatch() {
  isOver_ = true;
  thread_.join();
}

// The response to the deploy says whether the build has succeeded, so errors do not matter here.
void BuildWatch::poll() {
  try {
    for (const api::Build& each : printer_.list()) {
      if (ended_.contains(each.id)) continue;
      printer_.print(each);
      if (each.state != "running") ended_.insert(each.id);
    }
  } catch (const std::exception&) {
    client_.disconnect();
  }
}

}  // namespace cli
