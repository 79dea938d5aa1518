// What clients and other nodes say of services: specs that are checked, read, completed and turned
// into requests for engines, and what is kept of them.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/go_json.h"
#include "docker/create_request.h"
#include "docker/request_types.h"
#include "test/fuzz/feed.h"
#include "test/workloads/services/spec_text.h"
#include "workloads/services/plan/plan.h"
#include "workloads/services/spec/container_template.h"
#include "workloads/services/spec/data_object.h"
#include "workloads/services/spec/service.h"
#include "workloads/services/spec/service_rules.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/task_request.h"
#include "workloads/services/store/clone.h"
#include "workloads/services/store/shown.h"
#include "workloads/services/webhooks/push_notice.h"
#include "workloads/services/webhooks/webhook.h"

namespace {

// Of which RapidJSON reads the last bits in its own way.
bool mayHaveFractions(const std::string& json) {
  return std::adjacent_find(json.begin(), json.end(), [](char left, char right) {
           return left >= '0' && left <= '9' && (right == '.' || right == 'e');
         }) != json.end();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view text(reinterpret_cast<const char*>(data), size);
  services::decodeService("id", 1, text);
  services::decodeTask("0123456789abcdefghijklmno", text);
  services::pushedImages(text);
  base::Result<std::vector<services::UnitMember>> unit = services::unitOf(text);
  fuzz::require(!unit.ok() || !unit.value().empty());
  services::specFromTemplate(text, "web", "node/container");
  if (std::optional<services::Webhook> hook = services::decodeWebhook("id", text))
    fuzz::require(services::decodeWebhook("id", services::encode(*hook)) == hook);
  std::string dataSpec = base::readAsGo(text, docker::dataSpecType).text;
  if (services::dataFault(services::DataKind::config, dataSpec).empty()) {
    services::DataObject object;
    object.spec = dataSpec;
    fuzz::require(services::decodeData("id", 1, services::encode(object)).has_value());
  }
  base::GoReading read = base::readAsGo(text, docker::serviceSpecType);
  if (read.misfit() || !services::specFault(read.text).empty()) return 0;
  std::string spec = services::normalizedSpec(read.text);
  // Completed once it is complete.
  fuzz::require(mayHaveFractions(spec) || services::normalizedSpec(spec) == spec);
  services::Service service;
  service.id = "id";
  services::setSpec(service, spec);
  std::optional<services::Service> kept =
      services::decodeService("id", 0, services::encode(service));
  fuzz::require(kept && kept->revision == service.revision);
  services::shown(service, {.withDefaults = true});
  fuzz::require(services::readSpec(services::cloneSpec(spec, "{}")).ports.empty());
  services::cloneSpec(spec, read.text);
  service.asked.replicas = std::min<uint64_t>(service.asked.replicas, 100);
  services::plan(service, {}, {{"a", {}}}, services::Instant(1));
  services::Task task;
  task.id = "0123456789abcdefghijklmno";
  services::TaskRequest request = services::requestOf(
      service, task, {"a", "host", "linux", "amd64"}, [](const std::string& name) { return name; });
  const allowlist::Verdict verdict =
      services::checkService(service, [](const std::string& name) { return name; }, {});
  fuzz::require(verdict.isAllowed() == verdict.refusedFields.empty());
  fuzz::require(!request.fault.empty() || docker::CreateRequest(request.body).isObject());
  return 0;
}
