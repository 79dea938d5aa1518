#include "workloads/orchestrator/create/link_environment.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <utility>

#include "base/json.h"

namespace orchestrator {
namespace {

std::string upper(std::string_view text) {
  std::string changed(text);
  std::transform(changed.begin(), changed.end(), changed.begin(),
                 [](unsigned char c) { return c == '-' ? '_' : std::toupper(c); });
  return changed;
}

// The one that it has, or will have when it runs.
std::string addressOn(const rapidjson::Value& inspection, const std::vector<std::string>& names) {
  const rapidjson::Value* settings = base::member(inspection, "NetworkSettings");
  const rapidjson::Value* networks = settings ? base::member(*settings, "Networks") : nullptr;
  for (const std::string& each : names) {
    const rapidjson::Value* network = networks ? base::member(*networks, each.c_str()) : nullptr;
    if (!network) continue;
    std::string_view address = base::text(*network, "IPAddress");
    const rapidjson::Value* asked = base::member(*network, "IPAMConfig");
    if (address.empty() && asked) address = base::text(*asked, "IPv4Address");
    if (!address.empty()) return std::string(address);
  }
  return {};
}

}  // namespace

std::vector<std::string> linkEnvironment(std::string_view name, const std::string& alias,
                                         std::string_view inspection,
                                         const std::vector<std::string>& networks) {
  const rapidjson::Document json = base::parseJson(inspection);
  const rapidjson::Value* config = base::member(json, "Config");
  std::vector<std::string> environment;
  if (!config) return environment;
  const std::string prefix = upper(alias) + "_";
  auto add = [&](const std::string& variable, const std::string& value) {
    environment.push_back(prefix + variable + "=" + value);
  };
  std::vector<std::pair<unsigned long, std::string>> ports;  // number, protocol
  const rapidjson::Value* exposed = base::member(*config, "ExposedPorts");
  if (exposed && exposed->IsObject()) {
    for (const auto& each : exposed->GetObject()) {
      std::string text(base::asText(each.name));
      size_t slash = std::min(text.find('/'), text.size());
      unsigned long number = std::strtoul(text.c_str(), nullptr, 10);
      if (number > 0)
        ports.emplace_back(number, slash < text.size() ? text.substr(slash + 1) : "tcp");
    }
  }
  std::sort(ports.begin(), ports.end());
  std::string address = addressOn(json, networks);
  if (address.empty()) ports.clear();
  for (const auto& [number, protocol] : ports) {
    std::string port = std::to_string(number), url = protocol + "://" + address + ":" + port;
    if (number == ports.front().first && protocol == ports.front().second) add("PORT", url);
    std::string begin = "PORT_" + port + "_" + upper(protocol);
    add(begin, url);
    add(begin + "_ADDR", address);
    add(begin + "_PORT", port);
    add(begin + "_PROTO", protocol);
  }
  add("NAME", "/" + std::string(name) + "/" + alias);
  for (const std::string& each : base::texts(*config, "Env")) {
    bool isOfAll = each.starts_with("HOME=") || each.starts_with("PATH=");
    if (!isOfAll && each.find('=') != each.npos) environment.push_back(prefix + "ENV_" + each);
  }
  return environment;
}

}  // namespace orchestrator
