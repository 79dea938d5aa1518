#include "docker/asked_image.h"

#include <algorithm>
#include <optional>

#include "docker/image_reference.h"

namespace docker {

void useImageId(docker::CreateRequest& request, const std::string& id) {
  const auto labels = request.labels();
  const auto isAsked = [repository = imageRepository(request.image())](const auto& each) {
    return each.first == askedImageLabel &&
           imageRepository(listedImageName(each.second)) == repository;
  };
  // A failover has put a digest in the place of a tag of the same repository.
  if (request.image().find('@') == std::string::npos || std::ranges::none_of(labels, isAsked))
    request.setLabel(std::string(askedImageLabel), request.image());
  request.setImage(id);
}

void showAskedImage(JsonObject& container) {
  const std::string_view image = container.find("Image");
  if (!image.starts_with("\"sha256:") && image.find("@sha256:") == image.npos) return;
  std::string_view given = container.find("Labels");
  if (given.find(askedImageLabel) == std::string_view::npos) return;
  std::optional<JsonObject> labels = JsonObject::parse(given);
  std::string_view asked = labels ? labels->find(askedImageLabel) : std::string_view();
  if (insideQuotes(asked).value_or("").empty()) return;
  std::string shown = "{";
  for (const JsonMember& each : labels->members()) {
    if (each.name == askedImageLabel) continue;
    shown.append(shown.size() > 1 ? ",\"" : "\"")
        .append(each.name)
        .append("\":")
        .append(each.value);
  }
  container.set("Image", std::string(asked));
  container.set("Labels", shown + "}");
}

std::string withAskedImage(std::string_view container) {
  bool mayHave = container.find(askedImageLabel) != std::string_view::npos;
  std::optional<JsonObject> object = mayHave ? JsonObject::parse(container) : std::nullopt;
  if (!object) return std::string(container);
  showAskedImage(*object);
  return object->text();
}

}  // namespace docker
