#pragma once

// Gets the files of a deploy from its request, a Git repository, a catalog or the current revision,
// and turns them into a Compose project. The functions throw base::ApiError.

#include "workloads/apps/catalogs.h"
#include "workloads/apps/model/request.h"
#include "workloads/apps/stacks.h"

namespace apps {

// A revision that is being prepared.
struct Draft {
  Stack stack;  // as it was, with the Git link and the credentials that it is to have
  Revision revision = {};
  Content content = {};
  Plan plan = {};
  Redaction redaction = {};
  std::unique_ptr<GitCommit> commit = {};  // while its mounted files have yet to be read
  // The stack's link when the draft was begun. A deploy can change it without a revision.
  std::optional<GitLink> earlierLink = {};
};

class Sources {
 public:
  // All must outlive it.
  Sources(const Stacks& stacks, Git& git, Catalogs& catalogs)
      : stacks_(stacks), git_(git), catalogs_(catalogs) {}

  // Fills in the draft's source, and returns its project. The arguments must outlive the task.
  base::Task<docker::ComposeProject> read(const DeployRequest& request, Draft& draft);

 private:
  base::Task<> readGit(GitLink link, Draft& draft);
  base::Task<> readAgain(Draft& draft);
  base::Task<> readTemplate(const DeployRequest& request, Draft& draft);

  const Stacks& stacks_;
  Git& git_;
  Catalogs& catalogs_;
};

// Returns the names of the variables that must not be shown.
std::vector<std::string> secretVariables(const Revision& revision, const Source& source);
// Returns what hides the passwords of a revision.
Redaction redactionFor(const Revision& revision, const Source& source, Redaction redaction = {});

}  // namespace apps
