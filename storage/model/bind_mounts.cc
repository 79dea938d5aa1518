#include "storage/model/bind_mounts.h"

#include <algorithm>
#include <array>
#include <map>

#include "docker/mount_source.h"
#include "storage/replication/exclusions.h"

namespace storage {
namespace {

std::string escapedPattern(std::string_view path) {
  std::string pattern;
  for (const char each : path) {
    if (std::string_view("*?[\\").contains(each)) pattern += '\\';
    pattern += each == '\n' ? '?' : each;
  }
  return pattern;
}

bool isSelected(const labels::PathSelection& selection, const BindMount& mount) {
  if (!selection.isAll) return std::ranges::contains(selection.paths, mount.target);
  return mount.isWritable && mayHoldUserData(mount.source) &&
         !std::ranges::contains(selection.excluded, mount.target);
}

// Returns the container's exclusions that concern the directory `source`, relative to it.
std::string exclusionsBelow(const std::string& source, const labels::PathSelection& selection,
                            const std::vector<BindMount>& mounts) {
  std::string list;
  for (const std::string& pattern : selection.excluded) {
    std::string own = pattern;
    if (pattern.starts_with('/')) {
      const BindMount* deepest = nullptr;
      for (const BindMount& each : mounts) {
        if (docker::isWithin(pattern, each.target) &&
            (!deepest || each.target.size() > deepest->target.size()))
          deepest = &each;
      }
      if (!deepest || !docker::isWithin(deepest->source, source)) continue;
      own = deepest->source.substr(source.size());
      // One pattern that does not parse would cancel the whole list.
      std::ranges::replace_if(
          own, [](char each) { return std::string_view("[\\!,*").contains(each); }, '?');
      own += pattern.substr(deepest->target.size());
    }
    if (!own.empty()) list.append(list.empty() ? "" : ",").append(own);
  }
  return list;
}

std::string_view withoutLinks(const HostDirectory& directory, std::string_view source) {
  const auto link = directory.links.find(std::string(source));
  return link == directory.links.end() ? source : link->second;
}

bool isRelated(const HostDirectory& directory, const std::string& path) {
  return docker::isWithin(path, directory.path) || docker::isWithin(path, directory.realPath) ||
         docker::isWithin(directory.path, path) || docker::isWithin(directory.realPath, path);
}

}  // namespace

std::map<std::string, std::string> linksOf(const HostDirectory& directory,
                                           const std::map<std::string, std::string>& realSources) {
  constexpr size_t maxLinks = 100;
  std::map<std::string, std::string> links;
  for (const auto& [source, real] : realSources) {
    // Whether the directory's own path leads elsewhere decides if it is lost.
    if (source != real && source != directory.path && links.size() < maxLinks &&
        (isRelated(directory, source) || isRelated(directory, real)))
      links.emplace(source, real);
  }
  return links;
}

std::string pathInside(const HostDirectory& directory, std::string_view source) {
  source = withoutLinks(directory, source);
  const std::string& root =
      docker::isWithin(source, directory.path) ? directory.path : directory.realPath;
  return std::string(source.substr(std::min(root.size() + 1, source.size())));
}

Overlap overlapOf(const Volume& volume, std::string_view source) {
  const HostDirectory& directory = volume.directory;
  source = withoutLinks(directory, source);
  if (docker::isWithin(source, directory.path) || docker::isWithin(source, directory.realPath)) {
    const std::string path = pathInside(directory, source);
    const bool isLeftOut =
        !path.empty() &&
        replication::Exclusions(exclusionsOf(volume, directory.mounts)).covers(path);
    return isLeftOut ? Overlap::none : Overlap::inside;
  }
  const bool isAbove =
      docker::isWithin(directory.path, source) || docker::isWithin(directory.realPath, source);
  return isAbove && !docker::isSystemPath(source) ? Overlap::contains : Overlap::none;
}

bool mayHoldUserData(std::string_view source) {
  constexpr std::array tops{"/boot",    "/lib",     "/run",           "/usr/bin",
                            "/usr/lib", "/var/run", "/var/lib/docker"};
  return docker::isDataSource(source) && !docker::isSystemPath(source) &&
         std::ranges::none_of(tops, [&](const char* top) { return docker::isWithin(source, top); });
}

labels::Labels stationaryLabelsOf(const labels::Labels& container) {
  labels::Labels own = labels::storageLabelsOf(container);
  own.erase(labels::volumesLabel);
  own.erase("io.drover.failover.max-loss");
  if (!own.contains(labels::backupTargetLabel)) own.emplace(labels::snapshotScheduleLabel, "24h");
  return own;
}

std::vector<SelectedDirectory> selectedDirectories(const labels::Labels& container,
                                                   const std::vector<BindMount>& mounts) {
  const labels::PathSelection selection = labels::pathSelectionOf(container);
  std::vector<SelectedDirectory> all;
  for (const BindMount& mount : mounts) {
    if (!isSelected(selection, mount) ||
        std::ranges::contains(all, mount.source, &SelectedDirectory::source))
      continue;
    all.push_back({mount.source, stationaryLabelsOf(container), !selection.isAll});
    if (std::string list = exclusionsBelow(mount.source, selection, mounts); !list.empty())
      all.back().labels[labels::snapshotExcludeLabel] = std::move(list);
  }
  std::ranges::sort(all, {}, &SelectedDirectory::source);
  return all;
}

std::string exclusionsOf(const Volume& volume, const std::vector<std::string>& mounts) {
  std::string lines;
  if (!volume.isDirectory()) return lines;
  for (const std::string& each : labels::pathSelectionOf(volume.effectiveLabels()).excluded)
    lines.append(each).append("\n");
  for (const std::string& each : mounts)
    lines.append("/").append(escapedPattern(pathInside(volume.directory, each))).append("\n");
  return lines;
}

}  // namespace storage
