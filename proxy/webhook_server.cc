#include "proxy/webhook_server.h"

#include <string_view>
#include <utility>

#include "base/acceptor.h"
#include "base/api_error.h"
#include "cluster/environment.h"
#include "docker/heads.h"

namespace proxy {
namespace {

constexpr std::string_view webhookPath = "/drover/webhooks/";
// Registries and Git hosts store URLs with this path, and the cluster cannot change them there.
constexpr std::string_view webhookAlias = "/drover/hooks/";

std::string ownEnvironmentName(const cluster::Nodes& nodes) {
  if (!nodes.clustered()) return {};
  for (const cluster::NodeView& each : nodes.nodeViews()) {
    if (each.self) return cluster::environmentOf(each.record.labels);
  }
  return {};
}

}  // namespace

WebhookServer::WebhookServer(catalog::Context& c, const Address& address,
                             services::Webhooks& webhooks, audit::Log& auditLog)
    : c_(c),
      webhooks_(webhooks),
      audit_(auditLog),
      server_(
          c.loop, base::listenTcp(address.host, address.port),
          {.askers = 32, .ofOne = 32, .body = services::maxWebhookBody}, "webhooks",
          [this](base::AnswerServer::Question question) { return answer(std::move(question)); },
          c.log) {
  c.log.info("serving webhooks", {{"address", encode(address)}});
}

base::Task<base::AnswerServer::Answer> WebhookServer::answer(
    base::AnswerServer::Question question) {
  base::AnswerServer::Answer answer{200, "application/json", ""};
  std::string_view path = std::string_view(question.target).substr(0, question.target.find('?'));
  try {
    const std::string_view prefix = path.starts_with(webhookAlias) ? webhookAlias : webhookPath;
    if (question.method != "POST" || !path.starts_with(prefix))
      throw base::ApiError(404, "only POST /drover/webhooks/TOKEN is served here");
    std::string id = services::webhookId(path.substr(prefix.size()));
    answer.body = co_await call(std::move(id), std::move(question));
  } catch (const base::ApiError& refused) {
    answer.status = refused.status();
    answer.body = docker::errorBody(refused.what());
  }
  co_return answer;
}

// The ID of an unknown token is not recorded, because that token may be valid somewhere else.
base::Task<std::string> WebhookServer::call(std::string id, base::AnswerServer::Question question) {
  if (!audit_.isEnabled()) co_return co_await webhooks_.call(id, std::move(question.body));

  audit::Entry entry{.request = catalog::randomId(),
                     .client = question.from,
                     .environment = ownEnvironmentName(c_.nodes),
                     .route = "POST /drover/webhooks/{token}",
                     .action = "webhook.run"};
  if (!c_.store.get(services::webhookKind, id)) {
    entry.decision = audit::Entry::Decision::denied;
    entry.reason = "no such webhook";
    entry.status = 404;
    audit_.write(entry);
    throw base::ApiError(entry.status, entry.reason);
  }
  entry.user = "webhook:" + id;
  entry.target = id;
  if (!audit_.write(entry))
    throw base::ApiError(503, "the audit log cannot be written; see docker info on this node");

  const base::Time began = c_.loop.now();
  auto finish = [&](int status) {
    entry.decision = audit::Entry::Decision::finished;
    entry.status = status;
    entry.durationMs = (c_.loop.now() - began).count();
    audit_.write(entry);
  };
  try {
    std::string body = co_await webhooks_.call(id, std::move(question.body));
    finish(200);
    co_return body;
  } catch (const base::ApiError& error) {
    finish(error.status());
    throw;
  }
}

}  // namespace proxy
