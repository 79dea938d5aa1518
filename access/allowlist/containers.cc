#include "access/allowlist/containers.h"

#include "access/allowlist/fields.h"

namespace allowlist {
namespace {

void checkEndpointNetworks(Check& check, const rapidjson::Value& endpoints) {
  for (const auto& each : endpoints.GetObject()) {
    const Check::Within within(check, base::asText(each.name));
    checkNetworkName(check, base::asText(each.name));
  }
}

}  // namespace

std::vector<Field> configFields() {
  using namespace shape;
  return {
      {"Hostname", text()},
      {"Domainname", text()},
      {"User", text()},
      {"AttachStdin", truth()},
      {"AttachStdout", truth()},
      {"AttachStderr", truth()},
      {"Tty", truth()},
      {"OpenStdin", truth()},
      {"StdinOnce", truth()},
      {"Env", texts()},
      {"Cmd", command()},
      {"Entrypoint", command()},
      {"Shell", command()},
      {"ArgsEscaped", truth()},
      {"OnBuild", texts()},
      {"Image", text()},
      {"WorkingDir", text()},
      {"Volumes", mapOf(object({}))},
      {"ExposedPorts", mapOf(object({}))},
      {"Healthcheck", object({{"Test", texts()},
                              {"Interval", number()},
                              {"Timeout", number()},
                              {"Retries", number()},
                              {"StartPeriod", number()},
                              {"StartInterval", number()}})},
      {"Labels", labelsShape()},
      {"MacAddress", text()},
      {"NetworkDisabled", truth()},
      {"StopSignal", text()},
      {"StopTimeout", number()},
  };
}

const Shape& containerShape() {
  using namespace shape;
  static const Shape whole =
      object(joined(configFields(),
                    {{"HostConfig", hostConfigShape()},
                     {"NetworkingConfig",
                      object({{"EndpointsConfig", mapOf(endpointShape(), checkEndpointNetworks)}})},
                     // dockerode repeats the query in the body.
                     {"name", dropped()},
                     {"platform", dropped()}}),
             checkBalancerPorts);
  return whole;
}

Verdict checkContainer(std::string_view body, const Rules& rules) {
  Check check(rules);
  return check.finish(check.read(body, containerShape()));
}

Verdict checkLabels(const std::map<std::string, std::string>& labels, std::string_view field,
                    const Rules& rules) {
  // A commit cannot remove a label from an image, so it leaves the value empty.
  std::map<std::string, std::string> given = labels;
  std::erase_if(given, [](const auto& each) { return each.second.empty(); });
  Check check(rules);
  const Check::Within within(check, field);
  checkLabelMap(check, given);
  return check.finish();
}

}  // namespace allowlist
