#pragma once

// A place in a Git repository, and what is needed to read it. Pure.

#include <string>
#include <string_view>

#include "base/json.h"
#include "clients/api/catalogs.h"

namespace apps {

struct GitRemote {
  std::string url;            // HTTPS or SSH, without a password
  std::string ref;            // a branch, a tag or a commit; empty for the default branch
  std::string directory;      // empty for the root
  std::string secret;         // the name of a secret with TOKEN, USER:TOKEN or an SSH private key
  std::string ca;             // PEM certificates to trust instead of the system's
  std::string hostKey;        // lines of known_hosts; if empty, the first contact fills it in
  bool isRestricted = false;  // a non-admin chose it
  bool operator==(const GitRemote&) const = default;

  bool isSsh() const { return !url.starts_with("https://"); }
  // Such a secret is protected for as long as the remote is in use.
  bool hasAdminsSecret() const { return !secret.empty() && !isRestricted; }
  // Returns URL#REF:DIR, without the parts that are empty.
  std::string text() const;
};

// Returns whether `text` has only characters that git-check-ref-format(1) allows, and is no option.
bool isRefName(std::string_view text);
// Reads the members URL, Ref, Dir, Secret, CA and HostKey. URL may end in #REF:DIR. Throws
// base::ApiError with status 400.
GitRemote readGitRemote(const api::GitLocation& given);
api::GitRemote shownRemote(const GitRemote& remote, const std::string& commit,
                           const std::string& error);
// Writes these members into the open object.
void writeGitRemote(base::JsonWriter& json, const GitRemote& remote);

}  // namespace apps
