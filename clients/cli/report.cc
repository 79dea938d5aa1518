#include "clients/cli/report.h"

#include <unistd.h>

#include <algorithm>

#include "clients/cli/table.h"

namespace cli {
namespace {

struct ReportLine {
  std::string status, check, message, remedy;
  Words nodes = {};
};

std::string coloredStatus(const std::string& status, bool usesColor) {
  if (!usesColor) return status;
  const char* color = status == "ok" ? "32" : status == "warning" ? "33" : "31";
  return std::string("\033[") + color + "m" + status + "\033[0m";
}

// Keeps the lines of one check together, in the order in which the checks first appear.
std::vector<ReportLine> linesOf(std::span<const api::Finding> findings) {
  std::vector<ReportLine> lines;
  for (const api::Finding& each : findings) {
    const ReportLine line{printable(each.status), printable(each.check), printable(each.message),
                          printable(each.remedy)};
    auto same = std::ranges::find_if(lines, [&](const ReportLine& other) {
      return other.check == line.check && other.message == line.message &&
             other.remedy == line.remedy;
    });
    if (same == lines.end()) {
      const auto last = std::find_if(lines.rbegin(), lines.rend(), [&](const ReportLine& other) {
        return other.check == line.check;
      });
      same = lines.insert(last == lines.rend() ? lines.end() : last.base(), line);
    }
    const std::string node = printable(each.node);
    if (!node.empty() && !std::ranges::contains(same->nodes, node)) same->nodes.push_back(node);
  }
  return lines;
}

void addLine(Rows& rows, Words cells, const std::string& remedy) {
  Words below(cells.size());
  below.back() = "Remedy: " + remedy;
  rows.push_back(std::move(cells));
  if (!remedy.empty()) rows.push_back(std::move(below));
}

}  // namespace

std::string doctorText(const api::DoctorReport& report, bool usesColor) {
  const size_t nodeCount = report.nodes.size();
  Rows rows{{"STATUS", "CHECK", "NODE", "DETAILS"}};
  for (ReportLine& line : linesOf(report.checks)) {
    std::ranges::sort(line.nodes);
    const bool isEverywhere = nodeCount > 1 && line.nodes.size() == nodeCount;
    if (line.nodes.empty()) line.nodes = {"-"};  // it is about the cluster
    const std::string nodes = line.status == "ok" && line.nodes.size() > 3
                                  ? std::to_string(line.nodes.size()) + " nodes"
                                  : joined(line.nodes, ",");
    addLine(rows,
            {coloredStatus(line.status, usesColor), line.check, isEverywhere ? "all" : nodes,
             line.message},
            line.remedy);
  }
  return aligned(rows);
}

std::string whyText(const api::Explanation& explanation, bool usesColor) {
  Rows steps{{"STATUS", "STEP", "DETAILS"}};
  for (const api::Finding& each : explanation.steps)
    addLine(steps,
            {coloredStatus(printable(each.status), usesColor), printable(each.check),
             printable(each.message)},
            printable(each.remedy));
  std::string text = aligned(steps);

  Rows nodes{{"NODE", "ELIGIBLE", "REASON"}};
  for (const api::NodeVerdict& node : explanation.nodes) {
    const std::string filter = printable(node.filter);
    nodes.push_back({printable(node.node), node.isEligible ? "yes" : "no",
                     (filter.empty() ? "" : filter + ": ") + printable(node.reason)});
  }
  if (nodes.size() > 1) text += "\n" + aligned(nodes);

  const Words& logs = explanation.logs;
  if (!logs.empty()) text += "\nLast log lines:\n";
  for (const std::string& each : logs) text.append("  ").append(printable(each)).append("\n");
  return text;
}

bool stdoutTakesColor() {
  const char* noColor = std::getenv("NO_COLOR");
  return ::isatty(STDOUT_FILENO) && (!noColor || !*noColor);
}

}  // namespace cli
