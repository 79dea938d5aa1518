#pragma once

// What a container is called that is to take the place of another one, until it does: by its name
// alone is known whose place that is, so that nothing else has to be remembered. Pure.

#include <optional>
#include <string>
#include <string_view>

namespace catalog {

struct MovingName {
  std::string name;     // to be taken over
  std::string shortId;  // of the container that has it, as docker shows ids
  bool operator==(const MovingName&) const = default;
};

// `<name>.moving.<short id>`. With `maker`, five letters or digits, `<name>.moving.<maker>.<short
// id>`: whoever goes on with the work of one that died makes it by another name.
std::string movingName(std::string_view name, std::string_view id, std::string_view maker = {});
constexpr size_t makerSize = 5;
// Nothing for other names.
std::optional<MovingName> parseMovingName(std::string_view name);
// Returns the name that the container has once its move has ended. Other names stay as they are.
std::string nameAfterMove(std::string_view name);

}  // namespace catalog
