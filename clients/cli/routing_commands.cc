// lb and cert: the load balancer's routes, weights and certificates.

#include <ostream>

#include "clients/api/network.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

constexpr size_t maxPemFile = 60 * 1024;  // bytes

std::string backendsOf(const api::Route& route) {
  Words backends;
  for (const api::Backend& each : route.servers) {
    const std::string weight = cellText(each.weight);
    backends.push_back(cellText(each.name) + (weight == "1" ? "" : "=" + weight) +
                       (each.isStopping ? " (stopping)" : "") +
                       (each.state == "unreachable" ? " (unreachable)" : ""));
  }
  return joined(backends);
}

int listRoutes(Context& context) {
  const auto report = context.client.get<api::Balancer>("/drover/balance");
  printList(context, report.items(report.routes),
            {{"NAME", &api::Route::name},
             {"RULE", &api::Route::rule},
             {"ENTRYPOINTS", &api::Route::entries},
             {"BACKENDS", backendsOf},
             {"STATE", &api::Route::state},
             {"ERROR", &api::Route::reason}});
  printWarnings(context, report.errors);
  return exitSuccess;
}

int changeWeights(Context& context) {
  api::WeightChanges changes;
  for (const std::string& each : context.operands) {
    const auto [name, value] = splitPair(each);
    const std::optional<int64_t> weight = parseInteger(value);
    if (weight ? *weight < 0 : value != "default")
      throw UsageError("the weight of " + name +
                       " must be a number that is not negative, or \"default\"");
    changes[name] = weight;
  }
  const char* route = "/drover/balance/weights";
  const auto weights = context.operands.empty()
                           ? context.client.get<api::Weights>(route)
                           : context.client.post<api::Weights>(route, base::encodeRequest(changes));
  if (printedAsJson(context, weights.sent)) return exitSuccess;
  Rows rows{{"NAME", "WEIGHT"}};
  for (const auto& [name, weight] : weights) rows.push_back({printable(name), cellText(weight)});
  context.out << aligned(rows);
  return exitSuccess;
}

int takeOverRoutes(Context& context) {
  const auto result = context.client.post<api::Takeover>("/drover/balance/take-over", "{}");
  if (result.accepted.empty()) context.out << "No route is waiting for this command.\n";
  for (const std::string& each : result.accepted)
    context.out << "The load balancer may now serve routes without " << printable(each) << ".\n";
  return exitSuccess;
}

int listCertificates(Context& context) {
  const auto report = context.client.get<api::Certificates>("/drover/certificates");
  auto source = [](const api::Certificate& each) {
    return each.file.empty() ? "cluster" : each.file;
  };
  printList(context, report.items(report.certificates),
            {{"NAME", &api::Certificate::name},
             {"HOSTS", &api::Certificate::hosts},
             {"EXPIRES", [](const api::Certificate& each) { return dateOf(each.notAfter); }},
             {"SOURCE", source}});
  bool hasFailed = false;
  for (const api::CertificateOrder& order : report.orders) {
    if (order.state == "valid" || order.isObsolete) continue;
    hasFailed |= order.state == "invalid";
    context.err << printable("ACME order for " + order.host + ": " + order.state +
                             (order.reason.empty() ? "" : ": " + order.reason))
                << "\n";
  }
  if (hasFailed)
    context.err << "A failed order is repeated after a pause. \"docker drover cert retry HOST\" "
                   "repeats it now.\n";
  return exitSuccess;
}

int addCertificate(Context& context) {
  if (!context.has("cert")) throw UsageError("--cert is required");
  api::NewCertificate asked{
      context.operands[0], readTextInput(context.value("cert"), maxPemFile), {}};
  if (context.has("key")) asked.key = readTextInput(context.value("key"), maxPemFile);
  context.client.post("/drover/certificates", base::encodeRequest(asked));
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

int retryCertificate(Context& context) {
  context.client.call({"POST", "/drover/certificates/" + escaped(context.operands[0]) + "/retry"});
  context.out << "The order is repeated now. \"docker drover cert ls\" shows its result.\n";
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
      {"cert retry", "HOST", "Repeat a failed ACME order now", {}, retryCertificate},
      {"cert rm", "NAME...", "Remove stored certificates", {forceOption}, removeCertificates}};
}

}  // namespace cli
