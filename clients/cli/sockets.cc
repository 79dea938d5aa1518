#include "clients/cli/sockets.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <system_error>

namespace cli {
namespace {

[[noreturn]] void throwSocketError(const std::string& what) {
  throw std::system_error(errno, std::generic_category(), what);
}

void enableOption(const base::Fd& socket, int level, int option) {
  const int on = 1;
  ::setsockopt(socket.get(), level, option, &on, sizeof on);
}

// The caller holds lockSocketCreation().
base::Fd adoptSocket(int number) {
  base::Fd socket(number);
  if (!socket) return socket;
  ::fcntl(number, F_SETFD, FD_CLOEXEC);
  ::fcntl(number, F_SETFL, 0);  // on macOS, a connection inherits O_NONBLOCK from its listener
#ifdef SO_NOSIGPIPE
  enableOption(socket, SOL_SOCKET, SO_NOSIGPIPE);
#endif
  return socket;
}

base::Fd unixSocket(const std::string& path, int (*attach)(int, const sockaddr*, socklen_t),
                    const std::string& action) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path)
    throw std::system_error(ENAMETOOLONG, std::generic_category(), action + path);
  path.copy(address.sun_path, path.size());
  if (path.starts_with('@')) address.sun_path[0] = '\0';
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  base::Fd socket = openSocket(AF_UNIX);
  if (!socket || attach(socket.get(), reinterpret_cast<const sockaddr*>(&address), length) != 0)
    throwSocketError(action + path);
  return socket;
}

// A listener does not block, because acceptFrom() holds the lock.
bool startListening(const base::Fd& socket) {
  return ::listen(socket.get(), SOMAXCONN) == 0 && ::fcntl(socket.get(), F_SETFL, O_NONBLOCK) == 0;
}

}  // namespace

std::unique_lock<std::mutex> lockSocketCreation() {
  static std::mutex mutex;
  return std::unique_lock(mutex);
}

base::Fd openSocket(int family) {
  const auto lock = lockSocketCreation();
  return adoptSocket(::socket(family, SOCK_STREAM, 0));
}

base::Fd acceptFrom(const base::Fd& listener) {
  const auto lock = lockSocketCreation();
  return adoptSocket(::accept(listener.get(), nullptr, nullptr));
}

std::pair<base::Fd, base::Fd> openSocketPair() {
  const auto lock = lockSocketCreation();
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) throwSocketError("cannot create a socket");
  return {adoptSocket(ends[0]), adoptSocket(ends[1])};
}

base::Fd connectTo(const std::string& path) {
  return unixSocket(path, ::connect, "cannot connect to droverd at ");
}

base::Fd listenAt(const std::string& path) {
  base::Fd socket = unixSocket(path, ::bind, "cannot listen at ");
  if (!startListening(socket)) throwSocketError("cannot listen at " + path);
  return socket;
}

base::Fd listenOnLoopback(uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  base::Fd socket = openSocket(AF_INET);
  if (socket) {
    enableOption(socket, SOL_SOCKET, SO_REUSEADDR);
    enableOption(socket, IPPROTO_TCP, TCP_NODELAY);  // its connections inherit this
  }
  if (!socket ||
      ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      !startListening(socket))
    throwSocketError("cannot listen on 127.0.0.1 port " + std::to_string(port));
  return socket;
}

uint16_t boundPortOf(const base::Fd& socket) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  if (::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0)
    throwSocketError("cannot read the listener's port");
  return ntohs(address.sin_port);
}

}  // namespace cli
