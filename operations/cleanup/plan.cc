#include "operations/cleanup/plan.h"

#include <fnmatch.h>

#include <algorithm>

#include "base/duration.h"
#include "docker/built_image.h"
#include "docker/image_reference.h"

namespace cleanup {
namespace {

constexpr std::chrono::milliseconds longestGrace = std::chrono::hours(1);

bool isKeptBySetting(const Copy& copy, const CleanupSettings& settings) {
  const auto matches = [&settings](const std::string& name) { return isKeptName(name, settings); };
  return std::ranges::any_of(copy.tags, matches) || std::ranges::any_of(copy.digests, matches);
}

// The containerd store lists every image's ID as a digest.
bool isFromRegistry(const Copy& copy, const LedgerEntry& entry) {
  return entry.origin == Origin::pulled || std::ranges::any_of(copy.digests, [&](const auto& each) {
           return !each.ends_with(copy.id);
         });
}

bool isBuilt(const Copy& copy) {
  return !copy.tags.empty() && std::ranges::all_of(copy.tags, docker::isBuiltImage);
}

// A user who tags an image makes it their own.
bool isManaged(const Copy& copy, const LedgerEntry& entry) {
  return isBuilt(copy) || (entry.origin != Origin::user &&
                           std::ranges::all_of(copy.tags, [&](const std::string& each) {
                             return docker::isBuiltImage(each) ||
                                    std::ranges::contains(entry.names, each);
                           }));
}

// Returns how many copies have to stay in the cluster.
size_t copiesToKeep(const Copy& copy, const Usage& usage) {
  if (!usage.neededBy.empty()) return copiesOfNeededImage;
  const auto isInRegistry = [&](const std::string& tag) {
    return isFromRegistry(copy, usage.entry) &&
           std::ranges::any_of(copy.digests, [&tag](const std::string& each) {
             return docker::imageRepository(each) == docker::imageRepository(tag);
           });
  };
  return isBuilt(copy) || std::ranges::all_of(copy.tags, isInRegistry) ? 0 : 1;
}

}  // namespace

bool isKeptName(const std::string& name, const CleanupSettings& settings) {
  return std::ranges::any_of(settings.cleanupKeep, [&name](const std::string& each) {
    return ::fnmatch(each.c_str(), name.c_str(), 0) == 0 ||
           ::fnmatch(each.c_str(), docker::imageRepository(name).c_str(), 0) == 0;
  });
}

std::chrono::milliseconds graceOf(const CleanupSettings& settings) {
  const std::chrono::milliseconds limit = settings.cleanupUnusedFor;
  return limit.count() > 0 ? std::min(limit, longestGrace) : longestGrace;
}

Verdict judge(const Copy& copy, const Usage& usage, const Inventory& inventory,
              const CleanupSettings& settings, int64_t now) {
  using enum Verdict::Action;
  if (usage.hasContainer) return {keep, "a container uses it"};
  if (isKeptBySetting(copy, settings)) return {keep, "the setting cleanup_keep names it"};
  if (settings.cleanupMode != Mode::all && !isManaged(copy, usage.entry))
    return {keep, "a user has pulled, built or tagged it"};

  Verdict verdict{removeForRoom, "nothing needs it", earlierCopies(inventory, copy)};
  const size_t wanted = copiesToKeep(copy, usage);
  const std::chrono::seconds unused(now - usage.entry.lastUsed);
  const std::chrono::milliseconds grace = graceOf(settings);
  if (verdict.reliesOn.size() < wanted && usage.neededBy.empty())
    return {keep, "it is in no registry, and this node keeps its last copy"};
  if (verdict.reliesOn.size() < wanted)
    return {keep, usage.neededBy, {}, copy.isOnFullDisk && isBuilt(copy) && unused >= grace};
  verdict.reliesOn.resize(wanted);
  if (wanted > 0) verdict.reason = "other nodes keep it";

  // No later deploy asks for this name, unless it builds the image again.
  if (isBuilt(copy) && usage.entry.wasNeeded && usage.neededBy.empty())
    return {remove, "no revision has it any more"};
  const std::chrono::milliseconds limit = settings.cleanupUnusedFor;
  if (unused < grace) return {keep, "it has been used in the last " + base::shortDuration(grace)};
  if ((limit.count() > 0 && unused >= limit) || (isBuilt(copy) && usage.neededBy.empty()))
    verdict.action = remove;
  return verdict;
}

}  // namespace cleanup
