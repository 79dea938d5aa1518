#pragma once

// What a provider has said about a user, and what follows from it for the stored user and for the
// role bindings. Pure.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "access/auth/model/directory.h"
#include "base/json.h"

namespace signin {

struct Identity {
  std::string id, name;
  std::vector<auth::Group> groups = {};  // sorted by ID
};

// Reads a response of drover-signin. Throws ApiError if it cannot be stored.
Identity readIdentity(const rapidjson::Value& response);

struct Admission {
  std::optional<auth::User> stored;  // the user with the identity's ID
  // The name to store. It has a suffix while another user of the provider has the plain name.
  std::string name;
  std::map<std::string, std::string>
      pins;  // the provider's ID for each pending binding that matches
  std::map<std::string, auth::Role>
      roles;  // by environment, "" for admin; includes those of `pins`
  bool changesUser = false;
};

Admission planAdmission(const auth::Directory& directory, const auth::Provider& provider,
                        const Identity& identity);

}  // namespace signin
