#include "ingress/routing/route_definitions.h"

#include <cctype>
#include <cstdio>

#include "base/hash.h"

namespace ingress {

std::string idOf(const std::string& name) {
  constexpr size_t maxReadable = 40;
  std::string id = name.substr(0, maxReadable);
  for (char& each : id) {
    if (!std::isalnum(static_cast<unsigned char>(each)) && each != '.' && each != '-') each = '_';
  }
  char hash[12];
  std::snprintf(hash, sizeof hash, "_%08x", static_cast<unsigned>(base::hashOf(name) & UINT32_MAX));
  return id + hash;
}

}  // namespace ingress
