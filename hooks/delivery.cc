#include "hooks/delivery.h"

#include <algorithm>
#include <iomanip>
#include <sstream>

#include "base/command.h"

namespace hooks {
namespace {

constexpr size_t maxComplaint = 300;  // bytes of it in the log

// Its complaint, if it fails.
base::Status outcomeOf(const base::CommandResult& result) {
  if (result.status == 0) return {};
  std::string why = "exit status " + std::to_string(result.status);
  std::string said =
      result.err.substr(0, std::min(result.err.find_last_not_of('\n') + 1, maxComplaint));
  return base::Status::failed(said.empty() ? why : why + ": " + said);
}

// The URL is no argument, which everyone on the host could see.
base::Status post(const std::string& url, const std::string& body) {
  std::ostringstream config;
  config << "url = " << std::quoted(url) << "\ndata-raw = " << std::quoted(body) << "\n";
  const base::CommandResult result =
      base::runCommand({"curl", "--disable", "--silent", "--show-error", "--globoff", "--max-time",
                        "10", "--header", "Content-Type: application/json", "--output", "/dev/null",
                        "--write-out", "%{http_code}", "--config", "-"},
                       config.str());
  if (result.status != 0 || result.out.starts_with('2')) return outcomeOf(result);
  return base::Status::failed("HTTP status " + result.out);
}

}  // namespace

base::Status deliver(const Hook& hook, const Event& event) {
  try {
    const std::string body = bodyFor(hook, event);
    if (!hook.url.empty()) return post(hook.url, body);
    return outcomeOf(base::runCommand(
        {"timeout", "--kill-after=5", "30", hook.program, event.name, event.text}, body));
  } catch (const std::exception& failed) {
    return base::Status::failed(failed.what());
  }
}

}  // namespace hooks
