#include "workloads/apps/model/preview.h"

#include <fnmatch.h>
#include <re2/re2.h>

#include <algorithm>

#include "base/api_error.h"
#include "base/digest.h"
#include "base/duration.h"
#include "base/text.h"
#include "base/utf8.h"
#include "docker/env_file.h"
#include "workloads/apps/model/git_remote.h"

namespace apps {
namespace {

constexpr uint64_t defaultMaxPreviews = 3, mostPreviews = 50;
constexpr size_t maxPreviewPatterns = 32, maxPreviewRef = 200, maxPreviewVariables = 32 * 1024;

bool isPreviewBranch(const PreviewSet& set, const std::string& ref) {
  return !ref.starts_with("refs/") && ref.size() <= maxPreviewRef && base::isText(ref) &&
         std::ranges::any_of(set.branches, [&ref](const std::string& each) {
           return ::fnmatch(each.c_str(), ref.c_str(), 0) == 0;
         });
}

}  // namespace

Preview* PreviewSet::find(const std::string& ref) {
  const auto found = std::ranges::find(previews, ref, &Preview::ref);
  return found == previews.end() ? nullptr : &*found;
}

uint64_t PreviewSet::count() const {
  return static_cast<uint64_t>(std::ranges::count_if(previews, &Preview::exists));
}

std::string PreviewSet::stackOf(const std::string& ref) const {
  return stack + "-" + previewName(ref);
}

void PreviewSet::fields(base::Fields& f) {
  f("Stack", stack)("Author", author)("Restricted", isRestricted)("Enabled", isEnabled);
  f("Branches", branches)("Max", max)("TTL", ttl)("Variables", variables)("Refreshes", refreshes);
  f("Error", error)("Previews", previews);
}

// It is short, because the name of a service has at most 63 characters with that of its stack.
std::string previewName(const std::string& ref) {
  constexpr size_t slugSize = 16, hashDigits = 6;
  std::string slug = ref;
  RE2::Replace(&slug, R"(^refs/(?:pull|merge-requests)/(\d+)/.*)", R"(pr-\1)");
  slug = base::lowered(slug.substr(slug.rfind('/') + 1));
  RE2::GlobalReplace(&slug, RE2("[^a-z0-9]+", RE2::Latin1), "-");
  slug = slug.substr(slug.starts_with('-'), slugSize);
  if (!slug.empty() && !slug.ends_with('-')) slug += '-';
  return slug + base::sha256(ref).substr(0, hashDigits);
}

void setPreviewRules(const api::PreviewRules& rules, PreviewSet& set) {
  const auto ttl = base::parseLongDuration(rules.ttl.empty() ? "7d" : rules.ttl);
  if (!ttl || *ttl < std::chrono::seconds(1))
    throw base::ApiError(400, "TTL must be a duration from 1s to 1000d, such as 7d");
  if (rules.max > mostPreviews) throw base::ApiError(400, "a stack can have at most 50 previews");
  if (rules.branches.size() > maxPreviewPatterns ||
      std::ranges::any_of(rules.branches, [](const auto& each) {
        return each.empty() || each.size() > maxPreviewRef;
      }))
    throw base::ApiError(400, "Branches takes at most 32 patterns of 1 to 200 characters");
  if (docker::envFileOf(rules.variables).size() > maxPreviewVariables)
    throw base::ApiError(400, "the variables of previews exceed 32 KiB");
  for (Preview& each : set.previews) {
    if (each.state == "failed" || (each.state == "deployed" && set.variables != rules.variables))
      each.state = "waiting";
  }
  set.isEnabled = true;
  set.branches = rules.branches;
  set.max = rules.max == 0 ? defaultMaxPreviews : rules.max;
  set.ttl = std::chrono::duration_cast<std::chrono::seconds>(*ttl).count();
  set.variables = rules.variables;
  set.refreshes++;
}

std::string lossByNewRules(const PreviewSet& before, const PreviewSet& after, int64_t now) {
  const auto stays = [now](const PreviewSet& set, const Preview& each) {
    return each.exists() && each.state != "removing" && now < each.updatedAt + set.ttl &&
           (each.isManual || isPreviewBranch(set, each.ref));
  };
  std::vector<std::string> removed, dropped;
  bool hasPreviews = false;
  for (const Preview& each : before.previews) {
    hasPreviews = hasPreviews || stays(before, each);
    if (stays(before, each) && !stays(after, each)) removed.push_back(each.ref);
  }
  if (!removed.empty())
    return "remove the previews of " + base::joined(removed) + " with their volumes";
  for (const auto& each : before.variables) {
    if (hasPreviews && !after.variables.contains(each.first)) dropped.push_back(each.first);
  }
  return dropped.empty() ? "" : "deploy the previews again without " + base::joined(dropped);
}

std::string previewOptions(const PreviewSet& set) {
  std::string options;
  for (const std::string& each : set.branches) options += "--branches '" + each + "' ";
  for (const auto& each : set.variables) options += "--set " + each.first + "=... ";
  return options + "--max " + std::to_string(set.max) + " --ttl " +
         base::durationText(std::chrono::seconds(set.ttl));
}

std::string checkedPreviewRef(std::string ref) {
  constexpr std::string_view branches = "refs/heads/";
  if (ref.starts_with(branches)) ref.erase(0, branches.size());
  if (ref.size() > maxPreviewRef || !isRefName(ref))
    throw base::ApiError(400, "Ref must be the name of a branch, or a ref that starts with refs/");
  return ref;
}

void planPreviews(PreviewSet& set, const std::optional<RefCommits>& refs, const std::string& ownRef,
                  int64_t now) {
  const auto isWanted = [&](const Preview& each) {
    return set.isEnabled && (each.isManual || isPreviewBranch(set, each.ref)) &&
           (!refs || refs->contains(each.ref));
  };
  const auto hasMoved = [&refs](const Preview& each) {
    return refs && refs->at(each.ref) != each.commit;
  };
  std::erase_if(set.previews, [&](const Preview& each) {
    return !each.exists() && (!isWanted(each) || !isPreviewBranch(set, each.ref) || hasMoved(each));
  });
  for (Preview& each : set.previews) {
    if (!each.exists() || each.state == "removing") continue;
    if (isWanted(each) && hasMoved(each))
      each = {each.ref, refs->at(each.ref), "waiting", "", now, each.isManual, {}, each.stackId};
    if (!isWanted(each) || now >= each.updatedAt + set.ttl) each.beginRemoval();
  }
  if (!refs || !set.isEnabled) return;
  set.error.clear();
  for (const auto& [ref, commit] : *refs) {
    if (ref == ownRef || !isPreviewBranch(set, ref) || set.find(ref)) continue;
    if (set.count() < set.max) {
      set.previews.push_back({ref, commit, "waiting", "", now});
    } else if (set.error.empty()) {
      set.error = "branch " + ref + " has no preview, because the stack has its maximum of " +
                  std::to_string(set.max);
    }
  }
}

}  // namespace apps
