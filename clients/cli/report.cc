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

std::string shownText(const rapidjson::Value& object, const char* name) {
  return printable(base::text(object, name));
}

std::string coloredStatus(const std::string& status, bool usesColor) {
  if (!usesColor) return status;
  const char* color = status == "ok" ? "32" : status == "warning" ? "33" : "31";
  return std::string("\033[") + color + "m" + status + "\033[0m";
}

// Keeps the lines of one check together, in the order in which the checks first appear.
std::vector<ReportLine> linesOf(std::span<const rapidjson::Value> findings) {
  std::vector<ReportLine> lines;
  for (const rapidjson::Value& each : findings) {
    const ReportLine line{shownText(each, "Status"), shownText(each, "Check"),
                          shownText(each, "Message"), shownText(each, "Remedy")};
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
    const std::string node = shownText(each, "Node");
    if (!node.empty() && std::ranges::count(same->nodes, node) == 0) same->nodes.push_back(node);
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

std::string doctorText(const rapidjson::Value& report, bool usesColor) {
  const size_t nodeCount = base::elements(report, "Nodes").size();
  Rows rows{{"STATUS", "CHECK", "NODE", "DETAILS"}};
  for (ReportLine& line : linesOf(base::elements(report, "Checks"))) {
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

std::string whyText(const rapidjson::Value& explanation, bool usesColor) {
  Rows steps{{"STATUS", "STEP", "DETAILS"}};
  for (const rapidjson::Value& each : base::elements(explanation, "Steps"))
    addLine(steps,
            {coloredStatus(shownText(each, "Status"), usesColor), shownText(each, "Check"),
             shownText(each, "Message")},
            shownText(each, "Remedy"));
  std::string text = aligned(steps);

  Rows nodes{{"NODE", "ELIGIBLE", "REASON"}};
  for (const rapidjson::Value& each : base::elements(explanation, "Nodes")) {
    const std::string filter = shownText(each, "Filter");
    nodes.push_back({shownText(each, "Node"), base::isTrue(each, "Eligible") ? "yes" : "no",
                     (filter.empty() ? "" : filter + ": ") + shownText(each, "Reason")});
  }
  if (nodes.size() > 1) text += "\n" + aligned(nodes);

  const Words logs = base::texts(explanation, "Logs");
  if (!logs.empty()) text += "\nLast log lines:\n";
  for (const std::string& each : logs) text.append("  ").append(printable(each)).append("\n");
  return text;
}

bool stdoutTakesColor() {
  const char* noColor = std::getenv("NO_COLOR");
  return ::isatty(STDOUT_FILENO) && (!noColor || !*noColor);
}

}  // namespace cli
