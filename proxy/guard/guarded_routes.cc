#include "proxy/guard/guarded_routes.h"

#include <algorithm>

namespace proxy {
namespace guarded {
namespace {

using allowlist::Body;
using Content = GuardedRoute::Content;
using Secrets = GuardedRoute::Secrets;
using Target = GuardedRoute::Target;

constexpr GuardedRoute blanked(std::string_view pattern, std::string_view parameters,
                               Secrets secrets) {
  return {"GET", pattern, parameters, Target::none, Body::none, Content::checked, secrets};
}

constexpr GuardedRoute upload(std::string_view method, std::string_view pattern,
                              std::string_view parameters, Target target = Target::none) {
  return {method, pattern, parameters, target, Body::none, Content::upload};
}

constexpr GuardedRoute handled(std::string_view pattern, std::string_view parameters,
                               Target target = Target::none) {
  return {"POST", pattern, parameters, target, Body::none, Content::handled};
}

constexpr std::string_view ofLogs = "details follow since stderr stdout tail timestamps until";
constexpr std::string_view ofAttach = "detachKeys logs stderr stdin stdout stream";
constexpr std::string_view ofBuild =
    "buildargs buildid cachefrom cpuperiod cpuquota cpusetcpus cpusetmems cpushares dockerfile "
    "extrahosts forcerm labels memory memswap networkmode nocache outputs platform pull q remote "
    "rm session shmsize squash t target version";

constexpr GuardedRoute table[] = {
    {"GET", "/_ping"},
    {"HEAD", "/_ping"},
    {"GET", "/version"},
    {"GET", "/info"},
    {"GET", "/events", "filters since until"},
    blanked("/system/df", "type verbose", Secrets::ofVolumes),
    {"POST", "/auth", "", Target::none, Body::login},
    {"POST", "/session"},
    {"POST", "/grpc"},

    blanked("/containers/json", "all before filters limit since size", Secrets::inLabels),
    {"POST", "/containers/create", "name platform", Target::none, Body::container},
    {"POST", "/containers/prune", "filters"},
    blanked("/containers/{id}/json", "size", Secrets::ofContainer),
    {"GET", "/containers/{id}/top", "ps_args", Target::container},
    {"GET", "/containers/{id}/logs", ofLogs, Target::container},
    {"GET", "/containers/{id}/changes", "", Target::container},
    {"GET", "/containers/{id}/export", "", Target::container},
    {"GET", "/containers/{id}/stats", "one-shot stream"},
    {"POST", "/containers/{id}/resize", "h w", Target::container},
    {"POST", "/containers/{id}/start", "detachKeys", Target::container},
    {"POST", "/containers/{id}/stop", "signal t", Target::container},
    {"POST", "/containers/{id}/restart", "signal t", Target::container},
    {"POST", "/containers/{id}/kill", "signal", Target::container},
    {"POST", "/containers/{id}/update", "", Target::container, Body::containerUpdate},
    {"POST", "/containers/{id}/rename", "name", Target::container},
    {"POST", "/containers/{id}/pause", "", Target::container},
    {"POST", "/containers/{id}/unpause", "", Target::container},
    {"POST", "/containers/{id}/attach", ofAttach, Target::container},
    {"GET", "/containers/{id}/attach/ws", ofAttach, Target::container},
    {"POST", "/containers/{id}/wait", "condition"},
    {"DELETE", "/containers/{id}", "force link v", Target::container},
    {"HEAD", "/containers/{id}/archive", "path", Target::container},
    {"GET", "/containers/{id}/archive", "path", Target::container},
    upload("PUT", "/containers/{id}/archive", "copyUIDGID noOverwriteDirNonDir path",
           Target::container),
    handled("/containers/{id}/clone", "name", Target::container),

    {"POST", "/containers/{id}/exec", "", Target::container, Body::exec},
    {"POST", "/exec/{id}/start", "tty", Target::exec, Body::execStart},
    {"POST", "/exec/{id}/resize", "h w", Target::exec},
    {"GET", "/exec/{id}/json"},

    blanked("/images/json", "all digests filter filters identity manifests shared-size",
            Secrets::inLabels),
    {"GET", "/images/search", "filters limit term"},
    {"GET", "/images/get", "names platform"},
    {"GET", "/images/{name...}/get", "platform"},
    {"GET", "/images/{name...}/history", "platform"},
    blanked("/images/{name...}/json", "manifests platform", Secrets::ofImage),
    {"GET", "/images/{name...}/attestations", "platform statement type"},
    upload("POST", "/images/create", "changes fromImage fromSrc message platform repo tag"),
    upload("POST", "/images/load", "platform quiet"),
    {"POST", "/images/prune", "filters"},
    // Without X-Registry-Auth, older engines read the credentials from the body, and need one.
    {"POST", "/images/{name...}/push", "platform tag", Target::none, Body::login},
    {"POST", "/images/{name...}/tag", "force repo tag"},
    {"DELETE", "/images/{name...}", "force noprune platforms"},
    {"POST", "/commit", "author changes comment container pause repo tag", Target::none,
     Body::commit},
    upload("POST", "/build", ofBuild),
    {"POST", "/build/prune",
     "all filters keep-storage max-used-space min-free-space reserved-space"},
    {"POST", "/build/cancel", "id"},
    {"GET", "/distribution/{name...}/json"},

    {"GET", "/networks", "filters"},
    {"POST", "/networks/create", "", Target::none, Body::network},
    {"POST", "/networks/prune", "filters"},
    {"GET", "/networks/{id}", "scope verbose"},
    {"DELETE", "/networks/{id}", "", Target::network},
    {"POST", "/networks/{id}/connect", "", Target::network, Body::connect},
    {"POST", "/networks/{id}/disconnect", "", Target::network, Body::disconnect},

    blanked("/volumes", "filters", Secrets::ofVolumes),
    {"POST", "/volumes/create", "", Target::none, Body::volume},
    {"POST", "/volumes/prune", "filters"},
    blanked("/volumes/{name}", "", Secrets::ofVolumes),
    {"DELETE", "/volumes/{name}", "force", Target::volume},

    {"GET", "/swarm"},
    {"GET", "/nodes", "filters"},
    {"GET", "/nodes/{id}"},
    handled("/nodes/{id}/update", "version"),
    // The handlers refuse changes to protected services, secrets and configs.
    blanked("/services", "filters status", Secrets::ofServices),
    handled("/services/create", ""),
    blanked("/services/{id}", "insertDefaults", Secrets::ofServices),
    {"DELETE", "/services/{id}", "", Target::service},
    handled("/services/{id}/update", "registryAuthFrom rollback version", Target::service),
    handled("/services/{id}/clone", "name", Target::service),
    {"GET", "/services/{id}/logs", ofLogs, Target::service},
    blanked("/tasks", "filters", Secrets::ofServices),
    blanked("/tasks/{id}", "", Secrets::ofServices),
    {"GET", "/tasks/{id}/logs", ofLogs, Target::task},
    {"GET", "/secrets", "filters"},
    {"POST", "/secrets/create", "", Target::none, Body::data},
    {"GET", "/secrets/{id}"},
    {"DELETE", "/secrets/{id}"},
    {"POST", "/secrets/{id}/update", "version", Target::none, Body::data},
    blanked("/configs", "filters", Secrets::ofConfigs),
    {"POST", "/configs/create", "", Target::none, Body::data},
    blanked("/configs/{id}", "", Secrets::ofConfigs),
    {"DELETE", "/configs/{id}"},
    {"POST", "/configs/{id}/update", "version", Target::none, Body::data},

    handled("/drover/placement", "*"),
    {"POST", "/drover/rebalance", "*"},
    {"GET", "/drover/why", "*"},
    {"GET", "/drover/access/whoami", "*"},
    {"GET", "/drover/logs", "*"},
    {"DELETE", "/drover/volumes/{name}/snapshots/{snapshot}", "*", Target::volume},
    {"GET", "/drover/volumes/{name}/snapshots/{snapshot}/archive", "*", Target::volume},
    {"GET", "/drover/ui", "*"},
    {"GET", "/drover/ui/", "*"},
    {"GET", "/drover/ui/{path...}", "*"},
    // The request that a WebSocket carries passes the guard by itself.
    {"GET", "/drover/ws/{path...}", "*"},
};

}  // namespace
}  // namespace guarded

std::span<const GuardedRoute> guardedRoutes() {
  return guarded::table;
}

const GuardedRoute* findGuardedRoute(std::string_view method, std::string_view pattern) {
  const auto* found = std::ranges::find_if(guarded::table, [&](const GuardedRoute& each) {
    return each.pattern == pattern && each.method == method;
  });
  return found == std::end(guarded::table) ? nullptr : found;
}

}  // namespace proxy
