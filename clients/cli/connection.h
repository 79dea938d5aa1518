#pragma once

// A blocking connection to the Docker API.
//
// Unless the endpoint is a unix socket, it runs `docker system dial-stdio`, so that TLS and ssh://
// behave as they do for every other Docker command.

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "base/fd.h"
#include "base/http.h"
#include "clients/cli/process.h"

namespace cli {

struct Endpoint {
  Words docker;        // the Docker CLI with its global flags
  std::string socket;  // if it is set, this unix socket is used without the CLI
};

// Chooses the endpoint from the environment. Under the name `drover`, DOCKER_HOST or droverd's
// default socket is used directly where that is possible.
Endpoint endpointOf(const Invocation& invocation);
// Returns the Docker CLI with only the global flag --config, for use with another endpoint.
Words dockerWithoutEndpoint(const Endpoint& endpoint);

class Connection {
 public:
  explicit Connection(base::Fd socket) : socket_(std::move(socket)) {}
  // Throws std::runtime_error.
  explicit Connection(const Endpoint& endpoint);

  // Returns the next bytes, or an empty string at the end of the stream.
  std::string read();
  // Puts bytes back for the next read().
  void unread(std::string_view bytes) { unread_.insert(0, bytes); }
  // Returns false if the other side has closed the connection.
  bool write(std::string_view bytes);
  // Copies the stream until it ends, or until the other connection takes no more.
  void copyTo(Connection& other);
  void closeWrite();
  void close();
  // Blocks until both directions are closed.
  void waitUntilClosed();

  // After this time without data, read() reports the end of the stream. Zero is no limit.
  void setReadTimeout(std::chrono::seconds timeout);
  // Returns whether read() would return at once.
  bool isReadable() const;
  // Blocks until it would. Returns false if the peer of `watched` closes its connection first.
  bool waitUntilReadable(const Connection& watched) const;

  // Feeds the reader until it has a head. Returns false if the stream ends first.
  bool readHead(base::MessageReader& reader);
  // Feeds the reader once, and returns the body's next bytes with their framing. Throws if the
  // stream ends before the body does.
  std::string readBody(base::MessageReader& reader);

  // Returns the Docker CLI's error after the stream has ended unexpectedly.
  std::string whyClosed();

 private:
  base::Fd socket_;
  std::string unread_;
  std::unique_ptr<MemoryFile> errors_;
  std::unique_ptr<Process> dialer_;
};

}  // namespace cli
