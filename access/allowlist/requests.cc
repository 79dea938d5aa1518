#include "access/allowlist/requests.h"

#include <map>

#include "access/allowlist/fields.h"
#include "base/text.h"

namespace allowlist {
namespace {

void referToContainer(Check& check, const rapidjson::Value& name) {
  check.refer(Reference::Kind::container, base::asText(name));
}

std::map<Body, Shape> bodyShapes() {
  using namespace shape;
  const std::vector<Field> terminal = {
      {"Tty", truth()}, {"Detach", truth()}, {"ConsoleSize", listOf(number())}};
  return {
      {Body::none, object({})},
      {Body::container, containerShape()},
      {Body::containerUpdate, object(updatableFields())},
      {Body::commit, object(configFields())},
      {Body::exec, object(joined(terminal, {{"AttachStdin", truth()},
                                            {"AttachStdout", truth()},
                                            {"AttachStderr", truth()},
                                            {"DetachKeys", text()},
                                            {"Env", texts()},
                                            {"Cmd", command()},
                                            {"User", text()},
                                            {"WorkingDir", text()},
                                            {"Container", dropped()}}))},  // from docker-py
      // dockerode sends its own options.
      {Body::execStart, object(joined(terminal, {{"hijack", dropped()}, {"stdin", dropped()}}))},
      {Body::network, networkShape()},
      {Body::connect,
       object({{"Container", text(referToContainer)}, {"EndpointConfig", endpointShape()}})},
      {Body::disconnect, object({{"Container", text(referToContainer)}, {"Force", truth()}})},
      {Body::volume, volumeShape()},
      {Body::data, object({{"Name", text()},
                           {"Labels", labelsShape()},
                           {"Data", text()},
                           {"Templating", object({{"Name", text()}})}})},
      {Body::login, object({{"username", text()},
                            {"password", text()},
                            {"email", text()},
                            {"auth", text()},
                            {"serveraddress", text()},
                            {"identitytoken", text()},
                            {"registrytoken", text()},
                            {"tag", dropped()}})},  // from dockerode's push
  };
}

}  // namespace

Verdict checkBody(Body kind, std::string_view body, const Rules& rules) {
  static const std::map<Body, Shape> shapes = bodyShapes();
  if (base::trimmed(body).empty()) return {};
  Check check(rules);
  std::string checked = check.read(body, shapes.at(kind));
  return check.finish(kind == Body::none ? std::string() : std::move(checked));
}

}  // namespace allowlist
