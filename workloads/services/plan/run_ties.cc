#include "workloads/services/plan/run_ties.h"

#include <algorithm>
#include <iterator>

#include "docker/compose_project.h"

namespace services {
namespace {

using Kind = DirectoryUser::Kind;

bool writesTo(const DirectoryUser& user, const std::string& directory) {
  return std::ranges::any_of(user.directories, [&directory](const auto& each) {
    return each.second &&
           (docker::isWithin(each.first, directory) || docker::isWithin(directory, each.first));
  });
}

bool writesToAny(const DirectoryUser& user, const std::map<std::string, bool>& directories) {
  return std::ranges::any_of(directories,
                             [&user](const auto& each) { return writesTo(user, each.first); });
}

// Returns the users that cannot move to the job's node.
std::vector<const DirectoryUser*> fixedUsersOf(const std::vector<DirectoryUser>& users) {
  std::vector<const DirectoryUser*> fixed, free;
  for (const DirectoryUser& each : users)
    (each.kind != Kind::scheduled || each.isPinned ? fixed : free).push_back(&each);
  for (size_t i = 0; i < fixed.size(); i++) {
    const auto staysFree = [writer = fixed[i]](const DirectoryUser* user) {
      return !writesToAny(*writer, user->directories);
    };
    const auto followers = std::partition(free.begin(), free.end(), staysFree);
    fixed.insert(fixed.end(), followers, free.end());
    free.erase(followers, free.end());
  }
  return fixed;
}

// A job's node is outdated once the service that writes to the same directory has moved.
bool isOverruled(const std::string& directory, const std::vector<DirectoryUser>& users) {
  return std::ranges::any_of(users, [&directory](const DirectoryUser& each) {
    return each.kind == Kind::service && !each.node.empty() && writesTo(each, directory);
  });
}

}  // namespace

RunTies runTiesOf(const std::map<std::string, bool>& directories,
                  const std::vector<DirectoryUser>& others) {
  const std::vector<const DirectoryUser*> fixed = fixedUsersOf(others);
  RunTies ties;
  for (const DirectoryUser& other : others) {
    if (writesToAny(other, directories))
      std::ranges::copy(other.spreadBy, std::back_inserter(ties.constraints));
    const bool isFixed = std::ranges::contains(fixed, &other);
    for (const auto& [theirs, isWrittenThere] : other.directories) {
      for (const auto& [own, isWrittenHere] : directories) {
        const std::string& shared = docker::isWithin(own, theirs) ? own : theirs;
        if (other.node.empty() || !isWrittenThere || !docker::isWithin(shared, own)) continue;
        if (other.kind != Kind::service && isOverruled(shared, others)) continue;
        const bool isPeer = other.kind == Kind::scheduled && isWrittenHere;
        std::vector<DirectoryWriter>& peers = isFixed ? ties.fixedPeers : ties.freePeers;
        (isPeer ? peers : ties.sources).push_back({other.name, shared, other.node});
      }
    }
  }
  return ties;
}

}  // namespace services
