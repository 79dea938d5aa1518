#include "operations/diagnosis/container_steps.h"

#include <algorithm>

#include "base/utf8.h"

namespace diagnosis {
namespace {

constexpr size_t maxShownLine = 500;  // bytes

// Cuts before a whole UTF-8 character, so that the result stays valid JSON text.
std::string shownLine(std::string_view text) {
  while (text.ends_with('\n') || text.ends_with('\r')) text.remove_suffix(1);
  if (text.size() <= maxShownLine) return std::string(text);
  return std::string(base::truncatedUtf8(text, maxShownLine)) + "...";
}

Finding healthStep(const rapidjson::Value& health, const std::string& name) {
  const std::string_view status = base::text(health, "Status");
  if (status == "healthy") return ok("health", "the health check passes");
  const std::span<const rapidjson::Value> log = base::elements(health, "Log");
  const std::string output = log.empty() ? "" : shownLine(base::text(log.back(), "Output"));
  const std::string last = output.empty() ? "" : ": " + output;
  if (status == "starting")
    return warning("health", "the health check has not passed yet" + last,
                   "wait for the end of the start period");
  return failure("health", "the health check fails" + last,
                 "correct the check or the application; \"docker inspect " + name +
                     "\" shows the latest probes");
}

}  // namespace

Finding exitStep(int64_t exitCode, const std::string& subject) {
  const std::string message = subject + " exited with status " + std::to_string(exitCode);
  if (exitCode == 0)
    return warning("exit", message,
                   "if it should keep running, give it a command that does not end");
  if (exitCode == 126 || exitCode == 127)
    return failure("exit", message + " (command not found or not executable)",
                   "correct the command or the entrypoint");
  if (exitCode == 137 || exitCode == 143)
    return failure("exit", message + (exitCode == 137 ? " (SIGKILL)" : " (SIGTERM)"),
                   "if nobody stopped it, check the host's memory and \"docker events\"");
  return failure("exit", message, "correct the error in its log, and start it again");
}

Findings containerSteps(std::string_view inspection) {
  const rapidjson::Document json = base::parseJson(inspection);
  const rapidjson::Value& state = base::child(json, "State");
  std::string name(base::text(json, "Name"));
  name.erase(0, 1);
  const std::string status(base::text(state, "Status")), error(base::text(state, "Error"));
  const bool isUp = status == "running" || status == "paused";
  if (!isUp && !error.empty())
    return {failure("start", "the engine cannot start it: " + error,
                    "correct the command, mount or port that the error names")};
  if (status == "created")
    return {failure("start", "it has never been started", "run \"docker start " + name + "\"")};

  std::string startedAt(base::text(state, "StartedAt").substr(0, 19));
  std::ranges::replace(startedAt, 'T', ' ');
  Findings steps{ok("start", "it was started at " + startedAt + " UTC")};
  const rapidjson::Value& health = base::child(state, "Health");
  if (!isUp && base::number(health, "FailingStreak") > 0) steps.push_back(healthStep(health, name));
  const uint64_t restarts = base::number(json, "RestartCount");
  if (!isUp && base::isTrue(state, "OOMKilled")) {
    steps.push_back(failure("exit", "the kernel killed it because it ran out of memory",
                            "raise its memory limit, or reduce its use of memory"));
  } else if (!isUp) {
    steps.push_back(exitStep(static_cast<int64_t>(base::number(state, "ExitCode")), "it"));
  } else if (status == "paused") {
    steps.push_back(failure("running", "it is paused", "run \"docker unpause " + name + "\""));
  } else {
    steps.push_back(ok("running", "it is running"));
  }
  if (restarts > 0) steps.back().message += "; restarts so far: " + std::to_string(restarts);
  if (status == "running" && health.IsObject()) steps.push_back(healthStep(health, name));
  return steps;
}

std::vector<std::string> logLines(std::string_view response) {
  constexpr size_t header = 8;
  std::string text;
  while (response.size() >= header && static_cast<uint8_t>(response[0]) <= 2 && response[1] == 0) {
    size_t length = 0;
    for (size_t i = 4; i < header; i++) length = length << 8 | static_cast<uint8_t>(response[i]);
    text += response.substr(header, length);
    response.remove_prefix(std::min(response.size(), header + length));
  }
  text += response;
  std::vector<std::string> lines;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    lines.push_back(shownLine(std::string_view(text).substr(at, end - at)));
    at = end + 1;
  }
  return lines;
}

}  // namespace diagnosis
