#include "proxy/api/data_calls.h"

#include <utility>

#include "base/api_error.h"
#include "base/json.h"
#include "base/url.h"
#include "docker/filtered_query.h"
#include "docker/request_types.h"
#include "labels/protected_label.h"
#include "proxy/http/json_body.h"
#include "proxy/http/respond.h"
#include "workloads/services/store/shown.h"

namespace proxy {
namespace {

using services::DataKind;

constexpr size_t maxDataBody = 2 * 1024 * 1024;  // of a megabyte in base64

DataKind kindOf(const RouteMatch& match) {
  return match.route().pattern.starts_with("/secrets") ? DataKind::secret : DataKind::config;
}

std::string nameIn(const RouteMatch& match) {
  return base::decodePath(match.object).value_or(std::string(match.object));
}

}  // namespace

base::Task<> DataCalls::admit(std::string spec, size_t replacedBytes) const {
  access_.requireRoom({.data = std::ssize(spec) - static_cast<int64_t>(replacedBytes),
                       .objects = replacedBytes == 0});
  return access_.admitData(spec);
}

base::Task<> DataCalls::list(Exchange& exchange, RouteMatch match) {
  std::optional<docker::FilteredQuery> query = docker::parseFilteredQuery(match.query);
  if (!query) throw base::ApiError(400, "invalid filters");
  services::checkFilters(*query, {"id", "name", "names", "label"});
  base::JsonWriter json;
  json.list();
  for (const auto& [id, each] : directory_.all(kindOf(match))) {
    if (each.successor.empty() && services::passes(*query, id, each.name, each.labels))
      json.raw(services::shown(kindOf(match), each));
  }
  std::string body = json.endList().text() + "\n";
  co_await sendJson(exchange, 200, local_.commonHeaders(), body);
}

base::Task<> DataCalls::create(Exchange& exchange, RouteMatch match) {
  std::string body = co_await readBody(exchange, maxDataBody);
  std::string spec = understoodObject(body, docker::dataSpecType);
  if (std::string error = labels::protectedLabelError(base::parseJson(spec)); !error.empty())
    throw base::ApiError(400, error);
  if (!exchange.principal.isAdmin()) co_await admit(spec, 0);
  std::string id = co_await edits_.create(kindOf(match), std::move(spec));
  base::JsonWriter json;
  std::string answer = json.object().member("ID", id).endObject().text() + "\n";
  co_await sendJson(exchange, 201, local_.commonHeaders(), answer);
}

base::Task<> DataCalls::inspect(Exchange& exchange, RouteMatch match) {
  DataKind kind = kindOf(match);
  std::string body = services::shown(kind, edits_.find(kind, nameIn(match))) + "\n";
  co_await sendJson(exchange, 200, local_.commonHeaders(), body);
}

base::Task<> DataCalls::update(Exchange& exchange, RouteMatch match) {
  docker::Query query = docker::parseQuery(match.query);
  std::optional<int64_t> version = query.number("version");
  if (!query.has("version") || !version || *version < 0)
    throw base::ApiError(400,
                         "invalid " + std::string(services::nameOf(kindOf(match))) + " version");
  std::string name = nameIn(match);
  std::string body = co_await readBody(exchange, maxDataBody);
  std::string spec = understoodObject(body, docker::dataSpecType);
  if (!exchange.principal.isAdmin()) {
    name = edits_.find(kindOf(match), name).id;
    co_await access_.requireUnprotected(kindOf(match), name);
    co_await admit(spec, edits_.find(kindOf(match), name).spec.size());
  }
  co_await edits_.update(kindOf(match), std::move(name), static_cast<uint64_t>(*version),
                         std::move(spec));
  co_await sendJson(exchange, 200, local_.commonHeaders(), "");
}

base::Task<> DataCalls::remove(Exchange& exchange, RouteMatch match) {
  std::string name = nameIn(match);
  if (!exchange.principal.isAdmin()) {
    name = edits_.find(kindOf(match), name).id;
    co_await access_.requireUnprotected(kindOf(match), name);
  }
  co_await edits_.remove(kindOf(match), std::move(name));
  co_await sendJson(exchange, 204, local_.commonHeaders(), "");
}

}  // namespace proxy
