// doctor, why, network status and dns lookup.

#include <ostream>

#include "base/private_file.h"
#include "clients/cli/output.h"
#include "clients/cli/report.h"
#include "docker/heads.h"

namespace cli {
namespace {

int statusOf(const Json& report) {
  return base::text(report, "Status") == "failure" ? exitFailure : exitSuccess;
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
  // An earlier droverd has only GET, which also explains any error.
  const Response response = context.client.send({"POST", target});
  if (response.head.status() == 200) return base::parseJson(response.body);
  rapidjson::Document report = context.client.get(target);
  context.err << "Warning: container traffic was not tested: "
              << printable(docker::errorMessage(response.body)) << "\n";
  return report;
}

int doctor(Context& context) {
  const rapidjson::Document report = doctorReport(context);
  if (context.value("format") == "json") {
    for (const Json& each : base::elements(report, "Checks")) printedAsJson(context, each);
  } else {
    context.out << doctorText(report, context.usesColor);
  }
  if (context.has("bundle")) writeBundle(context, report);
  return statusOf(report);
}

int why(Context& context) {
  const rapidjson::Document explanation =
      context.client.get("/drover/why?target=" + escaped(context.operands[0]));
  if (!printedAsJson(context, explanation)) context.out << whyText(explanation, context.usesColor);
  return statusOf(explanation);
}

int networkStatus(Context& context) {
  const rapidjson::Document report = context.client.get("/drover/network");
  auto roundTrip = [](const Json& peer) {
    const std::string time = textOf(peer, "RoundTripMicroseconds");
    return time.empty() ? time : time + " µs";
  };
  printList(context, base::elements(report, "Peers"),
            {{"NODE", field("Name")},
             {"ADDRESS", field("Address")},
             {"STATUS", [](const Json& peer) { return base::isTrue(peer, "Up") ? "up" : "down"; }},
             {"REACHABILITY", field("Way")},
             {"RTT", roundTrip},
             {"MTU", field("MTU")},
             {"RECEIVED", field("BytesReceived")},
             {"SENT", field("BytesSent")}});
  printWarnings(context, {textOf(report, "Fault")});
  return exitSuccess;
}

int dnsLookup(Context& context) {
  const std::string& name = context.operands[0];
  const rapidjson::Document found = context.client.get("/drover/names?name=" + escaped(name) +
                                                       "&as=" + escaped(context.value("from")));
  if (base::elements(found, "Containers").empty())
    throw std::runtime_error(
        "no container has the name " + name + " on these networks: " +
        (base::elements(found, "Networks").empty() ? "none" : textOf(found, "Networks")));
  auto address = [](const Json& each) {
    return textOf(each, base::member(each, "VirtualIP") ? "VirtualIP" : "IPv4Address");
  };
  auto status = [](const Json& each) {
    return base::isTrue(each, "Answered") ? "returned" : "excluded: " + textOf(each, "Reason");
  };
  printList(context, base::elements(found, "Containers"),
            {{"ADDRESS", address},
             {"IPV6", field("IPv6Address")},
             {"CONTAINER", field("Name")},
             {"NETWORK", field("Network")},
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
           {formatOption},
           why},
          {"network status", "", "Show how this node reaches the other nodes", listOptions(),
           networkStatus},
          {"dns lookup", "NAME", "Show which containers a name resolves to",
           listOptions({{"--from", "CONTAINER", "Resolve the name as this container does"}}),
           dnsLookup}};
}

}  // namespace cli
