// api and system: requests that the user composes.

#include <algorithm>
#include <ostream>

#include "clients/cli/output.h"
#include "clients/cli/private_socket.h"
#include "docker/protection.h"

namespace cli {
namespace {

constexpr size_t maxRequestBody = 16 * 1024 * 1024;  // bytes

int api(Context& context) {
  Request request{context.value("request", context.has("data") ? "POST" : "GET"),
                  context.operands[0], context.value("data")};
  for (char& each : request.method)
    each = static_cast<char>(std::toupper(static_cast<uint8_t>(each)));
  if (request.method.empty() ||
      !std::ranges::all_of(request.method, [](char each) { return each >= 'A' && each <= 'Z'; }))
    throw UsageError("--request must be an HTTP method, such as POST");
  if (printable(request.target) != request.target || request.target.contains(' '))
    throw UsageError("the path must not contain spaces or control characters; percent-encode them");
  if (!request.target.starts_with('/')) request.target.insert(0, "/");
  if (request.body.starts_with('@'))
    request.body = readInput(request.body.substr(1), maxRequestBody);
  context.client.call(request, [&](const base::Head&, std::string_view data) {
    context.out << data << std::flush;
  });
  return exitSuccess;
}

int runAsSystem(Context& context) {
  const Endpoint& endpoint = context.client.endpoint();
  context.client.call({"GET", "/_ping"});  // reports an unreachable server in Docker's own words
  context.client.disconnect();
  const std::string header = std::string(docker::systemHeader) + ": true\r\n";
  return runDockerThrough(endpoint, context.operands, {},
                          [&](Connection& docker) { relay(docker, endpoint, header); });
}

}  // namespace

Commands passthroughCommands() {
  return {{"api",
           "PATH",
           "Send a request to any route, and print the response",
           {{"-d,--data", "@FILE", "JSON body: the text itself, @FILE, or @- for stdin"},
            {"-X,--request", "METHOD", "HTTP method (default GET, or POST with --data)"}},
           api},
          {"system",
           "-- DOCKER-ARGUMENT...",
           "Run a Docker command that sees and may change locked and system objects",
           {},
           runAsSystem}};
}

}  // namespace cli
