#include "proxy/guard/request_guard.h"

#include <algorithm>

#include "access/allowlist/exceptions.h"
#include "access/allowlist/queries.h"
#include "base/json.h"
#include "base/offload.h"
#include "base/size.h"
#include "base/text.h"
#include "base/url.h"
#include "cluster/catalog/unprotected.h"
#include "docker/heads.h"
#include "docker/image_reference.h"
#include "docker/query.h"
#include "proxy/guard/audit_details.h"
#include "proxy/guard/request_rewrite.h"
#include "proxy/guard/response_blanking.h"
#include "proxy/http/respond.h"
#include "workloads/orchestrator/names/reserved_names.h"
#include "workloads/services/spec/container_template.h"

namespace proxy {
namespace {

constexpr size_t bodyForLoop = 64 * 1024;  // a longer body is checked on another thread
constexpr size_t maxPeekedBody = 1024 * 1024;

std::string decodedObject(const RouteMatch& match) {
  return base::decodePath(match.object).value_or(std::string(match.object));
}

bool isOfSwarmApi(std::string_view pattern) {
  constexpr std::string_view prefixes[] = {"/swarm", "/nodes",   "/services",
                                           "/tasks", "/secrets", "/configs"};
  return std::ranges::any_of(prefixes,
                             [&](std::string_view each) { return pattern.starts_with(each); });
}

std::string whyNoBuilds(const allowlist::Rules& rules) {
  return allowlist::refusalText(rules, "build images, because a build can reach the host's network",
                                "build");
}

// buildx falls back to a privileged container when /grpc is refused.
std::string whyNoBuilder(const allowlist::Rules& rules) {
  if (!allowlist::hasException(rules, "build")) return whyNoBuilds(rules);
  return "members of " + rules.environment +
         " may not run a privileged builder; use the builder of the Docker context instead";
}

void refuseReservedTags(const RouteMatch& match) {
  const std::string_view pattern = match.route().pattern;
  if (pattern != "/images/{name...}/tag" && pattern != "/images/create" && pattern != "/commit" &&
      pattern != "/build")
    return;
  for (const auto& [key, value] : docker::parseQuery(match.query).parameters) {
    if (key == "repo" || key == "t")
      orchestrator::checkUnreserved(docker::imageRepository(value)).throwIfFailed();
  }
}

}  // namespace

struct RequestGuard::Members {
  Members(catalog::Context& c, overlay::Module& overlay, orchestrator::Module& orchestrator,
          services::Module& services, const storage::Directory& volumes, size_t maxBody,
          bool swarmApi)
      : c(c),
        networks(overlay.networks),
        services(services),
        maxBody(maxBody),
        swarmApi(swarmApi),
        containers(c, orchestrator.successors),
        protection(c, containers, networks, services, volumes) {}

  base::Task<> describe(Exchange& exchange, const RouteMatch& match, const GuardedRoute& route);
  void checkRoute(const Exchange& exchange, const RouteMatch& match,
                  const GuardedRoute* route) const;
  base::Task<RouteMatch> admit(Exchange& exchange, RouteMatch match, const GuardedRoute& route);
  base::Task<allowlist::Verdict> checkBody(allowlist::Body kind, std::string body);
  base::Task<> admitObject(allowlist::Body kind, const std::string& body);
  base::Task<std::string> admitTarget(Exchange& exchange, const RouteMatch& match,
                                      GuardedRoute::Target target);
  base::Task<ContainerVerdicts::Judged> admitContainer(Exchange& exchange, std::string name);
  base::Task<> admitExec(Exchange& exchange, std::string id);
  base::Task<std::string> admitCommit(Exchange& exchange, std::string query);
  void requireRoomForNetwork() const;

  catalog::Context& c;
  const allowlist::Rules& rules = c.restrictions.rules;
  const overlay::NetworkDirectory& networks;
  services::Module& services;
  const size_t maxBody;
  const bool swarmApi;
  ContainerVerdicts containers;
  ProtectionCheck protection;
};

RequestGuard::RequestGuard(catalog::Context& c, overlay::Module& overlay,
                           orchestrator::Module& orchestrator, services::Module& services,
                           const storage::Directory& volumes, size_t maxBody, bool swarmApi)
    : members_(std::make_unique<Members>(c, overlay, orchestrator, services, volumes, maxBody,
                                         swarmApi)) {
  c.restrictions.protectedObjects = &members_->protection;
}

RequestGuard::~RequestGuard() {
  members_->c.restrictions.protectedObjects = nullptr;
}

base::Task<RouteMatch> RequestGuard::admit(Exchange& exchange, RouteMatch match) {
  if (match.route().pattern == "/drover/history/events" && !exchange.principal.isAdmin())
    exchange.filterResponse =
        std::bind_front(blankedResponse, std::ref(members_->protection), exchange.principal.role,
                        GuardedRoute::Secrets::inLabels);
  if (match.route().registered) co_return match;
  if (exchange.principal.sender != catalog::Sender::node) refuseReservedTags(match);
  const GuardedRoute* route = findGuardedRoute(match.route().method, match.route().pattern);
  if (route && route->pattern == "/images/create") notePull(exchange.audited, match.query);
  if (route && route->pattern == "/containers/create")
    noteName(exchange.audited, docker::parseQuery(match.query).value("name"));
  if (exchange.principal.isAdmin()) {
    if (route) co_await members_->describe(exchange, match, *route);
    co_return match;
  }
  members_->checkRoute(exchange, match, route);
  match = co_await members_->admit(exchange, match, *route);
  if (route->secrets != GuardedRoute::Secrets::none)
    exchange.filterResponse = std::bind_front(blankedResponse, std::ref(members_->protection),
                                              exchange.principal.role, route->secrets);
  co_return match;
}

base::Task<> RequestGuard::Members::describe(Exchange& exchange, const RouteMatch& match,
                                             const GuardedRoute& route) {
  if (route.target == GuardedRoute::Target::container) {
    if (const auto* entry = c.index.find(decodedObject(match)).entry)
      exchange.audited["TargetID"] = entry->first;
  }
  if (!isAuditedBody(route.body)) co_return;
  std::optional<std::string> body = co_await peekBody(exchange, maxPeekedBody);
  if (!body) {
    exchange.audited["BeyondAllowList"] = "unknown";
    co_return;
  }
  noteBody(exchange.audited, route.body, *body);
  const allowlist::Verdict verdict = co_await checkBody(route.body, std::move(*body));
  noteRefusedFields(exchange.audited, verdict);
}

void RequestGuard::Members::checkRoute(const Exchange& exchange, const RouteMatch& match,
                                       const GuardedRoute* route) const {
  if (!route || (!swarmApi && isOfSwarmApi(route->pattern)))
    throw base::ApiError(403, allowlist::refusalText(rules, "use this endpoint"));
  // After a refusal, buildx pulls a builder, and its user would see only why that has failed.
  const bool pullsBuilder =
      route->pattern == "/images/create" &&
      docker::parseQuery(match.query).value("fromImage").ends_with("moby/buildkit");
  if ((match.route().action == "image.build" || pullsBuilder) &&
      !allowlist::hasException(rules, "build"))
    throw base::ApiError(403, whyNoBuilds(rules));
  // The engine would take parameters from such a body.
  const std::string type = base::lowered(exchange.request().find("Content-Type").value_or(""));
  if (type.contains("multipart/"))
    throw base::ApiError(403, allowlist::refusalText(rules, "send a multipart body"));
}

base::Task<allowlist::Verdict> RequestGuard::Members::checkBody(allowlist::Body kind,
                                                                std::string body) {
  if (body.size() < bodyForLoop) co_return allowlist::checkBody(kind, body, rules);
  auto work = [kind, body = std::move(body), rules = rules] {
    return allowlist::checkBody(kind, body, rules);
  };
  co_return co_await base::offload(c.loop, std::move(work));
}

base::Task<RouteMatch> RequestGuard::Members::admit(Exchange& exchange, RouteMatch match,
                                                    const GuardedRoute& route) {
  allowlist::Verdict query, body;
  query.body = match.query;
  if (route.parameters != "*") query = allowlist::checkQuery(route.parameters, match.query, rules);
  if (!query.isAllowed()) throw base::ApiError(403, query.refusal);
  // Only an import has a body; a pull does not.
  const bool isPull =
      route.pattern == "/images/create" && docker::parseQuery(query.body).value("fromSrc").empty();
  const bool isChecked = route.content == GuardedRoute::Content::checked || isPull;
  const bool hasBody = isChecked && !exchange.reader.bodyDone();
  if (hasBody) {
    std::string given = co_await readBody(exchange, maxBody);
    if (given.size() < bodyForLoop) noteBody(exchange.audited, route.body, given);
    if (route.body == allowlist::Body::none && given.size() < bodyForLoop) {
      body = allowlist::checkUnusedBody(route.parameters, given, rules);
    } else {
      body = co_await checkBody(route.body, std::move(given));
    }
  }
  if (!body.isAllowed()) {
    const bool isBuilder =
        docker::parseQuery(query.body).value("name").starts_with("buildx_buildkit_");
    throw base::ApiError(403, isBuilder ? whyNoBuilder(rules) : body.refusal);
  }
  co_await catalog::requireUnprotected(c.restrictions, std::move(query.references));
  co_await catalog::requireUnprotected(c.restrictions, std::move(body.references));
  co_await admitObject(route.body, body.body);
  if (route.body == allowlist::Body::commit)
    query.body = co_await admitCommit(exchange, std::move(query.body));
  const std::string object = co_await admitTarget(exchange, match, route.target);

  match = replaceTarget(exchange, match, object, query.body);
  // Without a type, the engine cannot take an upload for a form with further parameters.
  if (!isChecked && route.content == GuardedRoute::Content::upload)
    exchange.reader.head().drop("Content-Type");
  co_return hasBody ? replaceBody(exchange, match, body.body) : match;
}

// A new object cannot join a protected project, or exceed a limit.
base::Task<> RequestGuard::Members::admitObject(allowlist::Body kind, const std::string& body) {
  using allowlist::Body;
  if (kind != Body::container && kind != Body::network && kind != Body::volume) co_return;
  std::map<std::string, std::string> given = base::textMap(base::parseJson(body), "Labels");
  std::vector<allowlist::Reference> none;
  co_await catalog::requireUnprotected(c.restrictions, std::move(none), allowlist::groupsOf(given));
  if (kind == Body::network) requireRoomForNetwork();
  if (kind != Body::container) {
    services.access.requireRoom({.objects = 1});
    co_return;
  }
  const uint64_t copies = base::parseCount(given[std::string(services::scaleLabel)]).value_or(1);
  services::ServiceAccess::Usage growth;
  growth.containers = static_cast<int64_t>(std::clamp<uint64_t>(copies, 1, UINT32_MAX));
  // A storage label of the container, its image or its mount makes a volume an object.
  growth.objects =
      std::ranges::count_if(docker::CreateRequest(body).volumes(), [this](const auto& each) {
        return c.objects.holders(docker::ObjectKind::volume, each).empty();
      });
  services.access.requireRoom(growth);
}

void RequestGuard::Members::requireRoomForNetwork() const {
  std::set<cluster::NodeId> nodes;
  for (const cluster::Node& each : c.nodes.nodes()) nodes.insert(each.id);
  const uint64_t limit = c.restrictions.limits.networks;
  if (networks.all().size() + c.objects.distinct(docker::ObjectKind::network, nodes) < limit)
    return;
  throw base::ApiError(403, "this would exceed the limit networks=" + std::to_string(limit) +
                                " of " + rules.environment +
                                "; an admin can raise it with \"docker drover env update " +
                                rules.environment + " --limit networks=N\"");
}

// Returns the object for the path. For a container, it is the full ID of the one that was judged.
base::Task<std::string> RequestGuard::Members::admitTarget(Exchange& exchange,
                                                           const RouteMatch& match,
                                                           GuardedRoute::Target target) {
  using Target = GuardedRoute::Target;
  std::string name = decodedObject(match);
  const bool removes = match.route().method == "DELETE";
  if (target == Target::container) {
    ContainerVerdicts::Judged container = co_await admitContainer(exchange, name);
    if (!removes || !docker::parseQuery(match.query).flag("link"))
      co_return std::move(container.id);
    // The name of a link is PARENT/ALIAS, and its removal changes the parent.
    std::string parent = name.substr(0, name.rfind('/'));
    co_await catalog::requireUnprotected(c.restrictions, allowlist::Reference::Kind::container,
                                         std::move(parent));
  } else if (target == Target::exec) {
    co_await admitExec(exchange, std::string(match.object));
  } else if (target == Target::network || target == Target::volume) {
    const bool isNetwork = target == Target::network;
    Dependency object{isNetwork ? Dependency::Kind::network : Dependency::Kind::volume, name};
    ProtectionCheck::Search search;
    base::Task<std::string> question =
        removes ? protection.whyNotRemovable(object) : protection.why(object, search);
    const std::string why = co_await std::move(question);
    if (!why.empty()) catalog::refuseProtected((isNetwork ? "network " : "volume ") + name, why);
  } else if (target == Target::service) {
    co_await services.access.requireUnprotected(name);
  } else if (target == Target::task) {
    std::set<std::string> owners;
    services.directory.eachTask([&](const services::Task& task) {
      const services::Service* service = services.directory.service(task.service).object;
      if (task.id.starts_with(name) || (service && nameOf(task, service->asked.name) == name))
        owners.insert(task.service);
    });
    for (const std::string& each : owners) co_await services.access.requireUnprotected(each);
  }
  co_return std::string(match.object);
}

base::Task<ContainerVerdicts::Judged> RequestGuard::Members::admitContainer(Exchange& exchange,
                                                                            std::string name) {
  ContainerVerdicts::Judged container = co_await containers.resolve(name);
  exchange.audited["TargetID"] = container.id;
  const std::string why = co_await protection.why(container);
  if (!why.empty()) catalog::refuseProtected("container " + name, why);
  co_return container;
}

base::Task<> RequestGuard::Members::admitExec(Exchange& exchange, std::string id) {
  catalog::Located located = co_await c.locator.find(catalog::Kind::exec, id);
  if (!located.node) throw base::ApiError(located.status, docker::errorMessage(located.body));
  if (located.body.empty()) {
    catalog::NodeReply reply = co_await c.nodeClient.get(*located.node, "/exec/" + id + "/json");
    if (!reply.done) throw base::ApiError(catalog::refusalOf(reply).code(), reply.why());
    located.body = std::move(reply.body);
  }
  const rapidjson::Document exec = base::parseJson(located.body);
  if (base::isTrue(base::child(exec, "ProcessConfig"), "privileged"))
    catalog::refuseProtected("exec " + id, "it is privileged");
  co_await admitContainer(exchange, std::string(base::text(exec, "ContainerID")));
}

// Returns the query with the container's ID. A container made from the image would inherit our
// labels, so they are blanked.
base::Task<std::string> RequestGuard::Members::admitCommit(Exchange& exchange, std::string query) {
  docker::Query given = docker::parseQuery(query);
  if (given.value("container").empty())
    throw base::ApiError(400, "the parameter container is missing");
  const ContainerVerdicts::Judged container =
      co_await admitContainer(exchange, given.value("container"));
  given.erase("container");
  given.add("container", container.id);
  for (const std::string& key : container.bookkeeping)
    given.add("changes", std::string("LABEL ").append(docker::jsonString(key)).append("=\"\""));
  co_return given.text();
}

}  // namespace proxy
