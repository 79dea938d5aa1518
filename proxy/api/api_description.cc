#include "proxy/api/api_description.h"

#include "clients/api/access.h"
#include "clients/api/diagnosis.h"
#include "clients/api/openapi.h"
#include "clients/api/placement.h"
#include "clients/api/providers.h"

namespace proxy {

void addApiDescription(catalog::ApiRoutes& routes) {
  using base::RawJson;
  using catalog::Content;
  using catalog::Target;
  const auto content = [&routes](const char* pattern, const char* action, Target target,
                                 const char* help, const char* media, int status = 200) {
    routes.describe<Content<>>({.method = "GET",
                                .pattern = pattern,
                                .action = action,
                                .target = target,
                                .help = help,
                                .status = status,
                                .responseMedia = media});
  };
  routes.describe<RawJson, RawJson>({"POST", "/containers/{id}/clone?name", "container.create",
                                     Target::inBody,
                                     "Creates a copy of a container. The body is a JSON merge "
                                     "patch of its create request, and the response is Docker's.",
                                     0, 201});
  routes.describe<RawJson, RawJson>({"POST", "/services/{id}/clone", "service.create",
                                     Target::inBody,
                                     "Creates a copy of a service. The body is a JSON merge patch "
                                     "of its spec, and the response is Docker's.",
                                     0, 201});
  routes.describe<api::Placement, RawJson>(
      {"POST", "/drover/placement?name&platform", "container.place", Target::inBody,
       "Shows how the scheduler judges each node, and creates nothing. The body is that of `POST "
       "/containers/create`."});
  routes.describe<api::RebalanceResult>(
      {"POST", "/drover/rebalance?all:boolean&containers", "cluster.rebalance", Target::none,
       "Moves containers with `io.drover.rebalance=true` until the load is even. `all` adds "
       "containers without the label, `containers` limits the moves to these comma-separated IDs, "
       "and with `dry-run` in the query, the request is the same as `GET`."});
  routes.describe<std::vector<api::ZoneName>>(
      {"POST", "/drover/zones", "zone.create", Target::none, "The result of `dry-run`."});
  routes.describe<void>(
      {"DELETE", "/drover/volumes/{name}/snapshots/{snapshot}?backups:boolean", "volume.forget",
       Target::volume,
       "Removes a snapshot from the nodes, and with `backups` also from the backup target."});
  routes.describe<api::Identity>(
      {"GET", "/drover/access/whoami", "self.read", Target::none,
       "Shows the caller, its role and permissions, and the environments in which it has a role."});
  routes.describe<api::Explanation>({"GET", "/drover/why?target!", "cluster.diagnose",
                                     Target::viewed, "Explains a container, a service or a URL."});
  content("/drover/volumes/{name}/snapshots/{snapshot}/archive?path", "volume.export",
          Target::volume, "Streams a snapshot, which may be `latest`.", "application/x-tar");
  content(
      "/drover/"
      "logs?filters&follow:boolean&since&tail&timestamps:boolean&stdout:boolean&stderr:boolean"
      "&grep&previous:boolean",
      "container.logs", Target::inBody,
      "Streams merged logs; each line starts with `name=NAME,node=NODE`. The filters are `target`, "
      "`name`, `id`, `label`, `service`, `stack` and `node`. `grep` is a regular expression, and "
      "`previous` selects stopped and removed containers.",
      "application/vnd.docker.multiplexed-stream");
  for (const char* page : {"/drover/ui", "/drover/ui/"})
    content(page, "ui.read", Target::none, "Returns the page of the web UI.", "text/html");
  content("/drover/ui/{path...}", "ui.read", Target::none,
          "Returns a file of the web UI, or its page for an unknown path outside `assets/`.",
          "*/*");
  routes.describe<void>({"GET", "/drover/ws/{path...}", "stream.open", Target::inBody,
                         "Runs the stream or hijack route at that path over a WebSocket.", 0, 101});

  routes.addClusterWide(
      {.method = "GET",
       .pattern = "/drover/openapi.json",
       .action = "self.read",
       .target = Target::none,
       .help = "Returns the OpenAPI document of these routes.",
       .needsCluster = false},
      [&routes](const auto&) { return base::Encoded<RawJson>{openApiDocument(routes)}; });
}

std::string openApiDocument(const catalog::ApiRoutes& routes) {
  std::vector<api::Operation> all;
  for (const std::vector<catalog::ApiRoute>* list : {&routes.all(), &routes.described()}) {
    for (const catalog::ApiRoute& each : *list) {
      if (each.isForNodes) continue;
      all.push_back({each.method, each.pattern, each.query, each.action, each.help, each.status,
                     each.request, each.response, each.requestMedia, each.responseMedia});
    }
  }
  return api::openApiDocument(std::move(all));
}

}  // namespace proxy
