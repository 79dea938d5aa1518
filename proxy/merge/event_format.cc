#include "proxy/merge/event_format.h"

#include <algorithm>
#include <vector>

#include "base/size.h"
#include "labels/text.h"

namespace proxy {
namespace {

constexpr std::string_view jsonSequence = "application/json-seq";  // RFC 7464

}  // namespace

std::string_view eventMediaType(std::string_view accept, std::string_view otherwise) {
  constexpr std::string_view supported[] = {"application/jsonl", "application/x-ndjson",
                                            jsonSequence};
  std::string_view best = otherwise;
  double bestWeight = 0;
  for (const labels::Part& range : labels::parts(accept)) {
    const std::vector<labels::Part> parts = labels::parts(range.text, ';');
    double weight = 1;
    for (const labels::Part& each : parts) {
      if (each.text.starts_with("q=")) weight = base::parseNumber(each.text.substr(2)).value_or(0);
    }
    for (std::string_view type : supported) {
      if (parts.empty() || !labels::equalIgnoringCase(parts.front().text, type) ||
          weight <= bestWeight)
        continue;
      best = type;
      bestWeight = weight;
    }
  }
  return best;
}

std::string encodeEvents(std::string lines, std::string_view mediaType) {
  if (mediaType != jsonSequence) return lines;
  std::string records;
  for (std::string_view rest = lines; !rest.empty();) {
    std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
    records.append("\x1e").append(line);
    rest.remove_prefix(line.size());
  }
  return records;
}

}  // namespace proxy
