#include "proxy/api/moved_tags.h"

#include <algorithm>
#include <optional>

#include "base/api_error.h"
#include "base/json.h"
#include "docker/image_reference.h"

namespace proxy {

void requireUnmovedTag(const orchestrator::AdminImages& adminImages, catalog::Locator& locator,
                       const std::string& name, const std::string& id) {
  const std::optional<orchestrator::AdminImage> known = adminImages.find(name);
  if (!known || known->ids.empty()) return;
  if (id.empty()) throw base::ApiError(503, "cannot tell which image " + name + " is; try again");
  if (std::ranges::any_of(known->ids, [&](const std::string& each) {
        return each == id || locator.isSameImage(each, id);
      }))
    return;
  const auto built = std::ranges::find_if(known->ids, [&locator](const std::string& each) {
    return !locator.recordedImages(each).empty();
  });
  std::string why = "the tag " + name + " has changed since an admin built or tagged it; run ";
  if (built != known->ids.end())
    why += "\"docker tag " + *built + " " + name + "\" to restore that image, or ";
  throw base::ApiError(
      409, why + "\"docker tag " + name + " " + name + "\" if you trust the current image");
}

void requireUnambiguousImage(catalog::Locator& locator, const std::string& source) {
  constexpr size_t shortestId = 3;  // "db" is meant as a name
  if (source.size() < shortestId || source.find_first_not_of("0123456789abcdef") != source.npos)
    return;
  if (locator.isTag(source + ":latest") && !locator.recordedImages("sha256:" + source).empty())
    throw base::ApiError(409, source + " is both a tag and the beginning of an image's ID; write " +
                                  "sha256:" + source + " or " + source + ":latest");
}

void requireUnmovedTags(const orchestrator::AdminImages& adminImages, catalog::Locator& locator,
                        std::string_view repository, std::string_view images) {
  const std::string wanted = docker::imageRepository(repository);
  const rapidjson::Document list = base::parseJson(images);
  for (const rapidjson::Value& image : base::elements(list)) {
    for (const std::string& tag : base::texts(image, "RepoTags")) {
      if (docker::imageRepository(tag) == wanted)
        requireUnmovedTag(adminImages, locator, tag, std::string(base::text(image, "Id")));
    }
  }
}

}  // namespace proxy
