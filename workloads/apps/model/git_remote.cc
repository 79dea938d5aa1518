#include "workloads/apps/model/git_remote.h"

#include <re2/re2.h>

#include "base/api_error.h"
#include "docker/compose_project.h"

namespace apps {

std::string GitRemote::text() const {
  const std::string place = ref + (directory.empty() ? "" : ":" + directory);
  return url + (place.empty() ? "" : "#" + place);
}

bool isRefName(std::string_view text) {
  static const RE2 name(R"([^\x00-\x20\x7f~^:?*\[\\-][^\x00-\x20\x7f~^:?*\[\\]*)");
  return RE2::FullMatch({text.data(), text.size()}, name);
}

GitRemote readGitRemote(const api::GitLocation& given) {
  constexpr size_t maxWord = 1024, maxKeys = size_t{64} * 1024;
  auto read = [](const std::string& text, const char* name, size_t limit) {
    if (text.size() > limit) throw base::ApiError(400, std::string(name) + " is too long");
    return text;
  };
  GitRemote remote{read(given.url, "URL", maxWord),       read(given.ref, "Ref", maxWord),
                   read(given.directory, "Dir", maxWord), read(given.secret, "Secret", maxWord),
                   read(given.ca, "CA", maxKeys),         read(given.hostKey, "HostKey", maxKeys)};
  if (std::string url, ref, directory;
      RE2::FullMatch(remote.url, "([^#]*)#([^:]*):?(.*)", &url, &ref, &directory)) {
    remote.url = url;
    if (!ref.empty()) remote.ref = ref;
    if (!directory.empty()) remote.directory = directory;
  }
  // No message repeats the URL, because it may contain a password.
  if (RE2::PartialMatch(remote.url, "^https?://[^/]*@|^[a-z]+://[^/:]*:[^/]*@"))
    throw base::ApiError(400,
                         "the Git URL must not contain credentials; store USER:TOKEN in a secret, "
                         "and name it with --secret");
  if (!RE2::FullMatch(remote.url, R"((https://|ssh://(\w[\w.-]*@)?)[\w\[][\w.:\[\]-]*/[!-~]+|)"
                                  R"(\w[\w.-]*@\w[\w.-]*:[\w/~.][!-~]*)"))
    throw base::ApiError(400,
                         "the Git URL must be https://HOST/PATH, ssh://USER@HOST/PATH or "
                         "USER@HOST:PATH");
  if (!remote.ref.empty() && !isRefName(remote.ref))
    throw base::ApiError(400, "the Git ref must be the name of a branch or tag, or a commit ID");
  const std::optional<std::string> directory = docker::resolvePath("", "./" + remote.directory);
  if (!directory) throw base::ApiError(400, "the directory must be within the repository");
  remote.directory = *directory;
  return remote;
}

api::GitRemote shownRemote(const GitRemote& remote, const std::string& commit,
                           const std::string& error) {
  return {{remote.url, remote.ref, remote.directory, remote.secret, remote.ca, remote.hostKey},
          remote.isRestricted ? std::optional(true) : std::nullopt,
          commit,
          error};
}

void writeGitRemote(base::JsonWriter& json, const GitRemote& remote) {
  json.member("URL", remote.url).member("Ref", remote.ref).member("Dir", remote.directory);
  json.member("Secret", remote.secret).member("CA", remote.ca).member("HostKey", remote.hostKey);
  if (remote.isRestricted) json.member("Restricted", true);
}

}  // namespace apps
