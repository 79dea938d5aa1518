#include "docker/engine_event.h"

#include <algorithm>
#include <initializer_list>

#include "base/json.h"
#include "docker/image_reference.h"

namespace docker {
namespace {

bool isOneOf(std::string_view action, std::initializer_list<std::string_view> actions) {
  return std::find(actions.begin(), actions.end(), action) != actions.end();
}

// The id of what is gone, if that is of this type.
std::optional<std::string> destroyed(const EventHead& event, std::string_view type) {
  if (event.type != type || event.action != "destroy" || event.actor.empty()) return std::nullopt;
  return event.actor;
}

}  // namespace

EventHead readEventHead(std::string_view event) {
  const rapidjson::Document json = base::parseJson(event);
  const rapidjson::Value* actor = base::member(json, "Actor");
  return {std::string(base::text(json, "Type")), std::string(base::text(json, "Action")),
          std::string(actor ? base::text(*actor, "ID") : "")};
}

std::optional<ObjectKind> objectChange(const EventHead& event) {
  std::string_view type = event.type, action = event.action;
  if (type == "network" && !isOneOf(action, {"connect", "disconnect"})) return ObjectKind::network;
  if (type == "volume" && !isOneOf(action, {"mount", "unmount"})) return ObjectKind::volume;
  if (type == "image" && !isOneOf(action, {"save", "push"})) return ObjectKind::image;
  if (type == "container" && action == "commit") return ObjectKind::image;
  return std::nullopt;
}

bool isUrgent(const EventHead& event) {
  return event.type == "container" &&
         isOneOf(event.action, {"create", "rename", "start", "die", "health_status: healthy",
                                "health_status: unhealthy"});
}

std::optional<std::string> removedContainer(const EventHead& event) {
  return destroyed(event, "container");
}

std::optional<std::string> removedVolume(const EventHead& event) {
  return destroyed(event, "volume");
}

std::optional<std::string> givenTag(const EventHead& event, std::string_view json) {
  if (event.type != "image") return std::nullopt;
  if (event.action == "pull") {
    // A name without a tag stands for a pull of all tags.
    const std::optional<ImageReference> pulled = parseImageReference(event.actor);
    if (!pulled || pulled->tag.empty() || !pulled->digest.empty()) return std::nullopt;
    return pulled->listed();
  }
  if (event.action != "tag") return std::nullopt;
  // A build into the classic store leaves out ":latest".
  const rapidjson::Document parsed = base::parseJson(json);
  return listedImageName(
      base::text(base::child(base::child(parsed, "Actor"), "Attributes"), "name"));
}

bool isReload(const EventHead& event) {
  return event.type == "daemon" && event.action == "reload";
}

}  // namespace docker
