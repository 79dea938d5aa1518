#include "workloads/orchestrator/images/transfer_progress.h"

#include "base/json.h"
#include "base/size.h"
#include "docker/image_reference.h"

namespace orchestrator {

std::string transferRecordOf(const std::string& image) {
  return "transfer/" + docker::listedImageName(image);
}

std::string encodeTransfer(const std::string& source, const TransferProgress& progress) {
  base::JsonWriter json;
  json.object().member("From", source).member("Bytes", progress.bytes);
  return json.member("Total", progress.total).endObject().text();
}

std::string describeTransfers(const cluster::Nodes& nodes, const cluster::Records& records,
                              const std::string& image) {
  std::string text;
  for (const cluster::Node& node : nodes.nodes()) {
    const cluster::Record* record = records.find(node.id, transferRecordOf(image));
    if (!record || !node.up) continue;
    const rapidjson::Document json = base::parseJson(record->value);
    const uint64_t bytes = base::number(json, "Bytes"), total = base::number(json, "Total");
    text.append(text.empty() ? "copying the image" : ", and").append(" from ");
    text.append(base::text(json, "From")).append(" to ").append(node.name);
    if (bytes == 0) continue;
    text += " (" + base::shortSize(bytes) + (total ? " of " + base::shortSize(total) : "") + ")";
  }
  return text;
}

}  // namespace orchestrator
