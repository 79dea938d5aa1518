#pragma once

// Stacks, their revisions and the plans of their deploys. Times are in RFC 3339.

#include "clients/api/catalogs.h"

namespace api {

struct FieldChange {
  Text name, action;
  std::optional<Text> before, after;
  void fields(Fields& f) {
    constexpr const char* hidden = "Missing if it may hold a password.";
    f("Name", name)("Action", action).oneOf("add change remove");
    f("Old", before, hidden)("New", after, hidden);
  }
};

struct Change {
  Text kind, name, action;
  bool restarts = false;
  Text unplaced;
  std::vector<FieldChange> changedFields;
  void fields(Fields& f) {
    f("Kind", kind)("Name", name)("Action", action).oneOf("none create update recreate remove");
    f("Restarts", restarts)("Unplaced", unplaced, "Why no node can run its tasks.");
    f("Fields", changedFields);
  }
};

struct StackService {
  Text name, state, message;
  uint64_t running = 0, desired = 0;
  bool isPending = false;
  void fields(Fields& f) {
    f("Name", name)("State", state).oneOf("ready waiting failed stopped")("Message", message);
    f("Running", running)("Desired", desired);
    f("Pending", isPending, "The leader has not applied the revision to it yet.");
  }
};

struct GitLink : GitRemote {
  Texts files;
  std::optional<Texts> envFiles, included;
  Text poll;
  void fields(Fields& f) {
    GitRemote::fields(f);
    f("Files", files)("EnvFiles", envFiles)("Include", included)("Poll", poll);
  }
};

struct InstalledTemplate {
  Text catalog, name, version, upgrade;
  void fields(Fields& f) {
    f("Catalog", catalog)("Name", name)("Version", version);
    f("Upgrade", upgrade, "The latest version, if it differs.");
  }
};

struct Stack {
  Text name, state, updatedAt, error;
  uint64_t revision = 0;
  std::vector<StackService> services;
  std::optional<GitLink> git;
  std::optional<InstalledTemplate> origin;
  std::optional<std::vector<Change>> drift;
  void fields(Fields& f) {
    f("Name", name)("Revision", revision, "0 if only `docker stack deploy` has deployed it.");
    f("State", state).oneOf("unmanaged deploying deployed failed stopped removed");
    f("UpdatedAt", updatedAt)("Error", error)("Services", services)("Git", git)("Template", origin);
    f("Drift", drift, "The manual changes. Not in lists.");
  }
};

struct Revision {
  uint64_t number = 0, rollbackTo = 0;
  Text createdAt, author, message, state, error, source, origin, snapshot;
  void fields(Fields& f) {
    f("Number", number)("CreatedAt", createdAt)("Author", author)("Message", message);
    f("State", state).oneOf("deploying deployed failed superseded")("Error", error);
    f("RollbackTo", rollbackTo)("Source", source).oneOf("files git template")("Origin", origin);
    f("Snapshot", snapshot, "The ID of the snapshot of the stack's data before it was applied.");
  }
};

struct RevisionDiff {
  std::vector<Change> changes;
  void fields(Fields& f) { f("Changes", changes); }
};

struct StackFiles {
  uint64_t revision = 0;
  TextMap files, binaryFiles, variables, environment;
  Texts composeFiles, profiles, secrets;
  std::optional<Texts> envFiles;
  std::optional<Text> outerEnvFile;
  void fields(Fields& f) {
    f("Revision", revision)("Files", files)("BinaryFiles", binaryFiles, "In base64.");
    f("ComposeFiles", composeFiles)("Profiles", profiles)("Variables", variables);
    f("Environment", environment, "The variables that came from the shell.");
    f("EnvFiles", envFiles, "An empty list means that not even `.env` is read.");
    f("OuterEnvFile", outerEnvFile)("Secrets", secrets, "The names of the variables to mask.");
  }
};

struct ExportedStack {
  Text file;
  void fields(Fields& f) { f("File", file); }
};

struct MissingObjects {
  Texts missing;
  void fields(Fields& f) { f("Missing", missing, "The hashes that the client has yet to send."); }
};

struct GitSource : GitLocation {
  Texts files, envFiles, included;
  Text poll;
  void fields(Fields& f) {
    GitLocation::fields(f);
    f("Files", files)("EnvFiles", envFiles)("Include", included)("Poll", poll,
                                                                 "`off`, or a duration.");
  }
};

struct TemplateSource {
  Text catalog, name, version;
  void fields(Fields& f) { f("Catalog", catalog)("Name", name)("Version", version); }
};

struct MountedPaths {
  Text directory;
  TextMap listings, errors;
  void fields(Fields& f) {
    f("Directory", directory, "The project's path on the client.");
    f("Listings", listings, "The hash of each mounted path, or an empty string if it is missing.");
    f("Errors", errors, "Why a path cannot be sent.");
  }
};

struct Deploy {
  std::optional<TextMap> files, binaryFiles, unedited;
  Texts composeFiles, keepLive, useLocal;
  std::optional<Texts> envFiles, profiles;
  Text outerEnvFile, message, onFailure;
  std::optional<MountedPaths> mounts;
  std::optional<GitSource> git;
  std::optional<TemplateSource> origin;
  std::map<Text, RawJson> variables, environment;
  TextMap registryAuth, builtImages;
  std::optional<bool> buildsAll, takesSnapshots;
  void fields(Fields& f) {
    f("Files", files, "Give at most one of `Files`, `Git` and `Template`.");
    f("BinaryFiles", binaryFiles, "More files, in base64.")("ComposeFiles", composeFiles);
    f("Unedited", unedited,
      "From an editor, the earlier text of each file that it has changed. A later deploy without "
      "this member needs `force` to undo those changes.");
    f("EnvFiles", envFiles)("OuterEnvFile", outerEnvFile)("Mounts", mounts);
    f("KeepLive", keepLive)("UseLocal", useLocal)("Git", git)("Template", origin);
    f("Variables", variables, "Strings, numbers or booleans; null removes one.");
    f("Environment", environment, "The variables from the shell.")("Profiles", profiles);
    f("Message", message)("OnFailure", onFailure).oneOf("pause rollback");
    f("RegistryAuth", registryAuth, "The value of `X-Registry-Auth`, by registry.");
    f("Build", buildsAll,
      "Whether services with both `build` and `image` are built. Later deploys keep it.");
    f("Snapshot", takesSnapshots,
      "Whether the stack's data gets a snapshot before each revision. Later deploys keep it.");
    f("BuiltImages", builtImages,
      "By service, the tag under which the client has built it: the plan's `Repository`, with a "
      "tag that starts with `build-`.");
  }
};

struct Conflict {
  Text path, message;
  void fields(Fields& f) { f("Path", path)("Message", message); }
};

struct PlannedBuild {
  Text service, repository;
  bool hasImage = false;
  void fields(Fields& f) {
    f("Service", service, "Its key in the Compose file.")("Repository", repository);
    f("HasImage", hasImage, "The Compose file also names an image for it.");
  }
};

struct Plan {
  Text stack;
  uint64_t version = 0, revision = 0;
  std::vector<Change> changes, drift;
  std::optional<Texts> refusals, needsForce;
  std::optional<std::vector<Conflict>> conflicts;
  Texts warnings, images;
  std::optional<std::vector<PlannedBuild>> builds;
  std::optional<Texts> baseImages;
  std::optional<Text> restoredData;
  void fields(Fields& f) {
    f("Stack", stack)("Version", version, "The revision that it was planned against.");
    f("Revision", revision)("Changes", changes)("Drift", drift);
    f("Refusals", refusals, "Why the deploy would be refused.");
    f("NeedsForce", needsForce, "How the deploy would detach or hide data.");
    f("Conflicts", conflicts, "Mounted files that the source and the application have changed.");
    f("Warnings", warnings)("Images", images);
    f("Builds", builds,
      "The services that a deploy builds. A dry run assumes that their images do not change.");
    f("BaseImages", baseImages, "The images that builds from Git start from.");
    f("RestoredData", restoredData,
      "The volumes that a rollback with data replaces, and as of when.");
  }
};

}  // namespace api
