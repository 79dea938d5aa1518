// explain, what-if and rebalance.

#include <ostream>

#include "clients/api/placement.h"
#include "clients/cli/output.h"
#include "clients/cli/private_socket.h"

namespace cli {
namespace {

// Serves `docker run` up to its create request, which it stores and rejects. It forwards only
// requests that change nothing.
void captureCreate(Connection& docker, const Endpoint& endpoint, std::optional<Request>& captured) {
  base::MessageReader reader(base::MessageReader::Kind::request, base::HttpLimits());
  Client server(endpoint);
  for (; docker.readHead(reader); reader.reset()) {
    Request request{std::string(reader.head().method()), std::string(reader.head().target())};
    reader.collectInto(&request.body);
    while (!reader.bodyDone()) docker.readBody(reader);
    std::string head = "HTTP/1.1 200 OK\r\n", body;
    if (request.method == "GET" || request.method == "HEAD") {
      Response response = server.send(request);
      head = "HTTP/1.1 " + std::to_string(response.head.status()) + " -\r\n";
      for (const char* name : {"Api-Version", "Ostype", "Content-Type"})
        head.append(name).append(": ").append(response.head.find(name).value_or("")).append("\r\n");
      body = std::move(response.body);
    } else if (request.target.contains("/containers/create")) {
      captured = std::move(request);
      head = "HTTP/1.1 400 Bad Request\r\n";
    }
    docker.write(head.append("Content-Length: ")
                     .append(std::to_string(body.size()))
                     .append("\r\n\r\n")
                     .append(body));
  }
}

int explain(Context& context) {
  const Endpoint& endpoint = context.client.endpoint();
  context.client.call({"GET", "/_ping"});  // reports an unreachable server in Docker's own words
  Words arguments{"run"};
  arguments.insert(arguments.end(), context.operands.begin(), context.operands.end());
  std::optional<Request> captured;
  const MemoryFile output;
  runDockerThrough(endpoint, arguments, {STDIN_FILENO, output.fd(), output.fd()},
                   [&](Connection& docker) { captureCreate(docker, endpoint, captured); });
  if (!captured) throw std::runtime_error(output.text());

  const size_t query = std::min(captured->target.find('?'), captured->target.size());
  const auto placement = context.client.post<api::Placement>(
      "/drover/placement" + captured->target.substr(query), captured->body);
  if (!printedAsJson(context, placement.sent)) {
    Rows rows{{"NODE", "RESULT", "REASON"}};
    for (const api::EligibleNode& each : placement.candidates)
      rows.push_back(
          {printable(each.node), rows.size() == 1 ? "chosen" : "eligible", printable(each.reason)});
    for (const api::RejectedNode& each : placement.rejected)
      rows.push_back(
          {printable(each.node), "rejected", printable(each.filter + ": " + each.reason)});
    context.out << aligned(rows);
    printWarnings(context, placement.warnings);
  }
  return placement.candidates.empty() ? exitFailure : exitSuccess;
}

int whatIf(Context& context) {
  const std::string node = context.operands.empty() ? "" : context.operands[0];
  const auto forecast =
      context.client.post<api::FailoverPlan>("/drover/heal?dry-run&node=" + escaped(node));
  auto to = [](const api::Move& each) { return each.to.empty() ? "-" : each.to; };
  printList(context, forecast.items(forecast.containers),
            {{"NAME", &api::Move::name},
             {"FROM", &api::Move::from},
             {"TO", to},
             {"REASON", &api::Move::reason, 90}});
  context.err << "Nothing was moved: failover starts by itself when a node is lost.\n";
  return exitSuccess;
}

void printMoves(Context& context, const std::vector<Item<api::Move>>& moves) {
  printList(context, moves,
            {{"NAME", &api::Move::name},
             {"FROM", &api::Move::from},
             {"TO", &api::Move::to},
             {"REASON", &api::Move::reason, 90}});
}

// Asks before containers without the label move. Returns the IDs of the planned containers.
Words confirmedContainers(Context& context, std::span<const api::Move> planned) {
  Words ids;
  Rows unlabeled{{"NAME", "FROM", "TO"}};
  for (const api::Move& each : planned) {
    ids.push_back(each.id);
    if (each.isLabeled == true) continue;
    unlabeled.push_back({printable(each.name), printable(each.from), printable(each.to)});
  }
  if (unlabeled.size() == 1 || context.has("force")) return ids;
  context.err << aligned(unlabeled);
  confirm(context,
          "These containers do not have the label io.drover.rebalance=true. Moving recreates "
          "them, and the files that they have written are lost. Continue?");
  return ids;
}

int rebalance(Context& context) {
  std::string target = context.has("all") ? "/drover/rebalance?all=1" : "/drover/rebalance";
  const auto plan = context.client.get<api::RebalancePlan>(target);
  for (const api::PinnedContainer& each : plan.skipped)
    context.err << printable(each.name + " stays on " + each.node + ": " + each.reason) << "\n";
  if (plan.planned.empty() && !context.has("all"))
    context.err << "No container labeled io.drover.rebalance=true needs to move; --all also "
                   "considers containers without the label.\n";
  if (context.has("dry-run")) {
    printMoves(context, plan.items(plan.planned));
    return exitSuccess;
  }
  if (context.has("all"))
    target += "&containers=" + escaped(joined(confirmedContainers(context, plan.planned), ","));
  const auto result = [&] {
    const Progress progress(context, "Moving containers");
    return context.client.post<api::RebalanceResult>(target);
  }();
  printMoves(context, result.items(result.moved));
  for (const api::Move& each : result.failed)
    context.err << printable("cannot move " + each.name + ": " + each.reason) << "\n";
  return result.failed.empty() ? exitSuccess : exitFailure;
}

}  // namespace

Commands placementCommands() {
  return {{"explain",
           "-- RUN-ARGUMENT...",
           "Show where \"docker run\" would place a container, without creating it",
           {formatOption},
           explain},
          {"what-if", "[NODE]", "Show where containers would go if their node failed",
           listOptions(), whatIf},
          {"rebalance", "", "Move containers labeled io.drover.rebalance=true to less loaded nodes",
           listOptions(
               {{"-a,--all", "", "Also move containers without the label, after a confirmation"},
                {"--dry-run", "", "Show the moves without making them"},
                forceOption}),
           rebalance}};
}

}  // namespace cli
