#include "docker/list_entry.h"

#include <algorithm>
#include <array>

#include "docker/container_table.h"
#include "docker/version.h"

namespace docker {
namespace {

struct EntryEdit {
  MemberSpan span;
  std::string replacement = {};
};

// How a Status text ends for it.
std::string_view healthEnding(std::string_view health) {
  if (health == "starting") return " (health: starting)";
  if (health == "healthy") return " (healthy)";
  return health == "unhealthy" ? " (unhealthy)" : "";
}

// Removes the member together with one comma. The engine writes no white space.
EntryEdit removal(std::string_view json, MemberSpan span) {
  if (span.length == 0) return {};
  if (json[span.at - 1] == ',') return {{span.at - 1, span.length + 1}};
  return {{span.at, span.length + (json[span.at + span.length] == ',' ? 1 : 0)}};
}

}  // namespace

ListForm listForm(std::string_view version, bool withTimes) {
  auto has = [version](std::string_view since) {
    return version.empty() || !isOlderVersion(version, since);
  };
  return {withTimes, has("1.46"), has("1.48"), has("1.52")};
}

void appendEntry(std::string& out, const ListedContainer& entry, std::string_view status,
                 std::string_view foundHealth, const ListForm& form) {
  const VersionedMembers& members = entry.versioned;
  std::array<EntryEdit, 4> edits;
  edits[0].span = {entry.statusAt, entry.statusLength};
  edits[0].replacement.append("\"").append(status).append(healthEnding(foundHealth)).append("\"");
  if (!form.withAnnotations) edits[1] = removal(entry.json, members.annotations);
  if (!form.withManifestDescriptor) edits[2] = removal(entry.json, members.manifestDescriptor);
  if (!form.withHealth) {
    edits[3] = removal(entry.json, members.health);
  } else if (!foundHealth.empty()) {
    edits[3] = {members.health,
                R"("Health":{"Status":")" + std::string(foundHealth) + R"(","FailingStreak":0})"};
  }
  std::sort(edits.begin(), edits.end(),
            [](const EntryEdit& a, const EntryEdit& b) { return a.span.at < b.span.at; });
  size_t copied = 0;
  for (const EntryEdit& edit : edits) {
    if (edit.span.length == 0) continue;
    if (edit.span.at > copied) out.append(entry.json, copied, edit.span.at - copied);
    out.append(edit.replacement);
    copied = edit.span.at + edit.span.length;
  }
  out.append(entry.json, copied);
}

}  // namespace docker
