#pragma once

// A request to deploy a stack, and its limits. Pure. The functions throw base::ApiError.

#include <optional>
#include <set>
#include <string>

#include "clients/api/stacks.h"
#include "cluster/catalog/api_routes.h"
#include "docker/project_search.h"
#include "workloads/apps/model/stack.h"

namespace apps {

// Which images are looked up in their registries, as for `docker stack deploy --resolve-image`.
// `local` is like `changed`, but looks up the digest that the nodes have under a tag.
enum class ResolveImages { always, changed, local, never };

// The paths that a client has read for relative bind mounts, by docker::mountNameOf().
struct ClientMounts {
  std::string directory;                        // of the project, without the leading slash
  std::map<std::string, std::string> listings;  // hashes; empty for a path that does not exist
  std::map<std::string, std::string> errors;    // why a path cannot be sent
};

struct DeployRequest {
  std::string stack, author;
  std::optional<uint64_t> version;  // the revision that the client has seen
  bool omitsProject = false;  // a dry run that assumes the Compose project of this name is down
  bool isDryRun = false, overwritesDrift = false, liftsProtection = false;
  bool isRestricted = false;  // it has the rights of a member
  ResolveImages resolve = ResolveImages::always;

  Source source;                          // without files unless they were sent
  std::optional<docker::Files> unedited;  // set if the files are an edit in the web UI
  std::optional<ClientMounts> mounts;
  std::vector<std::string> keepLive, useLocal;  // paths in the project, for conflicts
  std::optional<GitLink> git;
  std::optional<TemplateOrigin> origin;
  std::set<std::string> unset;  // variables
  bool hasProfiles = false;
  std::optional<bool> buildsAll;                   // unset: as in the current revision
  std::map<std::string, std::string> builtImages;  // the client's temporary tags, by service
  std::string message;
  std::optional<bool> rollsBackOnFailure;  // unset: as in the current revision
  std::optional<bool> takesSnapshots;      // likewise
  bool restoresData = false;               // of a rollback
  docker::Variables registryAuth;
  bool keepsLink = false;            // the stack's Git link stays as it is, with its rights
  bool isSync = false;               // new files that change no object are no revision
  bool keepsReportedImages = false;  // those of services with io.drover.image.action=notify
  bool keepsBuiltImages = false;     // if the current revision has the same commit

  // Returns a further line for a refusal, or an empty string.
  std::string hintOnRestrictedLink() const {
    return git && git->isRestricted
               ? "\nthe stack's commits have the rights of a member, because a member has "
                 "deployed it; an admin can end that by deploying it with --git again"
               : "";
  }
};

DeployRequest readDeployRequest(const catalog::ApiRequest& request, const api::Deploy& body);
// Returns a parameter that names a revision.
std::optional<uint64_t> revisionParameter(const docker::Query& query, const std::string& name);

// Returns the options for a search in the source's files. The source must outlive them.
docker::ProjectOptions optionsOf(const std::string& stack, const Source& source);
// Checks the paths and sizes of the files. If no Compose files are named, it selects them as
// Compose does.
void checkFiles(Source& source);

}  // namespace apps
