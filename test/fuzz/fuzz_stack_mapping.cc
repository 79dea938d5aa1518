// Any bytes as Compose's model of a project. It is refused with 400, or its specs can be stored,
// compared and exported.

#include "base/api_error.h"
#include "test/fuzz/feed.h"
#include "workloads/apps/model/data_changes.h"
#include "workloads/apps/model/export.h"
#include "workloads/apps/model/mapping.h"
#include "workloads/apps/model/plan.h"

#include <string>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const docker::ComposeProject project{
      {{"compose.yaml", text}, {"conf/a.txt", "a"}, {"conf/empty", ""}}, {"compose.yaml"}};
  apps::Content content;
  try {
    const apps::JsonEdit model = apps::modelOf(text);
    apps::MountedPaths paths = apps::findMountedPaths("st", model.json(), "");
    for (auto& each : paths.byPosition)
      each.second.files = apps::withChangedFiles(
          {}, {}, apps::filesAt(project.files, docker::resolvePath("", each.second.name)),
          [](auto&&...) {});
    apps::layOut(paths, {}, [size](const std::string&) { return size % 3 == 1; });
    content.specs = apps::mapProject("st", model.json(), project, paths).specs;
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 400);
    return 0;
  }
  const apps::StackSpecs stored = apps::decodeContent(apps::encode(content)).value().specs;
  apps::Plan plan;
  plan.changes = apps::compareSpecs({stored}, content.specs);
  fuzz::require(!plan.changesAnything());
  fuzz::require(apps::lostPaths("st", stored, content.specs).empty());
  apps::exportStack("st", stored);
  return 0;
}
