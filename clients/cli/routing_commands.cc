// lb and cert: the load balancer's routes, weights and certificates.

#include <ostream>

#include "clients/cli/output.h"

namespace cli {
namespace {

constexpr size_t maxPemFile = 60 * 1024;  // bytes

std::string backendsOf(const Json& route) {
  Words backends;
  for (const Json& each : base::elements(route, "Servers")) {
    const std::string weight = textOf(each, "Weight");
    backends.push_back(textOf(each, "Name") + (weight == "1" ? "" : "=" + weight) +
                       (base::isTrue(each, "Stopping") ? " (stopping)" : "") +
                       (textOf(each, "State") == "unreachable" ? " (unreachable)" : ""));
  }
  return joined(backends);
}

// Earlier versions of droverd report only errors of the configuration.
std::string errorOf(const Json& route) {
  const std::string reason = textOf(route, "Reason");
  return reason.empty() ? textOf(route, "Problem") : reason;
}

int listRoutes(Context& context) {
  const rapidjson::Document report = context.client.get("/drover/balance");
  printList(context, base::elements(report, "Routes"),
            {{"NAME", field("Name")},
             {"RULE", field("Rule")},
             {"ENTRYPOINTS", field("Entries")},
             {"BACKENDS", backendsOf},
             {"STATE", field("State")},
             {"ERROR", errorOf}});
  printWarnings(context, base::texts(report, "Problems"));
  return exitSuccess;
}

int changeWeights(Context& context) {
  base::JsonWriter changes;
  changes.object();
  for (const std::string& each : context.operands) {
    const auto [name, value] = splitPair(each);
    const std::optional<int64_t> weight = parseInteger(value);
    if (!weight && value != "default")
      throw UsageError("the weight of " + name + " must be a number or \"default\"");
    changes.raw(name, weight ? std::to_string(*weight) : "null");
  }
  const char* route = "/drover/balance/weights";
  const rapidjson::Document weights = context.operands.empty()
                                          ? context.client.get(route)
                                          : context.client.post(route, changes.endObject().text());
  if (printedAsJson(context, weights) || !weights.IsObject()) return exitSuccess;
  Rows rows{{"NAME", "WEIGHT"}};
  for (const auto& each : weights.GetObject())
    rows.push_back({printable(base::asText(each.name)), textOf(weights, each.name.GetString())});
  context.out << aligned(rows);
  return exitSuccess;
}

int takeOverRoutes(Context& context) {
  const rapidjson::Document result = context.client.post("/drover/balance/take-over", "{}");
  const std::vector<std::string> accepted = base::texts(result, "Accepted");
  if (accepted.empty()) context.out << "No route is waiting for this command.\n";
  for (const std::string& each : accepted)
    context.out << "The load balancer may now serve routes without " << printable(each) << ".\n";
  return exitSuccess;
}

int listCertificates(Context& context) {
  const rapidjson::Document report = context.client.get("/drover/certificates");
  auto source = [](const Json& each) {
    return textOf(each, "File").empty() ? "cluster" : textOf(each, "File");
  };
  printList(context, base::elements(report, "Certificates"),
            {{"NAME", field("Name")},
             {"HOSTS", field("Hosts")},
             {"EXPIRES", [](const Json& each) { return dateOf(base::number(each, "Until")); }},
             {"SOURCE", source}});
  for (const Json& each : base::elements(report, "Orders")) {
    const std::string reason = textOf(each, "Reason");
    context.err << printable("ACME order for " + textOf(each, "Host") + ": " +
                             textOf(each, "State") + (reason.empty() ? "" : ": " + reason))
                << "\n";
  }
  return exitSuccess;
}

int addCertificate(Context& context) {
  if (!context.has("cert")) throw UsageError("--cert is required");
  base::JsonWriter json;
  json.object().member("Name", context.operands[0]);
  json.member("Certificate", readTextInput(context.value("cert"), maxPemFile));
  if (context.has("key")) json.member("Key", readTextInput(context.value("key"), maxPemFile));
  context.client.post("/drover/certificates", json.endObject().text());
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int removeCertificates(Context& context) {
  confirm(context, "Remove " + joined(context.operands) + " and its private key from all nodes?");
  for (const std::string& each : context.operands) {
    context.client.call({"DELETE", "/drover/certificates/" + escaped(each)});
    context.out << each << "\n";
  }
  return exitSuccess;
}

}  // namespace

Commands routingCommands() {
  return {
      {"lb ls", "", "List routes and their backends", listOptions(), listRoutes},
      {"lb weight",
       "[NAME=WEIGHT...]",
       "Show or set the weights of containers; the weight \"default\" removes one",
       {formatOption},
       changeWeights},
      {"lb take-over",
       "",
       "Serve the routes of your own proxy without its access control",
       {},
       takeOverRoutes},
      {"cert ls", "", "List certificates and pending ACME orders", listOptions(), listCertificates},
      {"cert add",
       "NAME",
       "Store a certificate for all nodes, or replace one",
       {{"--cert", "FILE", "PEM file with the certificate and its chain, or - for stdin"},
        {"--key", "FILE", "PEM file with the private key, unless --cert contains it"}},
       addCertificate},
      {"cert rm", "NAME...", "Remove stored certificates", {forceOption}, removeCertificates}};
}

}  // namespace cli
