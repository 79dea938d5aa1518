#include "access/audit/api.h"

#include <algorithm>

#include "access/audit/page.h"
#include "base/json.h"
#include "base/wall_clock.h"
#include "cluster/environment.h"

namespace audit {
namespace {

constexpr std::string_view scanRoute = "/drover/v1/audit/scan",
                           chainRoute = "/drover/v1/audit/chain",
                           headsRoute = "/drover/v1/audit/heads";
constexpr base::milliseconds scanTimeout(20'000), verifyTimeout(600'000);

std::string shortId(const cluster::Node& node) {
  constexpr size_t length = 12;
  return std::string(node.id.text().substr(0, length));
}

}  // namespace

Api::Api(catalog::Context& c, const std::unique_ptr<Journal>& journal, std::string directory)
    : c_(c), journal_(journal), directory_(std::move(directory)) {
  c.routes.addClusterWide(
      {.method = "GET",
       .pattern =
           "/drover/audit?environment&user&since&until&denied:boolean&limit:integer&before&after",
       .action = "audit.read",
       .target = catalog::Target::none,
       .help =
           "Returns entries of the audit log of all nodes as JSON lines, oldest first. `before` "
           "and `after` take the cursor from the header `Drover-Before` or `Drover-After`.",
       .needsCluster = false,
       .responseMedia = "application/x-ndjson"},
      [this](const catalog::ApiRequest& request) { return query(request); });
  c.routes.addClusterWide({.method = "GET",
                           .pattern = "/drover/audit/verify",
                           .action = "audit.verify",
                           .target = catalog::Target::none,
                           .help = "Checks the audit log of all nodes for changed and missing "
                                   "entries.",
                           .needsCluster = false},
                          [this](const catalog::ApiRequest&) { return verify(); });
  const std::pair<std::string_view, Part> parts[] = {
      {scanRoute, &Api::scanPart}, {chainRoute, &Api::chainPart}, {headsRoute, &Api::headsPart}};
  for (const auto& each : parts) {
    c.routes.addForAllNodes("POST", each.first,
                            [this, part = each.second](const catalog::ApiRequest& request) {
                              return runPart(part, request.body);
                            });
  }
}

base::Task<catalog::Content<api::AuditEntry>> Api::query(const catalog::ApiRequest& request) {
  PageQuery query = PageQuery::parse(request.query, base::unixTime());
  if (!request.principal.isAdmin()) restrict(query.scan, request.principal);
  std::vector<Call> calls;
  std::map<std::string, uint64_t> ofMembers;
  for (const cluster::Node& each : c_.whole.nodes.nodes()) {
    calls.push_back({each, encode(query.scanFor(shortId(each)))});
    ofMembers.insert(query.cursor.positions.extract(shortId(each)));
  }
  query.cursor.positions = std::move(ofMembers);
  co_await callAll(calls, scanRoute, &Api::scanPart, scanTimeout);

  std::string& headers = request.extras.headers;
  std::map<std::string, ScanResult> parts;
  for (Call& each : calls) {
    if (std::optional<ScanResult> part = decodeScanResult(std::move(each.response).value_or(""))) {
      parts.emplace(shortId(each.node), std::move(*part));
    } else {
      headers.append("Drover-Unreachable: ").append(each.node.name).append("\r\n");
    }
  }
  Page page = mergePage(query, parts);
  headers.append("Drover-Before: ").append(page.before.text()).append("\r\n");
  headers.append("Drover-After: ").append(page.after.text()).append("\r\n");
  catalog::Content<api::AuditEntry> lines{std::move(page.lines)};
  co_return lines;
}

// Entries name their environment, and an earlier environment can have had the same name.
void Api::restrict(Scan& scan, const catalog::Principal& principal) const {
  std::string name(cluster::defaultEnvironment);
  if (principal.environment != cluster::defaultEnvironment) {
    const cluster::ObjectVersion* stored =
        c_.agent.findObject(std::string(cluster::environmentObjects) + principal.environment);
    const rapidjson::Document environment = base::parseJson(stored ? stored->value : "");
    name = base::text(environment, "Name");
    const auto created = static_cast<int64_t>(base::number(environment, "Created"));
    scan.since = std::max(scan.since, timeText(created));
  }
  if (name.empty() || (!scan.environment.empty() && scan.environment != name))
    throw base::ApiError(403, "only admins may read the audit log of another environment");
  scan.environment = std::move(name);
}

base::Task<api::AuditVerification> Api::verify() {
  std::vector<Call> chains, comparisons;
  for (const cluster::Node& each : c_.whole.nodes.nodes()) chains.push_back({each, "{}"});
  co_await callAll(chains, chainRoute, &Api::chainPart, verifyTimeout);

  std::vector<std::optional<ChainReport>> reports;
  std::map<std::string, ChainReport, std::less<>> witnessed;  // by the ID of the chain's node
  reports.reserve(chains.size());
  for (const Call& each : chains) {
    reports.push_back(decodeChainReport(each.response.value_or("")));
    if (!reports.back()) continue;
    for (WitnessedHead& head : reports.back()->witnessed)
      witnessed[head.node].witnessed.push_back(head);
  }
  comparisons.reserve(chains.size());
  for (const Call& each : chains)
    comparisons.push_back({each.node, encode(witnessed[std::string(each.node.id.text())])});
  co_await callAll(comparisons, headsRoute, &Api::headsPart, verifyTimeout);

  api::AuditVerification result;
  bool hasProblems = false;
  for (size_t i = 0; i < chains.size(); i++) {
    const auto compared = decodeChainReport(comparisons[i].response.value_or(""));
    const std::string& error = chains[i].error.empty() ? comparisons[i].error : chains[i].error;
    if ((!reports[i] || !compared) && error.empty()) {
      result.unreachable.push_back(chains[i].node.name);
      continue;
    }
    ChainReport report = std::move(reports[i]).value_or(ChainReport());
    if (compared) std::ranges::copy(compared->problems, std::back_inserter(report.problems));
    if (!error.empty()) report.problems.push_back(error);
    hasProblems = hasProblems || !report.problems.empty();
    result.nodes.push_back({chains[i].node.name, report.entries, std::move(report.problems)});
  }
  result.isOk = !hasProblems && result.unreachable.empty();
  co_return result;
}

base::Task<> Api::callAll(std::vector<Call>& calls, std::string_view route, Part part,
                          base::milliseconds timeout) {
  base::Scope running([](const std::exception_ptr&) {});
  for (Call& each : calls) {
    if (each.node.up) running.spawn(callOne(each, route, part, timeout));
  }
  while (!running.empty()) co_await running.taskEnded().wait();
}

base::Task<> Api::callOne(Call& call, std::string_view route, Part part,
                          base::milliseconds timeout) {
  if (call.node.self) {
    try {
      call.response = co_await runPart(part, call.request);
    } catch (const base::ApiError& error) {
      call.error = error.what();
    }
    co_return;
  }
  base::HttpCall http = catalog::changeCall("POST", std::string(route), call.request, timeout);
  http.idempotent = true;
  http.maxAnswer = (maxLimit + 1) * (maxLine + 1);
  catalog::NodeReply reply = co_await c_.nodeClient.call(call.node, std::move(http));
  if (reply.done) {
    call.response = std::move(reply.body);
  } else if (reply.status != 0) {
    call.error = reply.why();
  }
}

base::Task<std::string> Api::runPart(Part part, std::string request) {
  const base::Semaphore::Permit reader = co_await readers_.acquire(c_.loop);
  try {
    base::Task<std::string> work = (this->*part)(std::move(request));
    co_return co_await work;
  } catch (const std::system_error& error) {
    c_.log.error("cannot read the audit log", {{"reason", error.what()}});
    throw base::ApiError(500, error.what());
  }
}

base::Task<std::string> Api::scanPart(std::string request) {
  Scan scan = decodeScan(request);
  const ScanResult result = co_await scanLog(c_.loop, directory_, std::move(scan));
  co_return encode(result);
}

base::Task<std::string> Api::chainPart(std::string) {
  const auto check = std::make_shared<ChainCheck>(journal_ ? journal_->head() : std::nullopt);
  co_await readChain(c_.loop, directory_, check);
  ChainReport report = check->finish(journal_ ? journal_->keptFrom() : 0);
  if (journal_ && !journal_->error().empty()) report.problems.push_back(journal_->error());
  co_return encode(report);
}

base::Task<std::string> Api::headsPart(std::string request) {
  std::optional<ChainReport> given = decodeChainReport(request);
  if (!given) throw base::ApiError(400, "the list of heads is malformed");
  ChainReport report;
  report.problems = co_await compareHeads(c_.loop, directory_, std::move(given->witnessed));
  co_return encode(report);
}

}  // namespace audit
