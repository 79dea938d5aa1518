#include "clients/cli/registry_auth.h"

#include <algorithm>

#include "base/base64.h"
#include "base/command.h"
#include "base/json.h"
#include "clients/cli/docker_config.h"
#include "docker/image_reference.h"

namespace cli {
namespace {

struct Login {
  std::string user, password, token;
};

Login loginFor(const rapidjson::Value& config, const std::string& server) {
  std::string helper(base::text(base::child(config, "credHelpers"), server.c_str()));
  if (helper.empty()) helper = base::text(config, "credsStore");
  if (!helper.empty()) {
    const rapidjson::Document found =
        base::parseJson(base::runCommand({"docker-credential-" + helper, "get"}, server).out);
    const std::string user(base::text(found, "Username")), secret(base::text(found, "Secret"));
    return user == "<token>" ? Login{"", "", secret} : Login{user, secret, ""};
  }
  const rapidjson::Value& entry = base::child(base::child(config, "auths"), server.c_str());
  const std::string pair = base::fromBase64(base::text(entry, "auth")).value_or("");
  const size_t colon = std::min(pair.find(':'), pair.size());
  return {pair.substr(0, colon), pair.substr(std::min(colon + 1, pair.size())),
          std::string(base::text(entry, "identitytoken"))};
}

}  // namespace

std::map<std::string, std::string> registryAuthFor(const Endpoint& endpoint, const Words& images) {
  const rapidjson::Document config = dockerConfigFile(endpoint);
  std::map<std::string, std::string> all;
  for (const std::string& image : images) {
    const std::optional<docker::ImageReference> reference = docker::parseImageReference(image);
    if (!reference || all.contains(reference->domain)) continue;
    const std::string server =
        reference->domain == "docker.io" ? "https://index.docker.io/v1/" : reference->domain;
    const Login login = loginFor(config, server);
    if (login.password.empty() && login.token.empty()) continue;
    base::JsonWriter json;
    json.object().member("username", login.user).member("password", login.password);
    json.member("identitytoken", login.token).member("serveraddress", server).endObject();
    std::string& header = all[reference->domain] = base::toBase64(json.text());
    std::ranges::replace(header, '+', '-');  // the engine reads the alphabet for URLs
    std::ranges::replace(header, '/', '_');
  }
  return all;
}

}  // namespace cli
