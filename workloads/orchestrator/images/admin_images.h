#pragma once

// Remembers which image an admin last built or tagged under each name, in an environment whose
// members can move tags. A record is never changed, because only creating an object needs no
// quorum. The newest record of a name counts, and the leader erases the others.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"

namespace orchestrator {

struct AdminImage {
  std::string name;              // as engines list it
  std::vector<std::string> ids;  // those that the image can have
  bool allowsRegistry = false;   // it was pulled or pushed for an admin since
  int64_t sequence = 0;          // milliseconds since 1970, and above that of the earlier record
  std::string memberId = {};     // of the image that a member has tagged with the name since

  bool operator==(const AdminImage&) const = default;
};

class AdminImages {
 public:
  // `context` must outlive it.
  explicit AdminImages(catalog::Context& context);

  // Returns whether the images that this client builds, tags, pulls or pushes are recorded.
  bool records(const catalog::Principal& client) const;
  std::optional<AdminImage> find(std::string_view name) const;
  // The same, but if the record is new, it waits a moment for the builder's record of the tag.
  base::Task<std::optional<AdminImage>> findSettled(std::string name) const;

  // These ignore a name that is not a tag. They log a failure, after which protected containers
  // are refused with the remedy.
  base::Task<> confirm(std::string name, std::vector<std::string> ids);
  base::Task<> allowRegistry(std::string name, bool replacesBuild);
  // Confirms an earlier image of the registry, which the next pull may replace.
  base::Task<> keepPulled(std::string name, std::string id);
  // These two let a pull replace a member's tag, which is known to be nobody's build.
  base::Task<> notePull(std::string name);
  base::Task<> noteMemberTag(std::string name, std::string id);

 private:
  base::Task<> store(AdminImage image);
  base::Task<> collect();

  catalog::Context& c_;
  catalog::Controller collector_;
};

}  // namespace orchestrator
