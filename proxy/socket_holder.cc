#include "proxy/socket_holder.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <stdexcept>

#include "base/acceptor.h"
#include "base/command.h"
#include "base/descriptor_passing.h"

// On each connection the holder sends the sockets that it has. The client may then send others to
// replace them.

namespace proxy {
namespace {

constexpr int checkPathEveryMs = 2'000;

ino_t inodeOf(const std::string& path) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 ? status.st_ino : 0;
}

}  // namespace

int holdSocketsCommand(const std::string& controlPath) {
  const base::Fd control = base::listenUnix(controlPath, {.mode = 0600});
  const ino_t own = inodeOf(controlPath);
  if (::daemon(0, 0) != 0) throw std::runtime_error("cannot start a background process");
  std::vector<base::Fd> held;
  while (inodeOf(controlPath) == own) {
    pollfd waiting{control.get(), POLLIN, 0};
    if (::poll(&waiting, 1, checkPathEveryMs) != 1) continue;
    const base::Fd connection(::accept4(control.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!connection || !base::sendDescriptors(connection, held)) continue;
    if (std::vector<base::Fd> given = base::receiveDescriptors(connection); !given.empty())
      held = std::move(given);
  }
  return 0;
}

std::vector<base::Fd> takeHeldSockets(const std::string& controlPath) {
  const base::Fd connection = base::connectForDescriptors(controlPath);
  return connection ? base::receiveDescriptors(connection) : std::vector<base::Fd>();
}

void holdSockets(const std::string& controlPath, const std::vector<base::Fd>& sockets) {
  base::Fd connection = base::connectForDescriptors(controlPath);
  if (!connection) {
    base::runOrThrow({"/proc/self/exe", "hold-sockets", controlPath});
    connection = base::connectForDescriptors(controlPath);
  }
  if (connection) base::receiveDescriptors(connection);
  if (!connection || !base::sendDescriptors(connection, sockets))
    throw std::runtime_error("the socket holder process is not responding at " + controlPath);
}

}  // namespace proxy
