#pragma once

// The builds and the previews of stacks from Git.

#include "clients/api/common.h"

namespace api {

struct Build {
  Text id, source, commit, node, state, error;
  Texts services;
  int64_t startedAt = 0, endedAt = 0;
  void fields(Fields& f) {
    f("ID", id)("Source", source, "URL#REF:DIR")("Commit", commit)("Services", services);
    f("Node", node, "The name of the builder.");
    f("State", state).oneOf("running succeeded failed canceled interrupted")("Error", error);
    f("StartedAt", startedAt, unixTime)("EndedAt", endedAt, "Seconds since 1970, or 0.");
  }
};

struct BuildLog {
  Text text;
  uint64_t next = 0;
  void fields(Fields& f) {
    f("Text", text, "From the offset on, as far as it is within the last MiB.");
    f("Next", next, "The offset for the next request.");
  }
};

struct PreviewRules {
  Texts branches;
  uint64_t max = 0;
  Text ttl;
  TextMap variables;
  bool isForced = false;
  void fields(Fields& f) {
    f("Branches", branches,
      "Patterns with `*` and `?`. Without any, previews are only added by hand.");
    f("Max", max, "The default is 3.");
    f("TTL", ttl, "How long a preview stays after its last commit. The default is `7d`.");
    f("Variables", variables, "In a value, `{name}` stands for the preview's name.");
    f("Force", isForced, "Accepts rules that remove existing previews, or drop their variables.");
  }
};

struct PreviewRef {
  Text ref;
  void fields(Fields& f) {
    f("Ref", ref, "A branch, or a name that starts with `refs/`.").required();
  }
};

struct Preview {
  Text name, stack, ref, commit, state, error;
  Texts warnings;
  int64_t expiresAt = 0;
  void fields(Fields& f) {
    f("Name", name)("Stack", stack)("Ref", ref)("Commit", commit, "The last one that was tried.");
    f("State", state).oneOf("waiting deploying deployed failed removing removed")("Error", error);
    f("Warnings", warnings)("ExpiresAt", expiresAt, "Seconds since 1970, or 0.");
  }
};

struct Previews {
  bool isEnabled = false;
  Texts branches, variables;
  uint64_t max = 0;
  Text ttl, error;
  std::vector<Preview> previews;
  void fields(Fields& f) {
    f("Enabled", isEnabled)("Branches", branches)("Max", max)("TTL", ttl);
    f("Variables", variables, "Their names.")("Error", error, "Why the branches cannot be listed.");
    f("Previews", previews);
  }
};

}  // namespace api
