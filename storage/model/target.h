#pragma once

// A place for backups: the object backup-target/<id>, in JSON. Pure.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "clients/api/storage.h"
#include "cluster/catalog/object_kind.h"

namespace storage {

struct Target {
  std::string id, name;
  std::string url;                                 // without a trailing slash
  std::string key;                                 // the password of its repositories
  std::map<std::string, std::string> environment;  // credentials for restic
  std::string sshKey, hostKey, caCertificate;
  bool isReadOnly = false;  // it belongs to the cluster that this one was restored from
  std::map<std::string, std::string> options = {};  // see targetFlags()

  bool isDirectory() const { return url.starts_with('/'); }
  bool isSftp() const { return url.starts_with("sftp:"); }
};

// Returns restic's flags for the target's options.
std::vector<std::string> targetFlags(const Target& target);

// Reads URL, Credentials, HostKey, CACert and Options of a request. Throws base::ApiError, whose
// message holds no credentials.
Target requestedTarget(const api::BackupLocation& request);

// Finds the key in text that a user has saved or pasted. Throws base::ApiError.
std::string recoveryKeyIn(std::string_view text);

std::string encodeTarget(const Target& target);
std::optional<Target> decodeTarget(std::string_view id, std::string_view json);

inline constexpr catalog::ObjectKind<Target> targetKind{
    "backup-target/",
    [](std::string_view id, const auto& stored) { return decodeTarget(id, stored.value); },
    encodeTarget, true};
// There is one of these, which outlives the targets.
inline constexpr auto recoveryKeyKind = catalog::textKind("recovery-key/", true);

}  // namespace storage
