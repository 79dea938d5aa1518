#include "clients/cli/connection.h"

#include <sys/socket.h>

#include <poll.h>
#include <system_error>

#include "clients/cli/docker_config.h"
#include "clients/cli/sockets.h"

namespace cli {
namespace {

constexpr const char* defaultSocket = "/run/drover/docker.sock";

// poll() cannot wait for these events on every system, so they are also checked at this interval.
constexpr int closeCheckMilliseconds = 100;

}  // namespace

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
  try {
    if (const std::string path = unixSocketOf(endpoint); !path.empty()) socket_ = connectTo(path);
    if (socket_) return;
  } catch (const std::system_error&) {
    // The Docker CLI fails too, with the message that its users know.
  }
  auto [ours, theirs] = openSocketPair();
  socket_ = std::move(ours);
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

// Sending nothing fails once the other side has stopped reading.
void Connection::waitUntilClosed() {
  pollfd hangUp{socket_.get(), 0, 0};
  while (::send(socket_.get(), "", 0, MSG_NOSIGNAL) == 0 || errno == EINTR)
    ::poll(&hangUp, 1, closeCheckMilliseconds);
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
  for (;;) {
    char byte = 0;
    const ssize_t waiting = ::recv(watched.socket_.get(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    if (waiting == 0 || (waiting < 0 && errno != EAGAIN && errno != EINTR)) return false;
    // Bytes that wait for another reader would end poll() at once.
    pollfd both[] = {{socket_.get(), POLLIN, 0},
                     {watched.socket_.get(), waiting > 0 ? short{0} : short{POLLIN}, 0}};
    ::poll(both, std::size(both), waiting > 0 ? closeCheckMilliseconds : -1);
    if (both[1].revents & (POLLHUP | POLLERR)) return false;
    if (both[0].revents) return true;
  }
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
