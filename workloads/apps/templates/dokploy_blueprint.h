#pragma once

// Reads the template.toml of a Dokploy template. Its texts still contain ${...}. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace templates::dokploy {

struct Assignment {
  std::string name, value;
};

struct Domain {
  std::string service, port, host, path;
};

struct Mount {
  std::string path, content;
};

struct Blueprint {
  std::vector<Assignment> variables, environment;  // in the order of the file
  std::vector<Domain> domains;
  std::vector<Mount> mounts;
};

// Throws base::ApiError with status 400.
Blueprint readBlueprint(std::string_view text);

}  // namespace templates::dokploy
