#include "storage/jobs/linked_sources.h"

#include "docker/mount_source.h"
#include "storage/jobs/host_paths.h"
#include "storage/model/bind_mounts.h"

namespace storage {
namespace {

std::set<std::string> sourcesHere(const Site& site) {
  std::set<std::string> sources;
  for (const auto& [id, entry] : site.context.index.of(site.context.nodes.self())) {
    for (const std::string& each : entry->second.binds) {
      std::string source = docker::cleanSource(each);
      if (mayHoldUserData(source)) sources.insert(std::move(source));
    }
  }
  return sources;
}

base::Task<> recordLinks(Site& site, Volume volume) {
  Directory::Change change = [&site](Volume& each) {
    HostDirectory directory = each.directory;
    directory.links = linksOf(directory, site.realSources);
    if (!site.isHome(each) || directory == each.directory) return false;
    defineDirectory(each, std::move(directory));
    return true;
  };
  if (change(volume)) co_await site.volumes.update(volume.id, change);
}

}  // namespace

bool areLinksCurrent(const Site& site) {
  const std::vector<const Volume*> directories = site.volumes.directoriesOn(site.peers.self());
  const auto isExamined = [&site](const std::string& each) {
    return site.realSources.contains(each);
  };
  const auto isRecorded = [&site](const Volume* each) {
    return each->directory.links == linksOf(each->directory, site.realSources);
  };
  return directories.empty() || (std::ranges::all_of(sourcesHere(site), isExamined) &&
                                 std::ranges::all_of(directories, isRecorded));
}

base::Task<> followLinks(Site& site) {
  const base::KeyedLock::Guard lock = co_await site.locks.acquire("follow", "links");
  std::set<std::string> sources = sourcesHere(site);
  std::erase_if(site.realSources, [&](const auto& each) { return sources.erase(each.first) == 0; });
  if (!sources.empty()) {
    std::map<std::string, std::string> found = co_await realPathsOf(site, std::move(sources));
    site.realSources.merge(found);
  }
  std::vector<Volume> directories;
  for (const Volume* each : site.volumes.directoriesOn(site.peers.self()))
    directories.push_back(*each);
  for (const Volume& each : directories) co_await recordLinks(site, each);
}

}  // namespace storage
