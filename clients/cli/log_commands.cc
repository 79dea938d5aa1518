// logs.

#include <algorithm>
#include <ostream>

#include "clients/cli/log_lines.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

std::string logTarget(const Context& context) {
  std::map<std::string, Words> filters;
  for (const std::string& each : context.values("filter")) {
    auto [key, value] = splitPair(each);
    filters[key].push_back(std::move(value));
  }
  for (const std::string& each : context.operands) filters["target"].push_back(each);
  for (const std::string& each : context.values("stack")) filters["stack"].push_back(each);
  base::JsonWriter json;
  json.object();
  for (const auto& [key, values] : filters) json.members(key, values);
  return "/drover/logs?timestamps=1&filters=" + escaped(json.endObject().text()) +
         "&follow=" + (context.has("follow") ? "1" : "0") +
         "&tail=" + escaped(context.value("tail", "all")) +
         (context.has("previous") ? "&previous=1" : "") +
         (context.has("grep") ? "&grep=" + escaped(context.value("grep")) : "") +
         (context.has("since") ? "&since=" + escaped(context.value("since")) : "");
}

// The text is written as the container wrote it, as `docker logs` does.
void printLogLine(Context& context, const LogLine& line, size_t& width) {
  if (context.value("format") == "json") {
    base::JsonWriter json;
    json.object()
        .member("Time", line.time)
        .member("Container", line.container)
        .member("Node", line.node);
    json.member("Stream", line.isStderr ? "stderr" : "stdout").member("Text", line.text);
    context.out << json.endObject().text() << "\n";
    return;
  }
  std::string source = printable(line.container + "@" + line.node);
  width = std::max(width, source.size());
  const size_t color = 31 + std::hash<std::string>()(source) % 6;
  source.append(width - source.size(), ' ').append(" | ");
  if (context.usesColor) source = "\033[" + std::to_string(color) + "m" + source + "\033[0m";
  if (context.has("timestamps")) source.append(line.time).append(" ");
  (line.isStderr ? context.err : context.out) << source.append(line.text).append("\n");
}

int logs(Context& context) {
  LogDecoder decoder;
  size_t width = 0;
  std::optional<Words> down;
  context.client.call({"GET", logTarget(context)},
                      [&](const base::Head& head, std::string_view data) {
                        if (!down) {
                          down.emplace();
                          for (size_t i = 0; i < head.size(); i++) {
                            if (head[i].name == "Drover-Unreachable")
                              down->push_back("node " + std::string(head[i].value) +
                                              " is down, so its logs are missing");
                          }
                          printWarnings(context, *down);
                        }
                        for (const LogLine& line : decoder.push(data))
                          printLogLine(context, line, width);
                        context.out.flush();
                      });
  return down && !down->empty() ? exitPartial : exitSuccess;
}

}  // namespace

Commands logCommands() {
  return {{"logs",
           "[CONTAINER|SERVICE...]",
           "Show the merged logs of any selection of containers",
           {{"--filter", "KEY=VALUE", "Select by name, id, label, service, stack or node", true},
            {"-f,--follow", "", "Follow the logs, including those of containers that start later"},
            formatOption,
            {"--grep", "PATTERN", "Show only the lines that match a regular expression (RE2)"},
            {"-p,--previous", "", "Show the logs of stopped and removed containers instead"},
            {"--since", "TIME", "Show logs since a time, such as 2026-01-31T12:00:00Z or 30m"},
            {"--stack", "NAME", "Select a stack or a Compose project", true},
            {"-n,--tail", "NUMBER", "Number of lines from the end of each log (default all)"},
            {"-t,--timestamps", "", "Show timestamps"}},
           logs}};
}

}  // namespace cli
