// explain, heal and rebalance.

#include <ostream>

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
    } else if (request.target.find("/containers/create") != std::string::npos) {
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
  const rapidjson::Document placement =
      context.client.post("/drover/placement" + captured->target.substr(query), captured->body);
  const std::span<const Json> candidates = base::elements(placement, "Candidates");
  if (!printedAsJson(context, placement)) {
    Rows rows{{"NODE", "RESULT", "REASON"}};
    for (const Json& each : candidates)
      rows.push_back({printable(textOf(each, "Node")), rows.size() == 1 ? "chosen" : "eligible",
                      printable(textOf(each, "Reason"))});
    for (const Json& each : base::elements(placement, "Rejected"))
      rows.push_back({printable(textOf(each, "Node")), "rejected",
                      printable(textOf(each, "Filter") + ": " + textOf(each, "Reason"))});
    context.out << aligned(rows);
    printWarnings(context, base::texts(placement, "Warnings"));
  }
  return candidates.empty() ? exitFailure : exitSuccess;
}

int heal(Context& context) {
  const rapidjson::Document forecast =
      context.client.post("/drover/heal?dry-run&node=" + escaped(context.value("node")));
  auto to = [](const Json& each) { return textOf(each, "To").empty() ? "-" : textOf(each, "To"); };
  printList(context, base::elements(forecast, "Containers"),
            {{"NAME", field("Name")},
             {"FROM", field("From")},
             {"TO", to},
             {"REASON", field("Reason"), 90}});
  if (!context.has("dry-run"))
    context.err << "Nothing was moved: failover starts by itself when a node is lost.\n";
  return exitSuccess;
}

void printMoves(Context& context, std::span<const Json> moves) {
  printList(context, moves,
            {{"NAME", field("Name")},
             {"FROM", field("From")},
             {"TO", field("To")},
             {"REASON", field("Reason"), 90}});
}

// Every rebalance begins with a dry run, because an older server would ignore the query of the
// rebalance itself and move containers without the label.
rapidjson::Document planRebalance(Context& context, const std::string& target) {
  try {
    return context.client.get(target);
  } catch (const ApiError& error) {
    if (error.status != 404) throw;
    throw std::runtime_error(
        "cannot rebalance: the server is not in a cluster, or runs an older droverd that would "
        "move containers without the label; check \"docker info\", and upgrade the node");
  }
}

// Asks before containers without the label move. Returns the IDs of the planned containers.
Words confirmedContainers(Context& context, std::span<const Json> planned) {
  Words ids;
  Rows unlabeled{{"NAME", "FROM", "TO"}};
  for (const Json& each : planned) {
    ids.push_back(textOf(each, "Id"));
    if (base::child(each, "Labeled").IsTrue()) continue;
    unlabeled.push_back({printable(textOf(each, "Name")), printable(textOf(each, "From")),
                         printable(textOf(each, "To"))});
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
  const rapidjson::Document plan = planRebalance(context, target);
  for (const Json& each : base::elements(plan, "Skipped"))
    context.err << printable(textOf(each, "Name") + " stays on " + textOf(each, "Node") + ": " +
                             textOf(each, "Reason"))
                << "\n";
  const std::span<const Json> planned = base::elements(plan, "Planned");
  if (planned.empty() && !context.has("all"))
    context.err << "No container labeled io.drover.rebalance=true needs to move; --all also "
                   "considers containers without the label.\n";
  if (context.has("dry-run")) {
    printMoves(context, planned);
    return exitSuccess;
  }
  if (context.has("all"))
    target += "&containers=" + escaped(joined(confirmedContainers(context, planned), ","));
  rapidjson::Document result;
  {
    const Progress progress(context, "Moving containers");
    result = context.client.post(target);
  }
  printMoves(context, base::elements(result, "Moved"));
  for (const Json& each : base::elements(result, "Failed"))
    context.err << printable("cannot move " + textOf(each, "Name") + ": " + textOf(each, "Reason"))
                << "\n";
  return base::elements(result, "Failed").empty() ? exitSuccess : exitFailure;
}

}  // namespace

Commands placementCommands() {
  return {{"explain",
           "-- RUN-ARGUMENT...",
           "Show where \"docker run\" would place a container, without creating it",
           {formatOption},
           explain},
          {"heal", "", "Show where containers would go if their node failed",
           listOptions({{"--dry-run", "", "Change nothing; this is always the case"},
                        {"--node", "NODE", "Show only the containers of this node"}}),
           heal},
          {"rebalance", "", "Move containers labeled io.drover.rebalance=true to less loaded nodes",
           listOptions(
               {{"-a,--all", "", "Also move containers without the label, after a confirmation"},
                {"--dry-run", "", "Show the moves without making them"},
                forceOption}),
           rebalance}};
}

}  // namespace cli
