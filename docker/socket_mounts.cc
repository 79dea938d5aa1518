#include "docker/socket_mounts.h"

namespace docker {

std::string socketMountPath(const std::string& stateDir, std::string_view view,
                            const std::string& given) {
  return std::string(stateDir).append(socketMountMarker).append(view).append(given);
}

std::string withGivenSockets(std::string json) {
  std::string shown;
  size_t copied = 0;
  for (size_t at = json.find(socketMountMarker); at != std::string::npos;
       at = json.find(socketMountMarker, at + 1)) {
    const std::string_view rest = std::string_view(json).substr(at + socketMountMarker.size());
    if (at < copied || (!rest.starts_with("cluster/") && !rest.starts_with("node/"))) continue;
    const size_t quote = std::string_view(json).substr(copied, at - copied).rfind('"');
    if (quote == std::string::npos || json[copied + quote + 1] != '/') continue;
    shown.append(json, copied, quote + 1);
    copied = at + socketMountMarker.size() + rest.find('/');
  }
  if (copied == 0) return json;
  return shown.append(json, copied);
}

}  // namespace docker
