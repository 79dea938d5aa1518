#include "clients/cli/docker_config.h"

#include <cstdlib>

namespace cli {
namespace {

constexpr size_t maxDockerConfig = size_t{4} << 20;  // bytes

// The text can hold a token, so the message does not repeat it.
[[noreturn]] void rejectCustomHeaders() {
  throw std::runtime_error("DOCKER_CUSTOM_HEADERS must be a comma-separated list of NAME=VALUE");
}

// Removes the first field from the text, and leaves the comma after it.
std::string takeCsvField(std::string_view& text) {
  std::string field;
  if (!text.starts_with('"')) {
    field = text.substr(0, text.find(','));
    text.remove_prefix(field.size());
    if (field.find('"') != field.npos) rejectCustomHeaders();
    return field;
  }
  for (;; field += '"') {
    const size_t end = text.find('"', 1);
    if (end == text.npos) rejectCustomHeaders();
    field += text.substr(1, end - 1);
    text.remove_prefix(end + 1);
    if (!text.starts_with('"')) return field;
  }
}

std::string dockerConfigDirectory(const Endpoint& endpoint) {
  if (endpoint.docker.size() > 1) {
    const Words command = dockerWithoutEndpoint(endpoint);
    constexpr std::string_view flag = "--config=";
    if (command.size() > 1)
      return command.back().substr(command.back().starts_with(flag) ? flag.size() : 0);
  }
  const char *directory = std::getenv("DOCKER_CONFIG"), *home = std::getenv("HOME");
  return directory ? directory : std::string(home ? home : "") + "/.docker";
}

}  // namespace

rapidjson::Document dockerConfigFile(const Endpoint& endpoint) {
  const std::string path = dockerConfigDirectory(endpoint) + "/config.json";
  return base::parseJson(::access(path.c_str(), R_OK) == 0 ? readInput(path, maxDockerConfig) : "");
}

Headers parseCustomHeaders(std::string_view text) {
  Headers headers;
  for (;; text.remove_prefix(1)) {
    const std::string field = takeCsvField(text);
    const size_t start = field.find_first_not_of(" \t"), equals = field.find('=');
    if (equals == field.npos || equals == start) rejectCustomHeaders();
    const size_t end = field.find_last_not_of(" \t", equals - 1) + 1;
    headers.emplace_back(field.substr(start, end - start), field.substr(equals + 1));
    if (text.empty()) return headers;
    if (!text.starts_with(',')) rejectCustomHeaders();
  }
}

void addCustomHeaders(Client& client) {
  const char* variable = std::getenv("DOCKER_CUSTOM_HEADERS");
  if (variable && *variable) {
    for (const auto& [name, value] : parseCustomHeaders(variable)) client.setHeader(name, value);
    return;
  }
  const rapidjson::Document config = dockerConfigFile(client.endpoint());
  for (const auto& [name, value] : base::textMap(config, "HttpHeaders"))
    client.setHeader(name, value);
}

}  // namespace cli
