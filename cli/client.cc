#include "cli/client.h"

#include "base/url.h"
#include "cli/errors.h"
#include "docker/heads.h"
#include "docker/protection.h"

namespace cli {
namespace {

constexpr size_t maxResponse = 256 * 1024 * 1024;  // bytes

std::string wireForm(const Request& request) {
  std::string text = request.method + " " + request.target + " HTTP/1.1\r\nHost: docker\r\n";
  text += "User-Agent: docker-drover/" DROVER_VERSION "\r\n";
  if (request.liftsProtection) text.append(docker::systemHeader).append(": true\r\n");
  if (!request.body.empty()) text += "Content-Type: application/json\r\n";
  return text + "Content-Length: " + std::to_string(request.body.size()) + "\r\n\r\n" +
         request.body;
}

}  // namespace

Response Client::send(const Request& request, const Sink& sink) {
  base::MessageReader reader(base::MessageReader::Kind::response, base::HttpLimits());
  if (request.method == "HEAD") reader.expectNoBody();
  try {
    if (!connection_) connection_.emplace(endpoint_);
    connection_->write(wireForm(request));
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
    return "the Docker context points to a plain Docker Engine, or to an older droverd. To use "
           "drover on this host, run:\n"
           "  docker context create drover --docker host=unix:///run/drover/docker.sock\n"
           "  docker context use drover";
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
