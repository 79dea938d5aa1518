// audit and audit verify.

#include <algorithm>
#include <ostream>
#include <set>

#include "clients/api/access.h"
#include "clients/cli/access.h"
#include "clients/cli/audit_table.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

constexpr int64_t auditPageSize = 1'000, defaultAuditTail = 100;

struct AuditPage {
  std::string lines, before, after;
  int64_t size = 0;
};

class AuditReader {
 public:
  explicit AuditReader(Context& context) : context_(context) {
    for (const auto& [option, name] : {std::pair{"env", "environment"},
                                       {"user", "user"},
                                       {"since", "since"},
                                       {"until", "until"}}) {
      if (context.has(option))
        filters_.append("&").append(name).append("=").append(escaped(context.value(option)));
    }
    if (context.has("denied")) filters_ += "&denied=1";
  }

  AuditPage read(int64_t limit, const std::string& cursor) {
    Response response = context_.client.call(
        {"GET", "/drover/audit?limit=" + std::to_string(limit) + filters_ + cursor});
    for (size_t i = 0; i < response.head.size(); i++) {
      const auto [name, node] = response.head[i];
      if (base::equalsIgnoreCase(name, "Drover-Unreachable") && unreachable_.emplace(node).second)
        printWarnings(context_, {std::string("the entries of node ")
                                     .append(node)
                                     .append(" are missing, because it did not respond")});
    }
    const int64_t size = std::ranges::count(response.body, '\n');
    return {std::move(response.body), escaped(response.head.find("Drover-Before").value_or("")),
            escaped(response.head.find("Drover-After").value_or("")), size};
  }

  // Returns the newest entries as one page.
  AuditPage readTail(int64_t count) {
    AuditPage all = read(std::clamp<int64_t>(count, 1, auditPageSize), "");
    if (count == 0) all.lines.clear();
    for (bool hasMore = all.size == auditPageSize; hasMore && all.size < count;) {
      const AuditPage older =
          read(std::min(count - all.size, auditPageSize), "&before=" + all.before);
      all.lines.insert(0, older.lines);
      all.before = older.before;
      all.size += older.size;
      hasMore = older.size == auditPageSize;
    }
    return all;
  }

  bool isComplete() const { return unreachable_.empty(); }

 private:
  Context& context_;
  std::string filters_;
  std::set<std::string> unreachable_;
};

int showAudit(Context& context) {
  const int64_t tail = numberOption(context, "tail", defaultAuditTail);
  if (tail < 0) throw UsageError("--tail must not be negative");
  if (context.has("follow") && context.has("until"))
    throw UsageError("--follow cannot be combined with --until");
  // An admin can also name an environment that no longer exists.
  if (context.has("env") && !context.client.get<api::Identity>(accessPath("whoami")).isAdmin)
    useEnvironment(context);
  AuditReader reader(context);
  AuditTable table(!context.has("no-trunc"));
  const bool readsAll = context.has("since") && !context.has("tail");
  AuditPage page = readsAll ? reader.read(auditPageSize, "&after=0") : reader.readTail(tail);
  for (bool hasMore = readsAll && page.size == auditPageSize;;) {
    context.out << (context.value("format") == "json" ? terminalSafeJson(page.lines)
                                                      : table.format(page.lines))
                << std::flush;
    if (!context.out || (!hasMore && !context.has("follow"))) break;
    if (!hasMore) std::this_thread::sleep_for(std::chrono::seconds(1));
    page = reader.read(auditPageSize, "&after=" + page.after);
    hasMore = page.size == auditPageSize;
  }
  return reader.isComplete() ? exitSuccess : exitPartial;
}

int verifyAudit(Context& context) {
  const auto report = context.client.get<api::AuditVerification>("/drover/audit/verify");
  if (!printedAsJson(context, report.sent)) {
    Rows rows{{"NODE", "ENTRIES", "STATUS"}};
    for (const api::AuditChain& node : report.nodes) {
      Words problems = node.problems;
      if (problems.empty())
        problems.emplace_back(node.entries == 0 ? "the log is not enabled" : "ok");
      for (const std::string& each : problems)
        rows.push_back({printable(node.node), cellText(node.entries), printable(each)});
    }
    for (const std::string& each : report.unreachable)
      rows.push_back({printable(each), "", "not verified: the node did not respond"});
    context.out << aligned(rows);
  }
  return report.isOk ? exitSuccess : exitFailure;
}

}  // namespace

Commands auditCommands() {
  return {{"audit",
           "",
           "Show the audit log of all nodes, or check it with \"audit verify\"",
           {{"--denied", "", "Show only refusals"},
            {"--env", "ENV", "Show only the entries of an environment"},
            {"-f,--follow", "", "Follow new entries"},
            formatOption,
            {"--no-trunc", "", "Do not truncate output"},
            {"--since", "TIME", "Show entries since a time, such as 2026-01-31T12:00:00Z or 30m"},
            {"-n,--tail", "N", "Show only the newest entries (default 100, or all with --since)"},
            {"--until", "TIME", "Show entries until a time"},
            {"--user", "USER", "Show only the entries of a user"}},
           showAudit},
          {"audit verify",
           "",
           "Check the audit log of all nodes for changed and missing entries",
           {formatOption},
           verifyAudit}};
}

}  // namespace cli
