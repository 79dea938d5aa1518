#include "workloads/services/store/registry_lookup.h"

#include <algorithm>
#include <charconv>
#include <ctime>
#include <iomanip>
#include <sstream>
#include <system_error>

#include "base/base64.h"
#include "base/command.h"
#include "base/response_text.h"
#include "base/text.h"
#include "base/url.h"
#include "docker/registry_auth.h"
#include "labels/text.h"
#include "overlay/model/address.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

// The types that the engine accepts, so that the registry returns the same digest to both.
constexpr std::string_view acceptManifests =
    "Accept: application/vnd.docker.distribution.manifest.v2+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.oci.image.manifest.v1+json, application/vnd.oci.image.index.v1+json";

struct RegistryResponse {
  explicit RegistryResponse(const std::string& text) : head(text.substr(0, text.find("\r\n\r\n"))) {
    body = text.substr(head.size());
    size_t space = std::min(head.find(' '), head.size() - 1) + 1;
    std::from_chars(head.data() + space, head.data() + head.size(), status);
  }
  int status = 0;  // 0: there was no response
  std::string head, body;
};

bool isInsecureRegistry(const std::string& domain, const rapidjson::Value& config) {
  const rapidjson::Value* secure =
      base::member(part(part(config, "IndexConfigs"), domain.c_str()), "Secure");
  if (secure) return secure->IsFalse();
  std::string host = domain.starts_with('[') ? domain.substr(1, domain.find(']') - 1)
                                             : domain.substr(0, domain.find(':'));
  std::optional<overlay::Address> address =
      overlay::Address::parse(host == "localhost" ? "127.0.0.1" : host);
  const std::vector<std::string> subnets = base::texts(config, "InsecureRegistryCIDRs");
  return address && std::any_of(subnets.begin(), subnets.end(), [&](const std::string& each) {
           std::optional<overlay::Subnet> subnet = overlay::Subnet::parse(each);
           return subnet && subnet->contains(*address);
         });
}

// Of `Bearer realm="https://auth.example/token",service="registry.example"`.
std::string challengeParameter(std::string_view challenge, const std::string& name) {
  size_t begin = challenge.find(name + "=\"");
  if (begin == std::string_view::npos) return {};
  challenge.remove_prefix(begin + name.size() + 2);
  return std::string(challenge.substr(0, challenge.find('"')));
}

// Returns the value for the header Authorization that answers `response`, a 401. If the token
// server does not issue a token, the result is empty and `response` becomes that server's response.
std::string authorize(RegistryResponse& response, const docker::ImageReference& image,
                      const rapidjson::Value& credentials, bool isInsecure,
                      const SendToRegistry& send) {
  if (std::string token(base::text(credentials, "registrytoken")); !token.empty())
    return "Bearer " + token;
  std::string basic(base::text(credentials, "username"));
  if (!basic.empty())
    basic =
        "Basic " + base::toBase64(basic.append(":").append(base::text(credentials, "password")));
  const std::string challenge(base::printedHeader(response.head, "WWW-Authenticate"));
  if (!base::lowered(challenge).starts_with("bearer")) return basic;
  RegistryRequest request{challengeParameter(challenge, "realm"), false, {}, !isInsecure};
  // The request carries the password.
  if (!request.url.starts_with("https://") && !(isInsecure && request.url.starts_with("http://")))
    return {};
  request.url += request.url.find('?') == std::string::npos ? "?" : "&";
  request.url += "service=" + base::encodeQueryValue(challengeParameter(challenge, "service"));
  request.url += "&scope=" + base::encodeQueryValue("repository:" + image.path + ":pull");
  if (!basic.empty()) request.headers.push_back("Authorization: " + basic);
  response = RegistryResponse(send(request));
  const rapidjson::Document issued = base::parseJson(response.body);
  std::string token(base::text(issued, "token"));
  if (token.empty()) token = base::text(issued, "access_token");
  return token.empty() ? token : "Bearer " + token;
}

std::optional<TagLookup> lookupResult(const RegistryResponse& response,
                                      const docker::ImageReference& image) {
  const int status = response.status;
  if (status == 401 || status == 403 || status == 404 || status == 429 || status >= 500)
    return TagLookup{"",
                     "registry " + image.domain + " responded with HTTP status " +
                         std::to_string(status) + " for image " + image.familiar(),
                     status == 429, base::retryAfter(response.head, std::time(nullptr))};
  std::string digest(base::printedHeader(response.head, "Docker-Content-Digest"));
  if (status != 200 || !docker::parseImageReference("image@" + digest)) return std::nullopt;
  return TagLookup{digest};
}

}  // namespace

std::string sendWithCurl(const RegistryRequest& request) {
  // Credentials go through standard input, because every user of the host can read arguments.
  std::ostringstream config;
  config << "url = " << std::quoted(request.url) << "\n"
         << (request.isHead ? "head\n" : "include\n");
  for (const std::string& each : request.headers)
    config << "header = " << std::quoted(each) << "\n";
  if (!request.verifiesTls) config << "insecure\n";
  if (labels::hasControls(request.url) ||
      std::any_of(request.headers.begin(), request.headers.end(), labels::hasControls))
    return {};
  try {
    base::CommandResult result = base::runCommand(
        {"curl", "--disable", "--silent", "--globoff", "--suppress-connect-headers", "--proto",
         "=http,https", "--max-time", "10", "--max-filesize", "1M", "--config", "-"},
        config.str());
    return result.status == 0 ? result.out : std::string();
  } catch (const std::system_error&) {
    return {};  // curl is not installed
  }
}

std::optional<TagLookup> lookUpTag(const docker::ImageReference& image, std::string_view auth,
                                   std::string_view engineInfo, const SendToRegistry& send) {
  const rapidjson::Document info = base::parseJson(engineInfo),
                            credentials = base::parseJson(docker::decodedRegistryAuth(auth));
  const rapidjson::Value& config = part(info, "RegistryConfig");
  const bool isHub = image.domain == "docker.io";
  if (image.domain.empty() || (isHub && !base::texts(config, "Mirrors").empty()) ||
      !base::text(credentials, "identitytoken").empty())
    return std::nullopt;
  const bool isInsecure = isInsecureRegistry(image.domain, config);
  const std::string location = (isHub ? "registry-1.docker.io" : image.domain) + "/v2/" +
                               image.path + "/manifests/" + image.tag;
  RegistryRequest request{"https://" + location, true, {std::string(acceptManifests)}, !isInsecure};
  RegistryResponse response(send(request));
  if (response.status == 0 && isInsecure) {
    request.url = "http://" + location;
    response = RegistryResponse(send(request));
  }
  if (response.status == 401) {
    std::string authorization = authorize(response, image, credentials, isInsecure, send);
    if (authorization.empty()) return lookupResult(response, image);
    request.headers.push_back("Authorization: " + authorization);
    response = RegistryResponse(send(request));
  }
  return lookupResult(response, image);
}

}  // namespace services
