#include "clients/cli/client.h"

#include <algorithm>

#include "base/text.h"
#include "base/url.h"
#include "clients/cli/errors.h"
#include "clients/cli/table.h"
#include "docker/heads.h"
#include "docker/protection.h"

namespace cli {
namespace {

constexpr size_t maxResponse = 256 * 1024 * 1024;  // bytes

// These describe the message itself, so a custom header cannot replace them.
constexpr std::string_view ownHeaders[] = {"connection", "content-length",    "content-type",
                                           "host",       "transfer-encoding", "user-agent"};

std::string wireForm(const Request& request, const std::map<std::string, std::string>& headers) {
  std::string text = request.method + " " + request.target + " HTTP/1.1\r\nHost: docker\r\n";
  text += "User-Agent: docker-drover/" DROVER_VERSION "\r\n";
  for (const auto& [name, line] : headers) text += line;
  if (request.liftsProtection) text.append(docker::systemHeader).append(": true\r\n");
  if (!request.body.empty()) text += "Content-Type: application/json\r\n";
  return text + "Content-Length: " + std::to_string(request.body.size()) + "\r\n\r\n" +
         request.body;
}

}  // namespace

void Client::setHeader(const std::string& name, const std::string& value) {
  const std::string key = base::lowered(name);
  constexpr std::string_view token = "abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~";
  if (key.empty() || key.find_first_not_of(token) != key.npos || printable(value) != value)
    throw std::runtime_error("the header \"" + printable(name) + "\" has an invalid name or value");
  if (!std::ranges::contains(ownHeaders, key)) headerLines_[key] = name + ": " + value + "\r\n";
}

Response Client::send(const Request& request, const Sink& sink) {
  base::MessageReader reader(base::MessageReader::Kind::response, base::HttpLimits());
  if (request.method == "HEAD") reader.expectNoBody();
  try {
    if (!connection_) connection_.emplace(endpoint_);
    connection_->write(wireForm(request, headerLines_));
    if (!connection_->readHead(reader))
      throw std::runtime_error("no response from the Docker API: " + connection_->whyClosed());
    Response response{reader.head(), {}};
    const bool streams = sink && response.head.status() < 300;
    if (streams) sink(response.head, {});
    reader.collectInto(&response.body);
    while (!reader.bodyDone()) {
      connection_->readBody(reader);
      if (streams) sink(response.head, std::exchange(response.body, {}));
      if (response.body.size() > maxResponse)
        throw std::runtime_error("the response is larger than 256 MiB");
    }
    if (!response.head.keepAlive()) disconnect();
    return response;
  } catch (...) {
    disconnect();
    throw;
  }
}

Response Client::call(const Request& request, const Sink& sink) {
  Response response = send(request, sink);
  const int status = response.head.status();
  if (status < 400) return response;
  const std::string message = docker::errorMessage(response.body);
  if (status == 404 && message == "page not found") throw ApiError(status, whyNoSuchRoute());
  throw ApiError(status, "Error response from daemon: " + message);
}

std::string Client::whyNoSuchRoute() {
  auto hasRoute = [&](const char* target) {
    return docker::errorMessage(send({"GET", target}).body) != "page not found";
  };
  // droverd rejects both requests at once. It has the first route only in a cluster.
  if (hasRoute("/drover/why")) return "Error response from daemon: page not found";
  if (!hasRoute("/drover/doctor?node=-"))
    return "the Docker context points to a plain Docker Engine. To use "
           "drover on this host, run:\n"
           "  docker context create drover --docker host=unix:///run/drover/docker.sock\n"
           "  docker context use drover";
  const rapidjson::Document info = base::parseJson(send({"GET", "/info"}).body);
  const Json& swarm = base::child(info, "Swarm");
  if (base::text(swarm, "LocalNodeState") == "locked")
    return "this node is locked; run \"docker swarm unlock\"";
  if (const std::string_view error = base::text(swarm, "Error"); !error.empty())
    return "this node is not in its cluster yet: " + std::string(error);
  return "this host is not in a cluster; run \"docker swarm init\" or \"docker swarm join\"";
}

rapidjson::Document Client::get(std::string target) {
  return base::parseJson(call({"GET", std::move(target)}).body);
}

rapidjson::Document Client::post(std::string target, std::string body) {
  return base::parseJson(call({"POST", std::move(target), std::move(body)}).body);
}

std::string escaped(std::string_view text) {
  return base::encodeQueryValue(text);
}

}  // namespace cli
