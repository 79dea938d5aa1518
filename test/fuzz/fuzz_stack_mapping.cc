// Any bytes as Compose's model of a project. It is refused with 400, or its specs can be stored,
// compared and exported.

#include "apps/model/export.h"
#include "apps/model/mapping.h"
#include "apps/model/plan.h"
#include "base/api_error.h"
#include "test/fuzz/feed.h"

#include <string>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const docker::ComposeProject project{
      {{"compose.yaml", text}, {"conf/a.txt", "a"}, {"conf/empty", ""}}, {"compose.yaml"}};
  apps::Content content;
  try {
    content.specs = apps::mapProject("st", text, project).specs;
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 400);
    return 0;
  }
  const apps::StackSpecs stored = apps::decodeContent(apps::encode(content)).value().specs;
  apps::Plan plan;
  plan.changes = apps::compareSpecs({stored}, content.specs);
  fuzz::require(!plan.changesAnything());
  apps::exportStack("st", stored);
  return 0;
}
