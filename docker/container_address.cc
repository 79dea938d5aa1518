#include "docker/container_address.h"

#include "base/json.h"

namespace docker {

ContainerAddress addressOf(std::string_view inspection) {
  constexpr std::string_view joining = "container:";
  const rapidjson::Document json = base::parseJson(inspection);
  const rapidjson::Value* host = base::member(json, "HostConfig");
  std::string_view mode = host ? base::text(*host, "NetworkMode") : "";
  if (mode == "host") return {"127.0.0.1", {}};
  if (mode.starts_with(joining)) return {{}, std::string(mode.substr(joining.size()))};
  const rapidjson::Value* settings = base::member(json, "NetworkSettings");
  const rapidjson::Value* networks = settings ? base::member(*settings, "Networks") : nullptr;
  if (!networks || !networks->IsObject()) return {};
  for (const char* name : {"IPAddress", "GlobalIPv6Address"}) {
    for (const auto& each : networks->GetObject()) {
      std::string_view address = base::text(each.value, name);
      if (!address.empty()) return {std::string(address), {}};
    }
  }
  return {};
}

int64_t firstProcessOf(std::string_view inspection) {
  const rapidjson::Document json = base::parseJson(inspection);
  const rapidjson::Value* state = base::member(json, "State");
  return state ? static_cast<int64_t>(base::number(*state, "Pid")) : 0;
}

}  // namespace docker
