#include "workloads/apps/model/git_redirect.h"

#include <re2/re2.h>

#include "base/text.h"
#include "workloads/apps/model/git_host.h"

namespace apps {

base::Result<std::string> redirectedGitUrl(const std::string& url, const std::string& location) {
  constexpr size_t maxLocation = 2048;
  std::string server, path;
  if (location.size() > maxLocation ||
      !RE2::FullMatch(location,
                      R"(((?i:https?)://[\w.:\[\]-]+)?(/[^/?#][^?#]*)/info/refs(?:\?.*)?)", &server,
                      &path))
    return base::Status(502,
                        "the server redirects to a page that is not a repository; check the URL "
                        "and the secret");
  const std::string own = url.substr(0, url.find('/', std::string_view("https://").size()));
  server = base::lowered(server.empty() ? own : server);
  if (!server.starts_with("https://") ||
      gitHostOf(server + "/") != gitHostOf(base::lowered(own) + "/"))
    return base::Status(502, "the server redirects to another server, " + server + path +
                                 "; if you trust that one, use its URL");
  return own + path;
}

}  // namespace apps
