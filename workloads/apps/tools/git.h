#pragma once

// Reads Git repositories with the git program, which runs in a sandbox. Nothing is checked out, so
// no hook, filter, submodule or symbolic link has an effect. The functions throw base::ApiError:
// 400 for a wrong secret or ref, 403 for a remote that is refused (git_access.h), 501 without Git,
// and 502 if the server fails.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "docker/compose_project.h"
#include "workloads/apps/model/git_remote.h"
#include "workloads/services/store/service_access.h"

namespace apps {

class GitSession;

struct GitEntry {
  enum class Kind { file, program, link, submodule };
  Kind kind = Kind::file;
  std::string object;  // its ID
  size_t size = 0;
};

// One commit in a temporary repository, which exists for as long as this object.
class GitCommit {
 public:
  GitCommit(GitCommit&&) noexcept;
  ~GitCommit();

  // The regular files of the whole repository, sorted by path.
  const std::vector<docker::FileEntry>& files() const { return files_; }
  // Everything but directories, by path.
  const std::map<std::string, GitEntry>& entries() const { return entries_; }
  // Returns the path without symbolic links, which need not exist. Returns nothing if a link leads
  // out of the repository or in a circle.
  std::optional<std::string> resolve(std::string path) const;
  // `paths` are of files or links, with 256 MiB in all at most. The content of a link is its
  // target.
  base::Task<docker::Files> read(std::vector<std::string> paths);

 private:
  friend class Git;
  explicit GitCommit(std::unique_ptr<GitSession> session);

  std::unique_ptr<GitSession> session_;
  std::vector<docker::FileEntry> files_;
  std::map<std::string, GitEntry> entries_;
  docker::Files links_;  // their targets
};

class Git {
 public:
  // All must outlive it.
  Git(base::Loop& loop, const services::ServiceDirectory& secrets,
      const services::ServiceAccess& access)
      : loop_(loop), secrets_(secrets), access_(access) {}

  struct Head {
    std::string commit;
    std::string hostKey;  // store it in the remote, so that a later change is noticed
  };
  // Returns the name of the secret that a name, an ID or the beginning of one means. Store that in
  // the remote, because another secret can get a short ID as its name.
  std::string nameOfSecret(const std::string& reference) const;
  // Returns the commit that the remote's ref names now, without fetching it.
  base::Task<Head> resolve(GitRemote remote);
  // Returns the commits of all branches, by their names, and of those `refs` that exist.
  base::Task<std::map<std::string, std::string>> listRefs(GitRemote remote,
                                                          std::vector<std::string> refs);
  base::Task<GitCommit> fetch(GitRemote remote, std::string commit);

 private:
  base::Task<std::unique_ptr<GitSession>> open(GitRemote remote) const;

  base::Loop& loop_;
  const services::ServiceDirectory& secrets_;
  const services::ServiceAccess& access_;
};

}  // namespace apps
