#pragma once

// Runs a command of the plugin against a mock server with scripted responses.

#include <criterion/criterion.h>
#include <sys/socket.h>

#include <poll.h>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <thread>

#include "clients/cli/arguments.h"
#include "clients/cli/sockets.h"

namespace test {

inline std::string jsonReply(const std::string& body, int status = 200) {
  return "HTTP/1.1 " + std::to_string(status) +
         " X\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

// Runs a command. The server sends one response for each request, and then closes the connection.
struct ScriptedCommand {
  ScriptedCommand(const cli::Words& words, const cli::Words& responses,
                  const std::string& input = {}) {
    const cli::TemporaryDirectory directory;
    const std::string socket = directory.path() + "/socket", file = directory.path() + "/input";
    std::ofstream(file) << input;
    cr_assert(std::freopen(file.c_str(), "r", stdin));
    const base::Fd listener = cli::listenAt(socket);
    std::thread server([&] { serve(listener, responses); });
    run(words, socket);
    ::shutdown(listener.get(), SHUT_RDWR);
    server.join();
  }

  void serve(const base::Fd& listener, const cli::Words& responses) {
    pollfd waiting{listener.get(), POLLIN, 0};
    ::poll(&waiting, 1, -1);
    cli::Connection connection{cli::acceptFrom(listener)};
    for (const std::string& response : responses) {
      const std::string request = connection.read();  // small, and written at once
      if (request.empty()) return;
      requests.push_back(request.substr(0, request.find(" HTTP/")) + " " +
                         request.substr(request.find("\r\n\r\n") + 4));
      heads.push_back(request.substr(0, request.find("\r\n\r\n") + 2));
      connection.write(response);
    }
  }

  void run(const cli::Words& words, const std::string& socket) {
    cli::Client client(cli::Endpoint{{}, socket});
    std::ostringstream outStream, errStream;
    cli::Context context{client, outStream, errStream};
    const cli::Resolved resolved = cli::resolve(words);
    try {
      cli::parseArguments(*resolved.command, resolved.rest, context);
      status = resolved.command->run(context);
    } catch (const std::exception& thrown) {
      error = thrown.what();
    }
    out = outStream.str();
    err = errStream.str();
  }

  cli::Words requests;  // the method, the target and the body
  cli::Words heads;
  int status = -1;
  std::string out, err, error;
};

}  // namespace test
