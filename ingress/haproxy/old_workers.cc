#include "ingress/haproxy/old_workers.h"

#include <signal.h>

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

#include "ingress/haproxy/haproxy_socket.h"

namespace ingress {
namespace {

// "show sess" has one line for each stream, including the one that carries this command.
size_t streamsOf(const std::string& masterSocket, pid_t worker) {
  const std::string command = "@!" + std::to_string(worker) + " show sess";
  std::istringstream lines(askHaproxy(masterSocket, command).value_or(""));
  size_t streams = 0;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("0x") && !line.contains(" fe=GLOBAL ")) streams++;
  }
  return streams;
}

}  // namespace

std::vector<pid_t> parseOldWorkers(std::string_view processes) {
  std::istringstream lines{std::string(processes)};
  std::vector<pid_t> workers;
  bool isOld = false;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('#')) isOld = line.starts_with("# old workers");
    pid_t worker = 0;
    std::from_chars(line.data(), line.data() + line.size(), worker);
    if (isOld && worker > 1) workers.push_back(worker);
  }
  return workers;
}

size_t endSurplusWorkers(const std::string& masterSocket, size_t limit) {
  const std::vector<pid_t> workers =
      parseOldWorkers(askHaproxy(masterSocket, "show proc").value_or(""));
  if (workers.size() < limit) return 0;
  std::vector<std::pair<size_t, pid_t>> byStreams;
  byStreams.reserve(workers.size());
  for (const pid_t each : workers) byStreams.emplace_back(streamsOf(masterSocket, each), each);
  std::sort(byStreams.begin(), byStreams.end());
  byStreams.resize(std::min(workers.size(), workers.size() + 1 - limit));
  size_t cut = 0;
  for (const auto& [streams, worker] : byStreams) {
    if (::kill(worker, SIGTERM) == 0) cut += streams;
  }
  return cut;
}

}  // namespace ingress
