#include "clients/cli/docker_config.h"

#include <cstdlib>
#include <map>
#include <optional>

#include "base/digest.h"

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
    if (field.contains('"')) rejectCustomHeaders();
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
  return directory && *directory ? directory : std::string(home ? home : "") + "/.docker";
}

rapidjson::Document readJsonFile(const std::string& path) {
  return base::parseJson(::access(path.c_str(), R_OK) == 0 ? readInput(path, maxDockerConfig) : "");
}

// Returns the value of each flag by its long name, or nothing if a flag is repeated or is not one
// of these three.
std::optional<std::map<std::string, std::string>> endpointFlags(const Words& command) {
  std::map<std::string, std::string> values;
  for (size_t i = 1; i < command.size(); i++) {
    const size_t equals = command[i].find('=');
    std::string name = command[i].substr(0, equals);
    if (name == "-H") name = "--host";
    if (name == "-c") name = "--context";
    if (name != "--host" && name != "--context" && name != "--config") return std::nullopt;
    if (equals == std::string::npos && ++i == command.size()) return std::nullopt;
    const std::string value = command[i].substr(equals == std::string::npos ? 0 : equals + 1);
    if (value.empty() || !values.emplace(name, value).second) return std::nullopt;
  }
  return values;
}

// Returns an empty string if the context does not exist or uses TLS.
std::string hostOfContext(const Endpoint& endpoint, const std::string& name) {
  const std::string contexts = dockerConfigDirectory(endpoint) + "/contexts/";
  const std::string id = base::sha256(name);
  if (name == "default" || ::access((contexts + "tls/" + id).c_str(), F_OK) == 0) return "";
  const rapidjson::Document context = readJsonFile(contexts + "meta/" + id + "/meta.json");
  const rapidjson::Value& docker = base::child(base::child(context, "Endpoints"), "docker");
  return base::isTrue(docker, "SkipTLSVerify") ? "" : std::string(base::text(docker, "Host"));
}

// The order is that of the Docker CLI.
std::string hostOf(const Endpoint& endpoint) {
  const auto flags = endpointFlags(endpoint.docker);
  if (!flags || !environmentValue("DOCKER_TLS").empty() ||
      !environmentValue("DOCKER_TLS_VERIFY").empty())
    return "";
  if (flags->contains("--host")) return flags->contains("--context") ? "" : flags->at("--host");
  if (flags->contains("--context")) return hostOfContext(endpoint, flags->at("--context"));
  if (std::getenv("DOCKER_HOST")) return environmentValue("DOCKER_HOST");
  if (std::getenv("DOCKER_CONTEXT"))
    return hostOfContext(endpoint, environmentValue("DOCKER_CONTEXT"));
  const rapidjson::Document config = dockerConfigFile(endpoint);
  return hostOfContext(endpoint, std::string(base::text(config, "currentContext")));
}

}  // namespace

rapidjson::Document dockerConfigFile(const Endpoint& endpoint) {
  return readJsonFile(dockerConfigDirectory(endpoint) + "/config.json");
}

std::string unixSocketOf(const Endpoint& endpoint) {
  constexpr std::string_view scheme = "unix://";
  const std::string host = hostOf(endpoint);
  return host.starts_with(scheme) ? host.substr(scheme.size()) : "";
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
  const std::string variable = environmentValue("DOCKER_CUSTOM_HEADERS");
  if (!variable.empty()) {
    for (const auto& [name, value] : parseCustomHeaders(variable)) client.setHeader(name, value);
    return;
  }
  const rapidjson::Document config = dockerConfigFile(client.endpoint());
  for (const auto& [name, value] : base::textMap(config, "HttpHeaders"))
    client.setHeader(name, value);
}

}  // namespace cli
