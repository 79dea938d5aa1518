#include "proxy/socket_holder.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstring>
#include <stdexcept>

#include "base/acceptor.h"
#include "base/command.h"

// On each connection the holder sends the sockets that it has. The client may then send others to
// replace them. Each message is one byte with SCM_RIGHTS.

namespace proxy {
namespace {

constexpr size_t mostHeldSockets = 4;
constexpr int checkPathEveryMs = 2'000;
constexpr timeval holderTimeout{5, 0};

struct SocketMessage {
  SocketMessage() {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  SocketMessage(const SocketMessage&) = delete;
  SocketMessage& operator=(const SocketMessage&) = delete;

  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(mostHeldSockets * sizeof(int))> control{};
  msghdr header{};
};

bool sendSockets(const base::Fd& connection, const std::vector<base::Fd>& sockets) {
  SocketMessage message;
  cmsghdr* rights = CMSG_FIRSTHDR(&message.header);
  if (!rights || sockets.size() > mostHeldSockets) return false;
  rights->cmsg_len = CMSG_LEN(sockets.size() * sizeof(int));
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  for (size_t i = 0; i < sockets.size(); i++) {
    const int fd = sockets[i].get();
    std::memcpy(CMSG_DATA(rights) + i * sizeof fd, &fd, sizeof fd);
  }
  message.header.msg_controllen = CMSG_SPACE(sockets.size() * sizeof(int));
  return ::sendmsg(connection.get(), &message.header, MSG_NOSIGNAL) == 1;
}

std::vector<base::Fd> receiveSockets(const base::Fd& connection) {
  ::setsockopt(connection.get(), SOL_SOCKET, SO_RCVTIMEO, &holderTimeout, sizeof holderTimeout);
  SocketMessage message;
  std::vector<base::Fd> sockets;
  if (::recvmsg(connection.get(), &message.header, MSG_CMSG_CLOEXEC) != 1) return sockets;
  const cmsghdr* rights = CMSG_FIRSTHDR(&message.header);
  if (!rights || rights->cmsg_type != SCM_RIGHTS) return sockets;
  for (size_t i = 0; CMSG_LEN((i + 1) * sizeof(int)) <= rights->cmsg_len; i++) {
    int fd = -1;
    std::memcpy(&fd, CMSG_DATA(rights) + i * sizeof fd, sizeof fd);
    sockets.emplace_back(fd);
  }
  return sockets;
}

base::Fd connectToHolder(const std::string& path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  base::Fd connection(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ::setsockopt(connection.get(), SOL_SOCKET, SO_SNDTIMEO, &holderTimeout, sizeof holderTimeout);
  if (::connect(connection.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    return {};
  return connection;
}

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
    if (!connection || !sendSockets(connection, held)) continue;
    if (std::vector<base::Fd> given = receiveSockets(connection); !given.empty())
      held = std::move(given);
  }
  return 0;
}

std::vector<base::Fd> takeHeldSockets(const std::string& controlPath) {
  const base::Fd connection = connectToHolder(controlPath);
  return connection ? receiveSockets(connection) : std::vector<base::Fd>();
}

void holdSockets(const std::string& controlPath, const std::vector<base::Fd>& sockets) {
  base::Fd connection = connectToHolder(controlPath);
  if (!connection) {
    base::runOrThrow({"/proc/self/exe", "hold-sockets", controlPath});
    connection = connectToHolder(controlPath);
  }
  if (connection) receiveSockets(connection);
  if (!connection || !sendSockets(connection, sockets))
    throw std::runtime_error("the socket holder process is not responding at " + controlPath);
}

}  // namespace proxy
