// Checks io.drover.snapshot.paths and io.drover.snapshot.exclude against a container's mounts.

#include <algorithm>

#include "docker/mount_source.h"
#include "labels/storage_labels.h"
#include "labels/text.h"

namespace labels {

// A stack turns a relative bind mount into a named volume, and the same file may be for Compose
// too. A path can therefore select a volume, as long as other labels protect that.
std::optional<Problem> problemOfSelection(const Policy& container,
                                          const std::map<std::string, std::string>& mounts,
                                          std::vector<std::string>& warnings) {
  const PathSelection selection = pathSelectionOf(container.labels);
  if (!selection.isOn() && !selection.excluded.empty())
    return Problem{
        snapshotExcludeLabel, 0,
        std::string("applies only to bind mounts that ") + snapshotPathsLabel + " selects", ""};
  const bool hasPolicy = container.labels.contains(snapshotScheduleLabel) ||
                         container.labels.contains(backupTargetLabel);
  std::map<std::string, std::string> selected = selection.isAll ? mounts : decltype(selected)();
  for (const std::string& path : selection.paths) {
    const auto mount = mounts.find(path);
    if (mount == mounts.end())
      return Problem{snapshotPathsLabel, 0,
                     shown(path) + " is not the mount point of a bind mount of the container", ""};
    if (!mount->second.starts_with('/') && !hasPolicy)
      return Problem{snapshotPathsLabel, 0,
                     shown(path) + " is a volume, not a bind mount; protect it with " +
                         snapshotScheduleLabel + " or " + backupTargetLabel,
                     ""};
    selected.insert(*mount);
  }
  for (const std::string& volume : container.volumes) {
    if (selection.isAll && !hasPolicy)
      warnings.push_back((std::string(snapshotPathsLabel) + ": does not cover volume ")
                             .append(volume)
                             .append("; add ")
                             .append(snapshotScheduleLabel));
  }
  for (const std::string& pattern : selection.excluded) {
    if (!pattern.starts_with('/')) continue;
    const auto mount = std::find_if(selected.rbegin(), selected.rend(), [&](const auto& each) {
      return docker::isWithin(pattern, each.first) && (pattern != each.first || selection.isAll);
    });
    if (mount == selected.rend())
      return Problem{snapshotExcludeLabel, 0,
                     shown(pattern) + " is not below a bind mount that " + snapshotPathsLabel +
                         " selects; use the path in the container",
                     ""};
    if (pattern != mount->first && excludesEverything(pattern.substr(mount->first.size())))
      return Problem{snapshotExcludeLabel, 0,
                     shown(pattern) + " would exclude everything in its bind mount; exclude " +
                         shown(mount->first) + " itself, or do not select it",
                     ""};
    if (!mount->second.starts_with('/'))
      warnings.push_back(std::string(snapshotExcludeLabel) + ": has no effect on " +
                         shown(pattern) + ", because a volume is always saved as a whole");
  }
  return std::nullopt;
}

}  // namespace labels
