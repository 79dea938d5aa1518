#include "clients/cli/connection.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <poll.h>
#include <cstring>
#include <system_error>

namespace cli {
namespace {

constexpr const char* defaultSocket = "/run/drover/docker.sock";

std::string environmentValue(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

// A path that starts with "@" is in the abstract namespace.
base::Fd unixSocket(const std::string& path, int (*attach)(int, const sockaddr*, socklen_t),
                    const std::string& action) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path)
    throw std::system_error(ENAMETOOLONG, std::generic_category(), action + path);
  path.copy(address.sun_path, path.size());
  if (path.starts_with('@')) address.sun_path[0] = '\0';
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  base::Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket || attach(socket.get(), reinterpret_cast<const sockaddr*>(&address), length) != 0)
    throw std::system_error(errno, std::generic_category(), action + path);
  return socket;
}

}  // namespace

base::Fd connectTo(const std::string& path) {
  return unixSocket(path, ::connect, "cannot connect to droverd at ");
}

base::Fd listenAt(const std::string& path) {
  base::Fd socket = unixSocket(path, ::bind, "cannot listen at ");
  if (::listen(socket.get(), SOMAXCONN) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot listen at " + path);
  return socket;
}

uint16_t boundPortOf(const base::Fd& socket) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  if (::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot read the listener's port");
  return ntohs(address.sin_port);
}

Words dockerWithoutEndpoint(const Endpoint& endpoint) {
  Words command{endpoint.docker.front()};
  for (size_t i = 1; i < endpoint.docker.size(); i++) {
    if (endpoint.docker[i].starts_with("--config") || endpoint.docker[i - 1] == "--config")
      command.push_back(endpoint.docker[i]);
  }
  return command;
}

Endpoint endpointOf(const Invocation& invocation) {
  const std::string parent = environmentValue("DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND");
  // During completion, that variable names the plugin itself.
  const bool usesParent = !parent.empty() && !isCliName(parent);
  Endpoint endpoint{{usesParent ? parent : "docker"}, {}};
  endpoint.docker.insert(endpoint.docker.end(), invocation.dockerFlags.begin(),
                         invocation.dockerFlags.end());
  if (!parent.empty() || !invocation.dockerFlags.empty()) return endpoint;
  constexpr std::string_view scheme = "unix://";
  const std::string host = environmentValue("DOCKER_HOST");
  if (host.starts_with(scheme)) endpoint.socket = host.substr(scheme.size());
  if (host.empty() && environmentValue("DOCKER_CONTEXT").empty() &&
      ::access(defaultSocket, F_OK) == 0)
    endpoint.socket = defaultSocket;
  return endpoint;
}

Connection::Connection(const Endpoint& endpoint) {
  if (!endpoint.socket.empty()) {
    socket_ = connectTo(endpoint.socket);
    return;
  }
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot create a socket");
  socket_ = base::Fd(ends[0]);
  const base::Fd theirs(ends[1]);
  Words command = endpoint.docker;
  command.insert(command.end(), {"system", "dial-stdio"});
  errors_ = std::make_unique<MemoryFile>();
  dialer_ = std::make_unique<Process>(command,
                                      Process::Streams{theirs.get(), theirs.get(), errors_->fd()});
}

std::string Connection::read() {
  if (!unread_.empty()) return std::exchange(unread_, {});
  char buffer[65536];
  for (;;) {
    const ssize_t got = ::recv(socket_.get(), buffer, sizeof buffer, 0);
    if (got >= 0) return {buffer, static_cast<size_t>(got)};
    if (errno != EINTR) return {};
  }
}

bool Connection::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return false;
    if (sent > 0) bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return true;
}

void Connection::copyTo(Connection& other) {
  for (std::string bytes = read(); !bytes.empty() && other.write(bytes); bytes = read()) {
  }
}

void Connection::closeWrite() {
  ::shutdown(socket_.get(), SHUT_WR);
}

void Connection::close() {
  ::shutdown(socket_.get(), SHUT_RDWR);
}

void Connection::waitUntilClosed() {
  pollfd hangUp{socket_.get(), 0, 0};
  while (::poll(&hangUp, 1, -1) < 0 && errno == EINTR) {
  }
}

void Connection::setReadTimeout(std::chrono::seconds timeout) {
  const timeval limit{timeout.count(), 0};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
}

bool Connection::isReadable() const {
  pollfd readable{socket_.get(), POLLIN, 0};
  return !unread_.empty() || ::poll(&readable, 1, 0) > 0;
}

bool Connection::waitUntilReadable(const Connection& watched) const {
  if (!unread_.empty()) return true;
  pollfd both[] = {{socket_.get(), POLLIN, 0}, {watched.socket_.get(), POLLRDHUP, 0}};
  while (::poll(both, std::size(both), -1) < 0 && errno == EINTR) {
  }
  return both[1].revents == 0;
}

bool Connection::readHead(base::MessageReader& reader) {
  while (!reader.headDone()) {
    const std::string bytes = read();
    if (bytes.empty()) return false;
    unread(std::string_view(bytes).substr(reader.feedHead(bytes)));
  }
  return true;
}

std::string Connection::readBody(base::MessageReader& reader) {
  std::string bytes = read();
  if (bytes.empty() && !reader.endOfStream())
    throw std::runtime_error("the connection ended in the middle of a message");
  const size_t used = bytes.empty() ? 0 : reader.feedBody(bytes);
  unread(std::string_view(bytes).substr(used));
  bytes.resize(used);
  return bytes;
}

std::string Connection::whyClosed() {
  std::string why;
  if (dialer_) {
    close();
    dialer_->wait();
    why = errors_->text();
  }
  return why.empty() ? "the server closed the connection" : why;
}

}  // namespace cli
