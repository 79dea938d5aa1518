#pragma once

// The values of the settings that the cluster stores for all nodes, and their changes. Pure.

#include "clients/api/settings.h"
#include "cluster/catalog/object_kind.h"
#include "storage/model/settings_restore.h"

namespace proxy {

// Returns whether the cluster can store this setting. A node applies those without a restart.
bool isSharedSetting(std::string_view name);

struct SharedSettings {
  api::TextMap values;
  // Unless `revertsAt` is 0, these apply again from that time, in seconds since 1970.
  api::TextMap previous;
  int64_t revertsAt = 0;

  void fields(base::Fields& f) {
    f("Values", values)("Previous", previous)("RevertsAt", revertsAt);
  }
  bool isPending(int64_t now) const { return revertsAt > now; }
  const api::TextMap& at(int64_t now) const {
    return revertsAt == 0 || isPending(now) ? values : previous;
  }
};

std::optional<SharedSettings> decodeSharedSettings(std::string_view id,
                                                   const cluster::ObjectVersion& stored);
std::string encodeSharedSettings(const SharedSettings& settings);
inline constexpr catalog::ObjectKind<SharedSettings> sharedSettingsKind{
    "cluster-settings", decodeSharedSettings, encodeSharedSettings};

api::Texts changedSettings(const api::TextMap& before, const api::TextMap& after);
// Returns whether an admin who signs in now may be unable to do so afterwards.
bool canLockOut(const api::TextMap& before, const api::TextMap& after);
// Returns whether web_url names the port that web_listen had before this change, and no longer has.
bool keepsFormerWebPort(const api::TextMap& before, const api::TextMap& after);

struct RestoredSettings {
  api::TextMap values;
  std::string whyLeftOut = {};
};
// Returns the saved values that differ from the present ones, in groups that are valid only
// together. Throws base::ApiError if the restore can neither apply nor leave out a value.
std::vector<RestoredSettings> settingsToRestore(const storage::SettingsRestore& restore,
                                                const api::TextMap& present);

}  // namespace proxy
