#pragma once

// The previews of a stack: the object stack-previews/ID, and which of them should exist. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "clients/api/builds.h"
#include "cluster/catalog/object_kind.h"

namespace apps {

struct Preview {
  std::string ref, commit;
  // waiting, deployed (its revision is stored), failed, removing or removed. A removed one stays
  // until its branch moves, so that it does not return at once.
  std::string state = "waiting";
  std::string error = {};
  int64_t updatedAt = 0;  // when its commit was first seen, in seconds since 1970
  bool isManual = false;
  std::vector<std::string> warnings = {};  // of its last deploy
  std::string stackId = {};

  bool operator==(const Preview&) const = default;
  bool exists() const { return state != "removed"; }
  void beginRemoval() {
    state = "removing";
    error.clear();
  }
  void fields(base::Fields& f) {
    f("Ref", ref)("Commit", commit)("State", state)("Error", error)("UpdatedAt", updatedAt)(
        "Manual", isManual);
    f("Warnings", warnings)("StackID", stackId);
  }
};

struct PreviewSet {
  std::string stack, author;
  bool isRestricted = false, isEnabled = true;
  std::vector<std::string> branches;
  uint64_t max = 0;
  int64_t ttl = 0;  // seconds
  std::map<std::string, std::string> variables;
  uint64_t refreshes = 0;  // grows when the leader is to list the branches at once
  std::string error;
  std::vector<Preview> previews;

  bool operator==(const PreviewSet&) const = default;
  Preview* find(const std::string& ref);
  uint64_t count() const;  // of those that exist
  std::string stackOf(const std::string& ref) const;
  void fields(base::Fields& f);
};

inline constexpr catalog::ObjectKind<PreviewSet> previewsKind{
    "stack-previews/",
    [](std::string_view, const auto& stored) {
      return std::optional(base::decodeJson<PreviewSet>(base::parseJson(stored.value)));
    },
    base::encodeJson<PreviewSet>, true};

// Returns a DNS label: the end of the ref, and a hash of all of it.
std::string previewName(const std::string& ref);

// Both throw base::ApiError with status 400. The second returns a branch without "refs/heads/".
void setPreviewRules(const api::PreviewRules& rules, PreviewSet& set);
std::string checkedPreviewRef(std::string ref);

// Returns what the change of rules would take from existing previews, or an empty string. The text
// completes "these rules would".
std::string lossByNewRules(const PreviewSet& before, const PreviewSet& after, int64_t now);
// Returns the options of `preview enable` that give these rules, without the values of variables.
std::string previewOptions(const PreviewSet& set);

using RefCommits = std::map<std::string, std::string>;
// Adds, updates and expires previews. Without `refs`, which could not be listed, only the time
// removes any. `ownRef` is the branch of the stack itself.
void planPreviews(PreviewSet& set, const std::optional<RefCommits>& refs, const std::string& ownRef,
                  int64_t now);

}  // namespace apps
