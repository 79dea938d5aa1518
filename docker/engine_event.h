#pragma once

// What an engine's events say about the objects beside containers, and about itself. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "docker/object_kind.h"

namespace docker {

// An event without its attributes, which hold all labels of a container.
struct EventHead {
  std::string type, action;
  std::string actor;  // its id
};
// What is missing, or is no text, is empty.
EventHead readEventHead(std::string_view event);

// The kind of which something may have changed; nothing for most events.
std::optional<ObjectKind> objectChange(const EventHead& event);

// Whether other nodes wait for it: a container is new, has another name, or begins or ceases to
// serve.
bool isUrgent(const EventHead& event);

// The id of the container, or the name of the volume, that is gone.
std::optional<std::string> removedContainer(const EventHead& event);
std::optional<std::string> removedVolume(const EventHead& event);

// Returns the tag that a build, a pull or `docker tag` has set, as the engine lists it.
std::optional<std::string> givenTag(const EventHead& event, std::string_view json);

// Whether its configuration, and with it its labels, may have changed.
bool isReload(const EventHead& event);

}  // namespace docker
