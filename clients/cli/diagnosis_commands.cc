// doctor, why, network status and dns lookup.

#include <ostream>

#include "base/private_file.h"
#include "clients/api/diagnosis.h"
#include "clients/api/network.h"
#include "clients/cli/output.h"
#include "clients/cli/report.h"
#include "docker/heads.h"

namespace cli {
namespace {

int exitStatusOf(const std::string& severity) {
  return severity == "failure" ? exitFailure : exitSuccess;
}

// None of these routes returns a token, a key, a hook's URL or a container's environment.
void writeBundle(Context& context, const Json& report) {
  base::JsonWriter json;
  json.object().member("/drover/doctor", report);
  for (const char* route :
       {"/version", "/nodes", "/drover/network", "/drover/balance", "/drover/certificates"})
    json.member(route, base::parseJson(context.client.send({"GET", route}).body));
  base::writePrivateFile(context.value("bundle"), json.endObject().text() + "\n");
  context.err << "Wrote " << context.value("bundle") << "\n";
}

rapidjson::Document doctorReport(Context& context) {
  const std::string target = "/drover/doctor?node=" + escaped(context.value("node"));
  if (context.has("no-containers")) return context.client.get(target);
  return context.client.post(target);
}

int doctor(Context& context) {
  const Reply<api::DoctorReport> report(doctorReport(context));
  if (context.value("format") == "json") {
    for (const auto& each : report.items(report.checks)) printedAsJson(context, *each.sent);
  } else {
    context.out << doctorText(report, context.usesColor);
  }
  if (context.has("bundle")) writeBundle(context, report.sent);
  return exitStatusOf(report.status);
}

Reply<api::Explanation> explanationOf(Context& context) {
  const std::string& name = context.operands[0];
  if (context.has("to"))
    return context.client.get<api::Explanation>("/drover/policy/why?from=" + escaped(name) +
                                                "&to=" + escaped(context.value("to")));
  try {
    return context.client.get<api::Explanation>("/drover/why?target=" + escaped(name));
  } catch (const ApiError& error) {
    // A host name ends in letters; the name of a task, such as web.1, does not.
    const std::string host = name.substr(0, name.find_first_of(":/"));
    const size_t dot = host.rfind('.');
    if (error.status != 404 || dot == std::string::npos ||
        host.find_first_of("0123456789_", dot) != std::string::npos)
      throw;
    return context.client.get<api::Explanation>("/drover/why?target=" + escaped("http://" + name));
  }
}

int why(Context& context) {
  const Reply<api::Explanation> explanation = explanationOf(context);
  if (!printedAsJson(context, explanation.sent))
    context.out << whyText(explanation, context.usesColor);
  return exitStatusOf(explanation.status);
}

int networkStatus(Context& context) {
  const auto report = context.client.get<api::Mesh>("/drover/network");
  auto roundTrip = [](const api::MeshPeer& peer) {
    const std::string time = cellText(peer.roundTripMicroseconds);
    return time.empty() ? time : time + " µs";
  };
  printList(context, report.items(report.peers),
            {{"NODE", &api::MeshPeer::name},
             {"ADDRESS", &api::MeshPeer::address},
             {"STATUS", [](const api::MeshPeer& peer) { return peer.isUp ? "up" : "down"; }},
             {"REACHABILITY", &api::MeshPeer::reachability},
             {"RTT", roundTrip},
             {"MTU", &api::MeshPeer::mtu},
             {"RECEIVED", &api::MeshPeer::bytesReceived},
             {"SENT", &api::MeshPeer::bytesSent}});
  printWarnings(context, {report.error});
  return exitSuccess;
}

int dnsLookup(Context& context) {
  const std::string& name = context.operands[0];
  const auto found = context.client.get<api::Resolution>("/drover/dns?name=" + escaped(name) +
                                                         "&as=" + escaped(context.value("from")));
  if (found.containers.empty())
    throw std::runtime_error("no container has the name " + name + " on these networks: " +
                             (found.networks.empty() ? "none" : cellText(found.networks)));
  auto address = [](const api::ResolvedContainer& each) {
    return each.virtualIp.value_or(each.ipv4Address);
  };
  auto status = [](const api::ResolvedContainer& each) {
    return each.isAnswered ? "returned" : "excluded: " + each.reason;
  };
  printList(context, found.items(found.containers),
            {{"ADDRESS", address},
             {"IPV6", &api::ResolvedContainer::ipv6Address},
             {"CONTAINER", &api::ResolvedContainer::name},
             {"NETWORK", &api::ResolvedContainer::network},
             {"STATUS", status}});
  return exitSuccess;
}

}  // namespace

Commands diagnosisCommands() {
  return {{"doctor",
           "",
           "Check every node, and the network between every pair of nodes",
           {{"--bundle", "FILE",
             "Also write the report, the settings and the cluster's state, without secrets"},
            formatOption,
            {"--no-containers", "", "Skip the checks that start a test container on each node"},
            {"--node", "NODE", "Check only this node"}},
           doctor},
          {"why",
           "CONTAINER|SERVICE|URL",
           "Explain why something runs where it does, or which step fails",
           {formatOption,
            {"--to", "NAME:PORT",
             "Explain whether network policy lets it, or an address, connect there"}},
           why},
          {"network status", "", "Show how this node reaches the other nodes", listOptions(),
           networkStatus},
          {"dns lookup", "NAME", "Show which containers a name resolves to",
           listOptions({{"--from", "CONTAINER", "Resolve the name as this container does"}}),
           dnsLookup}};
}

}  // namespace cli
