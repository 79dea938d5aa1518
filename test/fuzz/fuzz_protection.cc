// Protection marks, the filters and lists of a prune, and limited join tokens.

#include <string>

#include "base/duration.h"
#include "base/json.h"
#include "cluster/agent/limited_token.h"
#include "docker/protection.h"
#include "proxy/merge/prune_plan.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const std::string shown = docker::withoutProtectionMarks(text);
  // An engine writes JSON without white space.
  if (base::parseJson(text).IsObject() && text.find_first_of(" \t\r\n") == text.npos)
    fuzz::require(base::parseJson(shown).IsObject());

  base::parseTime(text, 1769860800);
  if (const std::optional<docker::FilteredQuery> query = docker::parseFilteredQuery(text)) {
    for (const char* kind : {"containers", "volumes"}) {
      const auto rules = proxy::pruneRules(*query, kind, "1.44", 0);
      fuzz::require(rules.ok() || !rules.why().empty());
    }
  }
  proxy::prunableContainers(text, {});
  proxy::prunableVolumes(text, {});

  if (const std::optional<cluster::LimitedToken> token = cluster::decodeLimitedToken(text)) {
    fuzz::require(!whyUnusable(token, token->expires).empty());
    fuzz::require(cluster::decodeLimitedToken(encode(*token)).has_value());
  }
  return 0;
}
