#pragma once

// What an operation reports. Any exception other than Refusal means that the provider or its
// settings are at fault.

#include <stdexcept>
#include <string>
#include <vector>

namespace verifier {

// The user has not proved an identity.
struct Refusal : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct Group {
  std::string id, name;
};

struct Identity {
  std::string id;  // stays the same when the user is renamed
  std::string name;
  std::vector<Group> groups = {};
};

inline constexpr size_t maxGroups = 5000;

// droverd writes the provider's setting `ca` to this file in the working directory.
inline constexpr const char* ownCaFile = "ca.pem";

}  // namespace verifier
