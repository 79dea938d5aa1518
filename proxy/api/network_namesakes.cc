#include "proxy/api/network_namesakes.h"

#include "base/api_error.h"
#include "base/json.h"
#include "base/url.h"

namespace proxy {
namespace {

std::string composeProjectOfNetwork(std::string_view json) {
  return std::string(
      base::text(base::child(base::parseJson(json), "Labels"), "com.docker.compose.project"));
}

std::string networkTarget(const std::string& object) {
  return "/networks/" + base::encodeQueryValue(object);
}

size_t countOfHolders(const catalog::Locator::Holders& holders) {
  return holders.up.size() + (holders.down ? 1 : 0);
}

}  // namespace

base::Task<bool> hasNamesake(const ApiContext& context, std::string object) {
  const catalog::Locator::Holders own =
      co_await context.locator.holders(catalog::Kind::network, object);
  if (own.up.empty()) co_return false;
  const catalog::NodeReply reply =
      co_await context.nodeClient.get(own.up.front(), networkTarget(object));
  const std::string name(base::text(base::parseJson(reply.body), "Name"));
  if (name.empty()) co_return false;
  const catalog::Locator::Holders all =
      co_await context.locator.holders(catalog::Kind::network, name);
  co_return countOfHolders(all) > 1;
}

base::Task<std::optional<cluster::Node>> removeKeptNetwork(const ApiContext& context,
                                                           std::string request) {
  const std::string name(base::text(base::parseJson(request), "Name"));
  const std::string project = composeProjectOfNetwork(request);
  if (name.empty() || project.empty()) co_return std::nullopt;
  const catalog::Locator::Holders all =
      co_await context.locator.holders(catalog::Kind::network, name);
  if (countOfHolders(all) < 2) co_return std::nullopt;
  for (const cluster::Node& node : all.up) {
    const catalog::NodeReply found = co_await context.nodeClient.get(node, networkTarget(name));
    if (!found.done || composeProjectOfNetwork(found.body) != project) continue;
    const catalog::NodeReply removed =
        co_await context.nodeClient.call(node, catalog::changeCall("DELETE", networkTarget(name)));
    if (!removed.done)
      throw base::ApiError(403, "cannot replace network " + name + ": " + removed.why());
    co_return node;
  }
  co_return std::nullopt;
}

}  // namespace proxy
