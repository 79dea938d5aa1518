#pragma once

// The listener of `docker drover ui` on 127.0.0.1, with a thread for each connection.

#include <atomic>
#include <list>
#include <thread>

#include "clients/cli/connection.h"
#include "clients/cli/ui_access.h"

namespace cli {

class UiServer {
 public:
  static constexpr size_t maxConnections = 256;

  // Port 0 selects a free one. Throws std::runtime_error.
  UiServer(Endpoint endpoint, uint16_t port);
  // Closes all connections, and waits for their threads.
  ~UiServer();

  // Returns a link with a new one-time secret.
  std::string createLink();

  // Readable when a connection is waiting for accept().
  int listener() const { return listener_.get(); }
  void accept();
  // Releases the threads and sockets of connections that have ended.
  void reap();

 private:
  struct Browser {
    explicit Browser(base::Fd socket) : connection(std::move(socket)) {}
    Connection connection;
    std::atomic<bool> hasEnded = false;
    std::jthread thread;
  };

  void serve(Browser& browser);

  const Endpoint endpoint_;
  const base::Fd listener_;
  const uint16_t port_;
  UiAccess access_;
  std::list<Browser> browsers_;
};

}  // namespace cli
