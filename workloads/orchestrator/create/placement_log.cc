#include "workloads/orchestrator/create/placement_log.h"

#include <filesystem>
#include <fstream>

namespace orchestrator {
namespace {

constexpr size_t maxPlacementReason = 1024;  // bytes
constexpr size_t addedBetweenSweeps = 64;

bool isHexId(const std::string& text) {
  return !text.empty() && text.find_first_not_of("0123456789abcdef") == text.npos;
}

}  // namespace

void PlacementLog::add(const std::string& container, std::string_view reason) {
  if (reason.empty() || !isHexId(container)) return;
  if (++added_ % addedBetweenSweeps == 0) removeStale();
  std::error_code ignored;
  std::filesystem::create_directory(directory_, ignored);
  std::ofstream file(directory_ + "/" + container);
  file << reason.substr(0, maxPlacementReason) << std::flush;
  if (!file) log_.debug("placement reason not stored", {{"container", container}});
}

std::string PlacementLog::find(const std::string& container) const {
  if (!isHexId(container)) return {};
  std::ifstream file(directory_ + "/" + container);
  return {std::istreambuf_iterator<char>(file), {}};
}

void PlacementLog::removeStale() const {
  std::error_code error;
  for (std::filesystem::directory_iterator each(directory_, error), end; !error && each != end;
       each.increment(error)) {
    std::error_code ignored;
    if (!index_.find(each->path().filename().string()).entry)
      std::filesystem::remove(each->path(), ignored);
  }
}

}  // namespace orchestrator
