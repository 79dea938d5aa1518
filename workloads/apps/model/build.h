#pragma once

// A build of a stack from Git: the object stack-build/ID, what its builder is asked for, and its
// output. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "clients/api/builds.h"
#include "workloads/apps/model/redaction.h"

namespace apps {

// One run of one node's droverd.
struct NodeSession {
  std::string node;
  uint64_t session = 0;
  bool operator==(const NodeSession&) const = default;
  void fields(base::Fields& f) { f("Node", node)("Session", session); }
};

struct StackBuild : api::Build {
  std::string stack;
  int64_t order = 0;      // above that of the stack's earlier builds
  NodeSession requester;  // waits for the result, and stores the revision
  NodeSession builder;    // empty until a node has accepted the build
  int64_t status = 0;     // the HTTP status of the error
  BuiltImageMap images;

  bool isRunning() const { return state == "running"; }
  void end(const char* finalState, int errorStatus, std::string why);
  void fields(base::Fields& f) {
    api::Build::fields(f);
    f("Stack", stack)("Order", order)("Requester", requester)("Builder", builder);
    f("Status", status)("Images", images);
  }
};

// The status of the error of a deploy whose build was canceled.
inline constexpr int buildCanceledStatus = 410;
// The status of a build whose output says that the disk is full.
inline constexpr int buildOutOfSpaceStatus = 507;

// Returns the status of the deploy whose build has failed. From 500 on, the next poll tries the
// commit again. `earlier` are the stack's other builds.
int deployStatusAfter(const StackBuild& failed, const std::vector<StackBuild>& earlier);

inline constexpr catalog::ObjectKind<StackBuild> buildKind{
    "stack-build/",
    [](std::string_view, const auto& stored) {
      return std::optional(base::decodeJson<StackBuild>(base::parseJson(stored.value)));
    },
    base::encodeJson<StackBuild>, true};

struct BuildJob {
  struct Target {
    std::string service, name, tag;
    void fields(base::Fields& f) { f("Service", service)("Name", name)("Tag", tag); }
  };
  std::string id, stack, commit;
  GitRemote remote;
  std::string bakeFile;
  std::vector<Target> targets;
  std::vector<std::string> paths, baseImages;
  std::vector<std::string> secrets, hidden;  // in base64; the log must not show the second
  std::map<std::string, std::string> registryAuth;
  bool usesHostNetwork = false, isRestricted = false, isPreview = false;

  void fields(base::Fields& f);
};

inline constexpr const char* printedSecretWarning =
    "the output has a line of a build secret, which stays readable in the engine's build history; "
    "if that line is confidential, replace the secret";

// The last MiB of a build's output, without its secrets.
class BuildOutput {
 public:
  // `secrets` are the lines of the build's own secrets, which `redaction` must hide too.
  explicit BuildOutput(Redaction redaction = {}, std::vector<std::string> secrets = {})
      : redaction_(std::move(redaction)), secrets_(std::move(secrets)) {}

  // Keeps the last line back until it is complete, so that no secret is split.
  void append(std::string_view bytes);
  api::BuildLog read(uint64_t offset) const;
  // Returns the line that best says why the build has failed.
  std::string lastError() const;
  bool hasPrintedSecret() const { return hasPrintedSecret_; }

  // The form of the builder's file.
  std::string encode() const;
  static BuildOutput decode(std::string_view file);

 private:
  void addLine(std::string line);

  Redaction redaction_;
  std::vector<std::string> secrets_;
  bool hasPrintedSecret_ = false;
  std::string text_, partial_;
  uint64_t start_ = 0;  // the offset of `text_`
};

}  // namespace apps
