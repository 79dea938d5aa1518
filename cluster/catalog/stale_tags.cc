#include "cluster/catalog/stale_tags.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

#include "docker/image_reference.h"

namespace catalog {
namespace {

// As engines list an image that has neither tag nor digest.
constexpr std::string_view noTags = "[\"<none>:<none>\"]";
constexpr std::string_view noDigests = "[\"<none>@<none>\"]";

}  // namespace

std::string withoutStaleTags(const NodeAnswer& answer, const IsStaleTag& isStale, bool byName,
                             bool usesPlaceholders) {
  std::vector<std::string_view> shown;
  std::deque<std::string> changed;  // which `shown` points into
  bool any = false;
  for (std::string_view json : listOf(answer)) {
    docker::JsonObject image = objectOf(answer, json, "an image in its list");
    std::string_view id = docker::insideQuotes(image.find("Id")).value_or("");
    std::vector<std::string_view> all = elementsOf(answer, image.find("RepoTags"), "RepoTags");
    std::vector<std::string_view> kept;
    for (std::string_view each : all) {
      std::optional<std::string_view> tag = docker::insideQuotes(each);
      if (!tag || !isStale(answer.nodeId, *tag, id)) kept.push_back(each);
    }
    if (kept.size() == all.size()) {
      shown.push_back(json);
      continue;
    }
    any = true;
    if (kept.empty() && byName) continue;
    // The containerd store derives these digests from the tags.
    std::vector<std::string_view> digests =
        elementsOf(answer, image.find("RepoDigests"), "RepoDigests");
    auto repositoryOf = [](std::string_view name) {
      return docker::imageRepository(docker::insideQuotes(name).value_or(""));
    };
    size_t dropped = std::erase_if(digests, [&](std::string_view digest) {
      return digest.find(id) != std::string_view::npos &&
             std::none_of(kept.begin(), kept.end(), [&](std::string_view tag) {
               return repositoryOf(tag) == repositoryOf(digest);
             });
    });
    if (dropped > 0) image.set("RepoDigests", docker::jsonList(digests));
    image.set("RepoTags", docker::jsonList(kept));
    if (usesPlaceholders && kept.empty()) {
      image.set("RepoTags", std::string(digests.empty() ? noTags : "null"));
      if (digests.empty()) image.set("RepoDigests", std::string(noDigests));
    }
    changed.push_back(image.text());
    shown.push_back(changed.back());
  }
  return any ? docker::jsonList(shown) : answer.body;
}

}  // namespace catalog
