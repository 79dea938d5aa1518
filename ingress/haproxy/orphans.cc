#include "ingress/haproxy/orphans.h"

#include <signal.h>

#include <chrono>
#include <filesystem>
#include <thread>
#include <vector>

#include "base/size.h"
#include "ingress/tls/certificates.h"

namespace ingress {
namespace {

constexpr std::chrono::milliseconds orphansEndWithin(5'000), findOrphansEvery(20);

std::vector<pid_t> processesWithMaster(const std::string& masterSocket) {
  using std::string_literals::operator""s;
  const std::string arguments = "\0-W\0-S\0"s + masterSocket + '\0';
  std::error_code isGone;
  const std::filesystem::path network = std::filesystem::read_symlink("/proc/self/ns/net", isGone);
  std::vector<pid_t> found;
  if (isGone) return found;
  for (const auto& each : std::filesystem::directory_iterator("/proc")) {
    const std::optional<uint64_t> pid = base::parseCount(each.path().filename().native());
    if (pid && fileContent(each.path() / "cmdline").contains(arguments) &&
        std::filesystem::read_symlink(each.path() / "ns/net", isGone) == network)
      found.push_back(static_cast<pid_t>(*pid));
  }
  return found;
}

}  // namespace

bool endOrphanedHaproxy(const std::string& masterSocket) {
  const std::vector<pid_t> orphans = processesWithMaster(masterSocket);
  if (orphans.empty()) return false;
  for (const pid_t each : orphans) ::kill(each, SIGTERM);
  const auto until = std::chrono::steady_clock::now() + orphansEndWithin;
  while (!processesWithMaster(masterSocket).empty() && std::chrono::steady_clock::now() < until)
    std::this_thread::sleep_for(findOrphansEvery);
  return true;
}

}  // namespace ingress
