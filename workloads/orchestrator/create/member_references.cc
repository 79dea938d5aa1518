#include "workloads/orchestrator/create/member_references.h"

#include <string>
#include <utility>

#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/unprotected.h"
#include "docker/heads.h"
#include "docker/member_mark.h"

namespace orchestrator {
namespace {

base::Task<> requireUsableByMember(docker::LocalEngine& local,
                                   const catalog::Restrictions& restrictions,
                                   docker::CreateRequest& request, std::string name) {
  base::HttpCall call = base::httpGet("/containers/" + base::encodeQueryValue(name) + "/json",
                                      catalog::inspectTimeout, catalog::maxAnswer);
  const base::HttpReply reply = co_await local.engine().call(std::move(call));
  if (reply.status != 200 && reply.status != 404)
    throw base::ApiError(
        503, "cannot inspect container " + name + ": " + docker::errorMessage(reply.body));
  const rapidjson::Document inspection = base::parseJson(reply.body);
  if (request.networkMode() == "container:" + name) {
    // Not 404, after which a client would pull the image.
    if (reply.status == 404)
      throw base::ApiError(
          409, "container " + name +
                   " does not exist on this node; create it before one that joins its network");
    request.replaceContainers({{name, std::string(base::text(inspection, "Id"))}});
  }
  const rapidjson::Value& given = base::child(base::child(inspection, "Config"), "Labels");
  // Once its container is renamed or removed, the engine takes such a name for the start of an ID.
  const bool mayBePrefix =
      name.size() < 64 && name.find_first_not_of("0123456789abcdef/") == std::string::npos;
  if (!mayBePrefix && docker::isMemberAuthor(base::text(given, docker::authorLabel))) co_return;
  co_await catalog::requireUnprotected(restrictions, allowlist::Reference::Kind::container,
                                       std::move(name));
}

}  // namespace

base::Task<base::Status> checkMemberReferences(docker::LocalEngine& local,
                                               const catalog::Restrictions& restrictions,
                                               docker::CreateRequest& request) {
  if (!docker::isWrittenByMember(request)) co_return base::Status();
  for (std::string& each : request.containers()) {
    if (each.starts_with('/') && request.networkMode() != "container:" + each) each.erase(0, 1);
    base::Task<> check = requireUsableByMember(local, restrictions, request, std::move(each));
    base::Status usable = co_await base::statusOf(std::move(check));
    if (!usable.ok()) co_return usable;
  }
  co_return base::Status();
}

}  // namespace orchestrator
