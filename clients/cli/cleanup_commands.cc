// cleanup.

#include <algorithm>
#include <ctime>
#include <ostream>

#include "base/duration.h"
#include "base/size.h"
#include "clients/api/cleanup.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

int cleanUpImages(Context& context) {
  const auto report = context.client.post<api::Cleanup>(
      "/drover/cleanup?node=" + escaped(context.value("node")) +
      (context.has("dry-run") ? "&dry-run=1" : "") + (context.has("all") ? "&all=1" : ""));
  printList(context, report.items(report.images),
            {{"IMAGE", &api::CleanedImage::name},
             {"NODE", &api::CleanedImage::node},
             {"LAST USED",
              [](const api::CleanedImage& each) {
                return base::ageOf(std::time(nullptr) - each.lastUsed);
              }},
             {"SIZE", [](const api::CleanedImage& each) { return base::shortSize(each.size); }},
             {"RESULT", &api::CleanedImage::result},
             {"REASON", &api::CleanedImage::reason}});
  for (const std::string& each : report.errors) context.err << printable(each) << "\n";
  const bool hasFailed = !report.errors.empty() ||
                         std::ranges::contains(report.images, "failed", &api::CleanedImage::result);
  return hasFailed ? exitFailure : exitSuccess;
}

}  // namespace

Commands cleanupCommands() {
  return {{"cleanup", "", "Remove the unused images that drover has pulled, copied or built",
           listOptions({{"--all", "",
                         "Also remove users' images, unless they are needed or exist nowhere else"},
                        {"--dry-run", "", "Show what would be removed"},
                        {"--node", "NODE", "Clean up only this node"}}),
           cleanUpImages}};
}

}  // namespace cli
