#pragma once

// The result of checking a request against the allow-list. Pure.

#include <string>
#include <vector>

namespace allowlist {

// An object that a request refers to, as the request names it. A group is a project or a stack.
struct Reference {
  enum class Kind { container, network, volume, secret, config, service, group };

  Kind kind = Kind::container;
  std::string name;
  std::string field;  // "HostConfig.VolumesFrom[0]"
};

struct Verdict {
  // Names the field, the rule and the remedy. Empty if the request is allowed.
  std::string refusal;
  // The paths of all refused fields, for the audit entry of an admin's request.
  std::vector<std::string> refusedFields;
  // The body, re-encoded from the checked values. Only this is passed on.
  std::string body;
  // The caller has to refuse the request if one of these is protected.
  std::vector<Reference> references;

  bool isAllowed() const { return refusal.empty(); }
};

}  // namespace allowlist
