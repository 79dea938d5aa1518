#pragma once

// Silences hold back the notifications of alerts for a while. Times are seconds since 1970. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operations/alerts/alert.h"
#include "operations/alerts/rule.h"

namespace alerts {

inline constexpr std::string_view allRules = "all";

struct Silence {
  std::string id;
  std::string rule;    // or allRules
  std::string object;  // the name of an alert's object or node; empty for all
  int64_t until = 0;

  bool operator==(const Silence&) const = default;
};
using Silences = std::vector<Silence>;

// The ID depends only on the rule and the object. Throws
// base::ApiError.
Silence parseSilence(const api::NewSilence& request, const Rules& rules, int64_t now);
// Replaces a silence of the same rule and object. Throws base::ApiError.
void addSilence(Silences& silences, const Silence& silence);
Silences unexpired(Silences silences, int64_t now);
bool isSilenced(const Subject& subject, const Silences& silences);

std::string encodeSilences(const Silences& silences);
Silences decodeSilences(std::string_view json);

inline constexpr catalog::ObjectKind<Silences> silencesKind{
    "alert/silences",
    [](std::string_view, const auto& stored) {
      return std::optional(decodeSilences(stored.value));
    },
    encodeSilences};

}  // namespace alerts
