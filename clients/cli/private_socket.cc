#include "clients/cli/private_socket.h"

#include <poll.h>

#include <atomic>
#include <csignal>
#include <iostream>
#include <list>
#include <thread>

#include "base/http_heads.h"
#include "clients/cli/sockets.h"

namespace cli {
namespace {

// A signal handler can reach nothing but a global.
std::atomic<bool> hasGotSigterm = false;

// After an upgrade, and in HTTP/2, the bytes are no longer HTTP/1 requests.
void copyRequests(Connection& from, Connection& to, const std::string& headers) {
  const std::string first = from.read();
  from.unread(first);
  if (first.starts_with("PRI ")) return from.copyTo(to);
  base::MessageReader reader(base::MessageReader::Kind::request, base::HttpLimits());
  for (; from.readHead(reader); reader.reset()) {
    std::string head;
    base::appendRequestHead(head, reader.head(), headers);
    to.write(head);
    while (!reader.bodyDone()) to.write(from.readBody(reader));
    if (!reader.head().upgrade().empty()) return from.copyTo(to);
  }
}

}  // namespace

int runDockerThrough(const Endpoint& endpoint, const Words& arguments, Process::Streams streams,
                     const std::function<void(Connection& docker)>& serve) {
  const TemporaryDirectory directory;
  const std::string path = directory.path() + "/docker.sock";
  const base::Fd listener = listenAt(path);
  Words command = dockerWithoutEndpoint(endpoint);
  command.insert(command.end(), {"--host", "unix://" + path});
  command.insert(command.end(), arguments.begin(), arguments.end());
  Process docker(
      command, streams,
      {"DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_TLS", "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"});
  // Ctrl-C also reaches Docker, which may still need its connections to stop what it started.
  // SIGTERM is passed on for the same reason.
  const auto onInterrupt = std::signal(SIGINT, SIG_IGN);
  const auto onTerminate = std::signal(SIGTERM, [](int) { hasGotSigterm = true; });

  std::list<Connection> connections;
  std::list<std::jthread> threads;
  while (!docker.hasEnded()) {
    if (hasGotSigterm.exchange(false)) docker.signal(SIGTERM);
    pollfd waiting{listener.get(), POLLIN, 0};
    if (::poll(&waiting, 1, 10) <= 0) continue;
    base::Fd accepted = acceptFrom(listener);
    if (!accepted) continue;
    threads.emplace_back([&serve, &connection = connections.emplace_back(std::move(accepted))] {
      try {
        serve(connection);
      } catch (const std::exception& error) {
        std::cerr << error.what() << "\n";
      }
      connection.close();
    });
  }
  for (Connection& each : connections) each.close();
  std::signal(SIGINT, onInterrupt);
  std::signal(SIGTERM, onTerminate);
  return docker.wait();
}

void relay(Connection& docker, const Endpoint& endpoint, const std::string& headers) {
  Connection server(endpoint);
  const std::jthread responses([&] {
    server.copyTo(docker);
    docker.close();
  });
  try {
    copyRequests(docker, server, headers);
  } catch (const std::exception&) {
    docker.close();  // Docker reports the broken request itself
  }
  // The end of Docker's input is passed on, and responses continue until it stops reading too.
  server.closeWrite();
  docker.waitUntilClosed();
  server.close();
}

}  // namespace cli
