#include "access/audit/chain_check.h"

#include <algorithm>

#include "access/audit/files.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/offload.h"

namespace audit {
namespace {

constexpr size_t maxProblems = 20;
constexpr size_t maxRuns = 200;  // of each other node; the newest count

std::string missingText(uint64_t first, uint64_t last) {
  if (first == last) return "entry " + std::to_string(first) + " is missing";
  return "entries " + std::to_string(first) + " to " + std::to_string(last) + " are missing";
}

std::vector<std::string> compareWithFile(const std::string& path,
                                         const std::vector<WitnessedHead>& heads) {
  const std::string text = path.empty() ? "" : readFile(path);
  std::map<uint64_t, std::string_view> lines;
  for (const std::string_view each : splitLines(text)) {
    if (const std::optional<Line> line = parseLine(each)) lines[line->sequence] = each;
  }
  std::vector<std::string> problems;
  for (const WitnessedHead& each : heads) {
    const auto line = lines.find(each.head.sequence);
    if (line != lines.end() && base::sha256(line->second) == each.head.hash) continue;
    std::string problem = "entry " + std::to_string(each.head.sequence);
    problem.append(line == lines.end() ? " is missing, but node " : " is not the entry that node ");
    problem.append(each.witness).append(" recorded");
    problem.append(line == lines.end() ? " it: the log was truncated"
                                       : ": the log was rewritten or truncated");
    problems.push_back(std::move(problem));
  }
  return problems;
}

}  // namespace

Entry witnessEntry(const WitnessedHead& seen, std::string nodeName) {
  return {.decision = Entry::Decision::finished,
          .action = std::string(witnessAction),
          .target = std::move(nodeName),
          .details = {{"NodeID", seen.node},
                      {"Run", seen.run},
                      {"Head", std::to_string(seen.head.sequence)},
                      {"Hash", seen.head.hash}}};
}

void ChainCheck::add(std::string_view text) {
  for (const std::string_view each : splitLines(text)) {
    if (!isComplete()) addLine(each);
  }
  if (!isComplete() && !text.empty() && !text.ends_with('\n'))
    note("the line after entry " + std::to_string(last_.sequence) + " is incomplete");
}

void ChainCheck::addLine(std::string_view text) {
  const std::optional<Line> line = parseLine(text);
  const uint64_t expected = last_.sequence + 1;
  if (!line) {
    note("entry " + std::to_string(expected) + " cannot be read");
  } else if (line->sequence > expected) {
    if (missing_.size() < maxProblems) missing_.emplace_back(expected, line->sequence - 1);
  } else if (line->sequence < expected) {
    note("entry " + std::to_string(line->sequence) + " follows entry " +
         std::to_string(last_.sequence));
  } else if (line->previous != last_.hash) {
    note("entry " + std::to_string(last_.sequence) + " was changed: its hash is not the one in " +
         "entry " + std::to_string(expected));
  }
  last_ = {line ? line->sequence : expected, base::sha256(text)};
  report_.entries++;
  if (line && (line->has(witness_) || line->has(retention_))) addOwnEntry(*line);
}

void ChainCheck::addOwnEntry(const Line& line) {
  const rapidjson::Document entry = base::parseJson(line.text);
  const rapidjson::Value& details = base::child(entry, "Details");
  keptFrom_ = std::max(keptFrom_, parseNumber(base::text(details, "First")).value_or(0));
  const std::optional<uint64_t> sequence = parseNumber(base::text(details, "Head"));
  if (!sequence) return;
  WitnessedHead seen{std::string(base::text(details, "NodeID")),
                     std::string(base::text(details, "Run")),
                     {*sequence, std::string(base::text(details, "Hash"))},
                     std::string(base::text(entry, "Node"))};
  std::vector<WitnessedHead>& heads = witnessed_[seen.node];
  if (!heads.empty() && heads.back().run == seen.run) heads.pop_back();
  if (heads.size() == maxRuns) heads.erase(heads.begin());
  heads.push_back(std::move(seen));
}

void ChainCheck::note(std::string problem) {
  if (report_.problems.size() < maxProblems) {
    report_.problems.push_back(std::move(problem));
  } else {
    unlisted_++;
  }
}

ChainReport ChainCheck::finish(uint64_t keptFrom) {
  keptFrom = std::max(keptFrom, keptFrom_);
  if (head_ && last_.sequence < head_->sequence) {
    missing_.emplace_back(last_.sequence + 1, head_->sequence);
  } else if (head_ && last_ != *head_) {
    note("entry " + std::to_string(head_->sequence) + " is not the entry that droverd wrote");
  }
  for (const auto& [first, last] : missing_) {
    if (last >= keptFrom) note(missingText(std::max(first, keptFrom), last));
  }
  if (unlisted_ > 0) report_.problems.push_back(std::to_string(unlisted_) + " more problems");
  for (const auto& [node, heads] : witnessed_)
    report_.witnessed.insert(report_.witnessed.end(), heads.begin(), heads.end());
  return std::move(report_);
}

base::Task<> readChain(base::Loop& loop, std::string directory, std::shared_ptr<ChainCheck> check) {
  auto list = [directory] { return listFiles(directory); };
  const std::vector<LogFile> files = co_await base::offload(loop, std::move(list));
  for (const LogFile& each : files) {
    std::function<void()> read = [check, path = each.path] { check->add(readFile(path)); };
    co_await base::runOffLoop(loop, std::move(read));
  }
}

base::Task<std::vector<std::string>> compareHeads(base::Loop& loop, std::string directory,
                                                  std::vector<WitnessedHead> heads) {
  auto list = [directory] { return listFiles(directory); };
  const std::vector<LogFile> files = co_await base::offload(loop, std::move(list));
  std::map<std::string, std::vector<WitnessedHead>> byFile;
  for (WitnessedHead& each : heads) {
    const auto next = std::ranges::upper_bound(files, each.head.sequence, {}, &LogFile::first);
    if (files.empty() || next != files.begin())
      byFile[files.empty() ? "" : (next - 1)->path].push_back(std::move(each));
  }
  std::vector<std::string> problems;
  for (const auto& file : byFile) {
    auto compare = [file] { return compareWithFile(file.first, file.second); };
    const std::vector<std::string> found = co_await base::offload(loop, std::move(compare));
    problems.insert(problems.end(), found.begin(), found.end());
  }
  if (problems.size() > maxProblems) problems.resize(maxProblems);
  co_return problems;
}

std::string encode(const ChainReport& report) {
  base::JsonWriter json;
  json.object().member("Entries", report.entries).members("Problems", report.problems);
  json.list("Witnessed");
  for (const WitnessedHead& each : report.witnessed) {
    json.object().member("Node", each.node).member("Run", each.run);
    json.member("Head", each.head.sequence).member("Hash", each.head.hash);
    json.member("Witness", each.witness).endObject();
  }
  return json.endList().endObject().text();
}

std::optional<ChainReport> decodeChainReport(std::string_view json) {
  const rapidjson::Document document = base::parseJson(json);
  if (!base::child(document, "Problems").IsArray()) return std::nullopt;
  ChainReport report{base::number(document, "Entries"), base::texts(document, "Problems")};
  report.witnessed.reserve(base::elements(document, "Witnessed").size());
  for (const rapidjson::Value& each : base::elements(document, "Witnessed")) {
    auto text = [&](const char* name) { return std::string(base::text(each, name)); };
    report.witnessed.push_back(
        {text("Node"), text("Run"), {base::number(each, "Head"), text("Hash")}, text("Witness")});
  }
  return report;
}

}  // namespace audit
