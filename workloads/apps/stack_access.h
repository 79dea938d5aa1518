#pragma once

// Decides what non-admins may do with stacks. The functions throw base::ApiError with status 403.

#include <string>
#include <vector>

#include "workloads/apps/stacks.h"

namespace apps {

class StackAccess {
 public:
  // Both must outlive it, and arguments must outlive the tasks.
  StackAccess(Site site, const Stacks& stacks);

  // Refuses a stack of which a part is protected, or whose current revision has such a part.
  base::Task<> requireUnprotected(std::string stack) const;
  // Refuses a revision that a member could not have written.
  void requireAllowed(const std::string& stack, const Revision& revision) const;
  // Also refuses one that refers to a protected object. `revision` must exist when the task starts.
  base::Task<> requireReadable(std::string stack, const Revision& revision) const;

  // Returns why a member may not apply these changes, one entry for each part.
  base::Task<std::vector<std::string>> refusalsOf(const StackSpecs& wanted,
                                                  const Changes& changes) const;
  // Refuses changes that exceed a limit of the environment. `contentBytes` are those of the
  // revision.
  void requireRoom(const StackSpecs& wanted, const Changes& changes, size_t contentBytes) const;

  // Returns false while the environment has had no members, or if it cannot be decided.
  base::Task<bool> isProtected(std::string stack) const;
  // Returns whether one of these services runs with a template that a member wrote.
  bool hasMembersTemplate(const StackSpecs& specs) const;
  // Returns the warnings for an admin who deploys these specs, about their effect on members.
  base::Task<std::vector<std::string>> warningsOf(const Stack& stack,
                                                  const StackSpecs& wanted) const;

  // Applies the allow-list to all parts.
  allowlist::Verdict judge(const StackSpecs& specs) const;
  // Returns what a service needs an exception for that previews do not get, or an empty string.
  std::string whyNotInPreview(const StackSpecs& specs) const;

 private:
  base::Task<> admit(const StackSpecs& wanted, const Change& change) const;
  services::Service serviceOf(const std::string& spec) const;

  Site site_;
  const Stacks& stacks_;
};

// Refuses a non-admin's change that would end an admin's Git link, and with it the protection of
// its secret. `next` is the link after the change.
void requireAdminsLinkStays(const Stack& stack, const std::optional<GitLink>& next);

std::string joinedRefusals(const std::vector<std::string>& refusals);

}  // namespace apps
