#pragma once

// Records of the images that an engine has: image/<id>. The value is by which names it is known
// there, as its list says:
//
//   {"RepoTags":["busybox:latest"],"RepoDigests":["busybox@sha256:3fbc..."],"Created":1668473634}
//
// and {} for one without a name. Created is there if there are tags, which of two images of one tag
// is the newer. Content and Platform are those of docker/image_content.h. Parents of images, which
// the engine lists only with all=1, have no records. Pure.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/record_kind.h"
#include "cluster/catalog/record_text.h"
#include "docker/object_kind.h"

namespace catalog {

// Of the engine's GET /images/json. Nothing if that is no such list.
std::optional<Records> imageRecords(std::string_view list);
// What only an image's inspection shows. All are empty if it failed.
struct InspectedImage {
  std::string content, platform;
  std::vector<std::string> layers = {};  // not published
};
using InspectedImages = std::map<std::string, InspectedImage>;  // by ID
// Returns the record with the members Content and Platform.
std::string withInspection(const std::string& record, const InspectedImage& image);

struct ImageFacts {
  std::vector<std::string> names;  // repo:tag and then repo@digest
  size_t tags = 0;                 // how many of them are tags
  uint64_t created = 0;            // seconds since 1970; 0: the record does not say
  std::string content = {};        // empty: the record does not say
  std::string platform = {};       // likewise
};
// Nothing for what is too large for a record of an image. What is no record of one has no names.
std::optional<ImageFacts> imageFacts(std::string_view record);
inline constexpr RecordKind<ImageFacts> imageKind{docker::recordsOf(docker::ObjectKind::image),
                                                  decodeNamed<ImageFacts, imageFacts>};

}  // namespace catalog
