#pragma once

// A stack as the cluster stores it. The object stack/ID has its history and is small. The files and
// specs of a revision are an object stack-revision/ID, which a rollback uses again. Pure.

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/fields.h"
#include "cluster/catalog/object_kind.h"
#include "docker/compose_project.h"
#include "workloads/apps/model/git_remote.h"
#include "workloads/apps/model/specs.h"
#include "workloads/apps/model/template_origin.h"
#include "workloads/services/store/stack_data.h"

namespace apps {

// What the user provided. For an application, the files are those of its template.
struct Source {
  docker::Files files;
  std::vector<std::string> composeFiles, profiles;
  docker::Variables variables;    // kept for later deploys
  docker::Variables environment;  // from the client's shell, for these files only
  docker::EnvFiles envFiles = {};
  bool buildsAll = false;  // also the services that name an image
  // How often the files had a line before it was edited in the web UI, by the line's hash.
  std::map<std::string, uint64_t> uneditedLines = {};
  bool operator==(const Source&) const = default;
};

// What a revision stores of its relative bind mounts. Their files are in the nodes' content stores.
struct StoredMounts {
  std::string directory, salt;  // see MountedPaths
  // The hash of each path's listing, by its name. It is empty for a path that does not exist.
  std::map<std::string, std::string> listings;
  std::map<std::string, std::string> volumes;  // VOLUME, or VOLUME/FILE, of each path that has one
  std::map<std::string, std::string> texts;    // of small listings and trees, by their names
};

struct BuiltImage {
  std::string name;  // see docker/built_image.h
  std::string platform;
  std::string definition = {};  // a hash of the service's `build`
  void fields(base::Fields& f) { f("Image", name)("Platform", platform)("Definition", definition); }
};
using BuiltImageMap = std::map<std::string, BuiltImage>;  // by the service's key

struct Content {
  Source source;
  StackSpecs specs;
  StoredMounts mounts = {};
  BuiltImageMap images = {};
  std::vector<std::string> baseImages = {};  // of the builds from Git
};

using ReplicaCounts = std::map<std::string, uint64_t>;  // by service

inline constexpr const char* imageWatchAuthor = "image watch";

struct Revision {
  enum class State { applying, converging, deployed, failed, superseded };

  uint64_t number = 0;
  std::string content;  // its ID
  std::string created, author, message;
  std::string commit;  // URL#REF:DIR@ID if it is from Git
  std::optional<TemplateOrigin> origin;
  uint64_t rollbackTo = 0;
  bool rollsBackOnFailure = false;
  bool isRestricted = false;          // it is applied with the rights of a member
  ReplicaCounts replicas;             // to set; all other services keep their count
  std::vector<std::string> changed;   // services that it creates, updates or finds unfinished
  std::vector<std::string> useLocal;  // VOLUME/PATH of the files that overwrite the application's
  std::vector<std::string> keepLive;  // VOLUME/PATH of what the local files must not change
  std::vector<std::string> removes;   // VOLUME/PATH of directories that may lose most files
  std::set<uint16_t> servedPorts;     // published ports that accepted connections before it
  std::set<uint16_t> successorPorts;  // new ones that may replace one of those
  State state = State::applying;
  int64_t appliedAt = 0;  // nanoseconds since 1970
  std::string error;
  std::map<std::string, std::string> warnings;  // by service, from when it was deployed

  bool takesSnapshots = false;  // of the stack's data, unless it is a rollback
  // The data before it was applied. The ID is empty if there was none.
  std::optional<services::StackSnapshot> snapshot;
  std::optional<services::StackSnapshot> restores;  // for a rollback with data
  bool isRestoreBegun = false;                      // the stack may have been stopped for it
  bool isDataRestored = false;

  bool needsSnapshot() const { return takesSnapshots && rollbackTo == 0 && !snapshot; }
  bool needsRestore() const { return restores && !isDataRestored; }
  // Whether nothing of it was applied, because its snapshot or its restore has not succeeded.
  bool isHeldBack() const { return needsSnapshot() || needsRestore(); }
  bool isUnderWay() const { return state <= State::converging; }
};

struct GitLink {
  GitRemote remote;
  std::vector<std::string> files;  // below the remote's directory; empty for the default names
  std::chrono::seconds poll{60};   // 0: only a request or a webhook syncs it
  std::string author;
  std::string commit;  // the last that was tried
  std::string error;   // of the last sync
  // A non-admin has linked the stack or set its variables, so commits get the rights of a member.
  bool isRestricted = false;

  // An error of the commit itself starts with this, in the stored format too.
  static std::string errorPrefix(const std::string& commit) {
    return "commit " + commit.substr(0, 12) + ": ";
  }
  bool hasErrorOfCommit() const { return error.starts_with(errorPrefix(commit)); }
  // Below the remote's directory, as for --env-file and --include.
  std::vector<std::string> envFiles = {}, included = {};
};

// Returns whether the links differ in more than the results of their syncs.
bool differInSettings(const std::optional<GitLink>& one, const std::optional<GitLink>& other);

inline constexpr size_t maxRevisions = 10;

struct Stack {
  std::string id, name;
  std::vector<Revision> revisions;  // the oldest first; never empty once it is stored
  std::optional<GitLink> git;
  docker::Variables registryAuth;  // X-Registry-Auth by registry; never shown

  const Revision& current() const { return revisions.back(); }
  uint64_t version() const { return revisions.empty() ? 0 : current().number; }
  const Revision* find(uint64_t number) const;
  // Returns the last revision before the current one that was deployed, or nullptr.
  const Revision* lastGood() const;
  // Returns whether there are revisions after `number`, and the image watch has made all of them.
  bool hasOnlyWatchRevisionsAfter(uint64_t number) const;
  // Returns whether the link's last commit can be deployed again without undoing a rollback.
  bool canRepeatCommit() const;
  // Returns the data as that revision left it. Throws base::ApiError if no snapshot has that.
  const services::StackSnapshot& dataAfter(uint64_t number) const;
  // Returns the revision whose data is in the newest snapshot, unless that is this one.
  const Revision* newerDataThan(const services::StackSnapshot& snapshot) const;
  // Numbers and appends a revision. The oldest is dropped, unless it is the last good one. A
  // revision of the image watch also spares those that tell the watch which images to leave out.
  void add(Revision revision);
  // Returns the credentials for an image, or an empty string.
  std::string authFor(std::string_view image) const;
};

// Returns a revision with the content of an earlier one.
Revision rollbackTo(const Revision& earlier);

std::string encode(const Stack& stack);
std::string encode(const Content& content);
std::optional<Stack> decodeStack(std::string_view id, std::string_view json);
std::optional<Content> decodeContent(std::string_view json);

// JSON cannot hold every file. The second result has those that are not text, in base64.
std::pair<docker::Files, docker::Files> textAndBinaryFiles(const Source& source);
// Throws base::ApiError if a value is not base64.
void addBinaryFiles(Source& source, const docker::Files& binaries);

inline constexpr catalog::ObjectKind<Stack> stackKind{
    "stack/", [](std::string_view id, const auto& stored) { return decodeStack(id, stored.value); },
    encode, true};
inline constexpr catalog::ObjectKind<Content> contentKind{
    "stack-revision/",
    [](std::string_view, const auto& stored) { return decodeContent(stored.value); }, encode, true};

}  // namespace apps
