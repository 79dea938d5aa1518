// Any bytes as Compose's model of a project with builds, as the spec of a preview's service, as the
// output of a build, and as the cleanup's ledger.

#include <string>

#include "base/api_error.h"
#include "operations/cleanup/ledger.h"
#include "test/fuzz/feed.h"
#include "workloads/apps/model/bake_file.h"
#include "workloads/apps/model/build.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/preview_specs.h"

namespace {

void checkBakeFile(const std::string& text) {
  const auto resolve = [](const std::string& path) { return std::optional(path); };
  const apps::BakeFile file =
      apps::bakeFileOf(apps::takeBuilds("st", text, true).services, {"st", "app", "t", resolve});
  for (const std::string& path : file.paths)
    fuzz::require(!path.starts_with('/') && !path.starts_with("../") && path != "..");
  for (const char* opening : {"${", "%{"}) {
    for (size_t at = 0; (at = file.json.find(opening, at + 1)) != file.json.npos;)
      fuzz::require(file.json[at - 1] == opening[0]);
  }
}

void checkPreview(const std::string& text) {
  apps::StackSpecs specs;
  specs.services["st_web"] = text;
  apps::confineSpecs("st", specs);
  const apps::JsonEdit spec(specs.services["st_web"]);
  for (const apps::Json& each : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"]))
    fuzz::require(base::text(each, "Type") != "bind");
}

void checkOutput(const std::string& text) {
  apps::Redaction redaction;
  redaction.add("hunter22");
  apps::BuildOutput output(redaction);
  output.append(text.substr(0, text.size() / 2));
  output.append(text.substr(text.size() / 2) + "\n");
  fuzz::require(output.read(0).text.find("hunter22") == text.npos);
  fuzz::require(apps::BuildOutput::decode(output.encode()).lastError() == output.lastError());
  const apps::BuildOutput damaged = apps::BuildOutput::decode(text);
  damaged.read(text.size() / 2);
  damaged.lastError();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const auto check : {checkBakeFile, checkPreview, checkOutput}) {
    try {
      check(text);
    } catch (const base::ApiError& error) {
      fuzz::require(error.status() == 400);
    }
  }
  for (const auto& each : cleanup::decodeLedger(text)) fuzz::require(each.second.lastUsed > 0);
  return 0;
}
