#include "operations/diagnosis/probe_containers.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include "base/fd.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/offload.h"
#include "base/url.h"
#include "cluster/catalog/network_record.h"
#include "ingress/ports/flows.h"

// See contrib/cmake/probe_image.cmake.
extern "C" const char droverProbeImage[], droverProbeImageEnd[];

namespace diagnosis {
namespace {

constexpr base::milliseconds testsPassWithin(2'500), execTimeout(30'000);

void requireStep(const catalog::NodeReply& reply, const std::string& action) {
  if (!reply.done)
    throw base::ApiError(500, "cannot " + action + " a test container: " + reply.why());
}

std::string probeContainer(const std::string& image, const std::string& network, uint64_t port) {
  base::JsonWriter json;
  json.object().member("Image", image).members("Cmd", {"/drover-probe"}).member("User", "65534");
  if (port != 0) json.object("ExposedPorts").object("7/tcp").endObject().endObject();
  json.object("HostConfig").member("NetworkMode", network).member("AutoRemove", true);
  json.member("ReadonlyRootfs", true).member("Init", false).members("CapDrop", {"ALL"});
  json.members("SecurityOpt", {"no-new-privileges"});
  json.object("LogConfig").member("Type", "none").endObject();
  if (port != 0) {
    json.object("PortBindings").list("7/tcp").object().member("HostPort", std::to_string(port));
    json.endObject().endList().endObject();
  }
  return json.endObject().endObject().text();
}

// Connecting a UDP socket looks up the route and sends nothing.
bool hasDefaultRoute() {
  const base::Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address{AF_INET, htons(1), {::inet_addr(outsideAddress)}, {}};
  return ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

// The kernel keeps an entry only for a packet that has passed all of the host's rules.
std::string whyNotSentOut(const std::string& source, uint16_t port) {
  const overlay::Address client = overlay::Address::parse(source).value_or(overlay::Address());
  const std::optional<overlay::Address> sentAs = ingress::translatedSource(
      client, {overlay::Address::parse(outsideAddress).value_or(overlay::Address()), port});
  if (!sentAs) return "the host drops its packets";
  return *sentAs == client ? "its packets leave without NAT" : "";
}

}  // namespace

ProbeContainers::ProbeContainers(catalog::Context& context, overlay::Module& overlay)
    : context_(context),
      overlay_(overlay),
      image_(context.nodeClient, "probe", {droverProbeImage, droverProbeImageEnd}),
      orphans_(context,
               {.name = "doctor-orphans",
                .runsOn = overlay.isOn ? catalog::RunsOn::everyNode : catalog::RunsOn::demand,
                .resync = std::chrono::hours(1),
                .wakesOnNodes = false},
               [this] { return removeOrphans(); }) {
  if (overlay.isOn) context.state.listen({[this] { orphans_.wake(); }, nullptr, nullptr});
}

// The engine was down when a test network was removed. Its bridge would block that subnet.
base::Task<> ProbeContainers::removeOrphans() {
  const cluster::Node here = catalog::NodeClient::here();
  const std::string filters = R"({"name":[")" + std::string(probePrefix) + R"("]})";
  const catalog::NodeReply listed = co_await context_.nodeClient.get(
      here, "/networks?filters=" + base::encodeQueryValue(filters));
  const rapidjson::Document parts = base::parseJson(listed.body);
  for (const rapidjson::Value& each : base::elements(parts)) {
    overlay::Network network;
    network.name = base::text(each, "Name");
    network.id = base::text(base::child(each, "Labels"), catalog::networkPartLabel.data());
    if (!network.name.starts_with(probePrefix) || network.id.empty() ||
        overlay_.networks.find(network.id))
      continue;
    co_await remove(network);
    const base::Status removed = co_await overlay_.localNetworks.remove(network);
    removed.throwIfFailed();
  }
}

std::string ProbeContainers::nameIn(const overlay::Network& network) const {
  return network.name + "-" + std::string(context_.nodes.self().text().substr(0, 12));
}

base::Task<std::string> ProbeContainers::handle(std::string step, std::string request) {
  const rapidjson::Document json = base::parseJson(request);
  const overlay::Network* known = overlay_.networks.find(base::text(json, "network"));
  if (!known || !known->name.starts_with(probePrefix))
    throw base::ApiError(409, "the node does not know the test network");
  const overlay::Network network = *known;
  if (step == "start") co_return co_await start(network, base::number(json, "port"));
  if (step == "remove") {
    co_await remove(network);
    co_return "{}";
  }
  std::vector<Probe> others;
  for (const rapidjson::Value& each : base::elements(json, "probes"))
    others.push_back({std::string(base::text(each, "node")),
                      std::string(base::text(each, "address")),
                      static_cast<uint16_t>(base::number(each, "port"))});
  co_return co_await test(network, std::move(others));
}

base::Task<std::string> ProbeContainers::addressOf(overlay::Network network) {
  const catalog::NodeReply found =
      co_await context_.nodeClient.inspect(catalog::NodeClient::here(), nameIn(network));
  requireStep(found, "inspect");
  co_return co_await context_.nodeClient.addressOf(found.body);
}

base::Task<std::string> ProbeContainers::start(overlay::Network network, uint64_t port) {
  const cluster::Node here = catalog::NodeClient::here();
  const std::string name = nameIn(network);
  const std::string image = co_await image_.ensure();
  docker::CreateRequest request(probeContainer(image, network.name, port));
  if (!overlay_.settings.publishAllow.empty()) request.setLabel(labels::publishAllowLabel, "all");
  const base::Status prepared =
      co_await overlay_.localNetworks.prepare(request, name, std::vector<std::string>(), "");
  if (!prepared.ok()) throw base::ApiError(500, prepared.why());
  base::HttpCall create =
      catalog::changeCall("POST", "/containers/create?name=" + name, request.body());
  const catalog::NodeReply created =
      co_await context_.nodeClient.change(here, std::move(create), docker::Effect::create, "");
  requireStep(created, "create");
  co_await overlay_.localNetworks.made();
  const catalog::NodeReply started = co_await context_.nodeClient.start(here, name);
  requireStep(started, "start");
  const std::string address = co_await addressOf(network);
  co_await context_.publisher.published();
  base::JsonWriter json;
  co_return json.object().member("address", address).endObject().text();
}

// With a terminal, the engine sends the output without frames.
base::Task<std::string> ProbeContainers::execute(std::string container,
                                                 std::vector<std::string> command) {
  const cluster::Node here = catalog::NodeClient::here();
  base::JsonWriter json;
  json.object()
      .member("AttachStdout", true)
      .member("Tty", true)
      .members("Cmd", command)
      .endObject();
  const catalog::NodeReply created = co_await context_.nodeClient.call(
      here, catalog::changeCall("POST", "/containers/" + container + "/exec", json.text()));
  requireStep(created, "run a command in");
  const std::string id(base::text(base::parseJson(created.body), "Id"));
  const catalog::NodeReply ran = co_await context_.nodeClient.call(
      here, catalog::changeCall("POST", "/exec/" + id + "/start", R"({"Tty":true})", execTimeout));
  requireStep(ran, "run a command in");
  co_return ran.body;
}

base::Task<std::string> ProbeContainers::test(overlay::Network network, std::vector<Probe> others) {
  // The entry of an earlier check, which had the same address, may still be in the kernel.
  const auto outsidePort = static_cast<uint16_t>(base::hashOf(network.id, 0) | 0x8000);
  const std::vector<TrafficTest> tests = trafficTests(others, network.pools.front().gateway.text(),
                                                      hasDefaultRoute() ? outsidePort : 0);
  const base::milliseconds limit = testsPassWithin + 2 * context_.agent.extraTime();
  std::vector<std::string> command{"/drover-probe", std::to_string(limit.count())};
  for (const TrafficTest& each : tests)
    command.insert(command.end(), {each.kind, each.host, std::to_string(each.port)});
  const std::string output = co_await execute(nameIn(network), std::move(command));
  TrafficErrors errors = readTrafficErrors(output);
  if (const auto sent = errors.find(tests.size() - 1);
      tests.back().kind == "hop" && sent != errors.end() && sent->second.empty()) {
    const std::string address = co_await addressOf(network);
    auto check = [address, port = tests.back().port] { return whyNotSentOut(address, port); };
    sent->second = co_await base::offload(context_.loop, std::move(check));
  }
  base::JsonWriter json;
  json.object().raw("Checks", base::encodeJson(shownFindings(checkTraffic(tests, errors))));
  co_return json.endObject().text();
}

// A container that is killed would be reported as a failure.
base::Task<> ProbeContainers::remove(overlay::Network network) {
  const cluster::Node here = catalog::NodeClient::here();
  const std::string name = nameIn(network);
  const catalog::NodeReply stopped = co_await context_.nodeClient.stop(here, name);
  if (stopped.status == 404) co_return;
  const catalog::NodeReply removed = co_await context_.nodeClient.remove(here, name);
  if (removed.status != 409) co_return requireStep(removed, "remove");
  base::HttpCall wait =
      catalog::changeCall("POST", "/containers/" + name + "/wait?condition=removed");
  co_await context_.nodeClient.change(here, std::move(wait), docker::Effect::stop, name);
}

}  // namespace diagnosis
