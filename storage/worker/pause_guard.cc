#include "storage/worker/pause_guard.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <system_error>

#include "clients/cli/client.h"
#include "docker/heads.h"

namespace storage {
namespace {

constexpr int resumeAttempts = 120;

struct ActionResult {
  int status = 0;     // 0 without a response
  std::string error;  // empty on success
};

ActionResult postAction(cli::Client& engine, const std::string& container, const char* action) {
  try {
    const cli::Response response = engine.send({"POST", "/containers/" + container + "/" + action});
    const int status = response.head.status();
    return {status, status == 204 ? "" : docker::errorMessage(response.body)};
  } catch (const std::exception& error) {
    return {0, std::string("no response: ") + error.what()};
  }
}

void printLine(std::string line) {
  std::ranges::replace(line, '\n', ' ');
  line += '\n';
  ::send(STDOUT_FILENO, line.data(), line.size(), MSG_NOSIGNAL);
}

// An engine that restarts with live-restore keeps its containers paused.
bool resumeContainer(cli::Client& engine, const std::string& container) {
  for (int attempt = 0; attempt < resumeAttempts; attempt++) {
    const auto [status, error] = postAction(engine, container, "unpause");
    // Engines have no status of its own for a container that is not paused.
    if (error.empty() || status == 404 || error.contains("not paused")) return true;
    ::usleep(500'000);
  }
  return false;
}

}  // namespace

int pauseGuardCommand(const std::vector<std::string>& arguments) {
  using Clock = std::chrono::steady_clock;
  if (arguments.size() < 4) throw std::runtime_error("pause-guard is run by droverd");
  for (int signal : {SIGTERM, SIGINT, SIGHUP, SIGPIPE}) std::signal(signal, SIG_IGN);
  if (::daemon(0, 1) != 0) throw std::runtime_error("cannot start a background process");
  cli::Client engine({{}, arguments[0]});
  const Clock::time_point start = Clock::now();
  auto elapsed = [&] { return (Clock::now() - start) / std::chrono::milliseconds(1); };

  std::vector<std::string> paused;
  std::string error;
  for (size_t i = 3; i < arguments.size() && error.empty(); i++) {
    const ActionResult result = postAction(engine, arguments[i], "pause");
    error = result.error;
    if (error.empty() || result.status == 0) paused.push_back(arguments[i]);
  }
  printLine(error.empty() ? "paused" : "error " + error);
  pollfd input{STDIN_FILENO, POLLIN, 0};
  const int64_t left = std::stoll(arguments[2]) - elapsed();
  const bool isExpired =
      error.empty() && (left <= 0 || ::poll(&input, 1, static_cast<int>(left)) == 0);

  bool areResumed = true;
  for (const std::string& each : paused) areResumed = resumeContainer(engine, each) && areResumed;
  if (!areResumed) return 1;
  ::unlink(arguments[1].c_str());
  printLine(isExpired ? "expired" : "resumed " + std::to_string(elapsed()));
  return 0;
}

base::Fd startPauseGuard(std::vector<std::string> arguments) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    throw std::system_error(errno, std::generic_category(), "socketpair");
  base::Fd own(ends[0]);
  const base::Fd other(ends[1]);
  arguments.insert(arguments.begin(), {"droverd", "pause-guard"});
  std::vector<char*> pointers;
  pointers.reserve(arguments.size() + 1);
  for (std::string& each : arguments) pointers.push_back(each.data());
  pointers.push_back(nullptr);
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, other.get(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, other.get(), STDOUT_FILENO);
  pid_t child = 0;
  const int error =
      ::posix_spawn(&child, "/proc/self/exe", &files, nullptr, pointers.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  if (error)
    throw std::system_error(error, std::generic_category(), "cannot start the pause guard");
  while (::waitpid(child, nullptr, 0) < 0 && errno == EINTR) continue;
  ::fcntl(own.get(), F_SETFL, O_NONBLOCK);
  return own;
}

}  // namespace storage
