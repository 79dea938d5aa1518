#pragma once

// Something that people may want to be told of. A value; pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace hooks {

// Beside "test", which every hook hears.
inline constexpr std::string_view eventNames[] = {
    "container-died", "container-oom", "container-unhealthy", "container-healed",
    "node-down",      "node-up",       "certificate-ends",    "disk-full"};

struct Event {
  std::string name;  // "container-unhealthy"
  std::string text;  // for people, a sentence that can be understood alone
  std::string node;  // where it happened
  std::string container = {}, containerId = {};  // its name and id, if it is about one
  int64_t time = 0;                              // seconds since 1970
  // What the container's label io.drover.on.* says of such events.
  std::string action = {};
};

// {"Event":"node-down","Text":"node db-1 is down","Node":"db-1","Time":1797962400}, and for a
// container "Container" and "ContainerId".
std::string encode(const Event& event);

}  // namespace hooks
