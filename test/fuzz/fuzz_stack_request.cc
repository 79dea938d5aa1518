// Any bytes as the body of a deploy, and as a Compose file whose references are searched. No path
// that is accepted leaves the project.

#include "base/api_error.h"
#include "test/fuzz/feed.h"
#include "workloads/apps/model/request.h"

#include <string>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  auto requireInside = [](const std::string& path) {
    fuzz::require(!path.starts_with('/') && ("/" + path + "/").find("/../") == std::string::npos);
  };
  try {
    const docker::Files files{{"a/compose.yaml", text}, {"a/.env", "UP=../..\nROOT=/\n"}};
    const docker::ProjectSearch search = docker::searchFiles(files, {.directory = "a"});
    for (const std::string& each : search.paths()) requireInside(each);
    const apps::DeployRequest request =
        apps::readDeployRequest({{}, "st", {}, ""}, base::decodeRequest<api::Deploy>(text));
    for (const auto& each : request.source.files) requireInside(each.first);
    if (request.git) fuzz::require(!request.git->remote.url.starts_with('-'));
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 400 || error.status() == 413);
  }
  return 0;
}
