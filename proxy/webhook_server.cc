#include "proxy/webhook_server.h"

#include <string_view>
#include <utility>

#include "base/acceptor.h"
#include "base/api_error.h"
#include "docker/heads.h"

namespace proxy {
namespace {

constexpr std::string_view webhookPath = "/drover/webhooks/", webhookAlias = "/drover/hooks/";

}  // namespace

WebhookServer::WebhookServer(base::Loop& loop, const Address& address, services::Webhooks& webhooks,
                             base::Log& log)
    : webhooks_(webhooks),
      server_(
          loop, base::listenTcp(address.host, address.port),
          {.askers = 32, .ofOne = 32, .body = services::maxWebhookBody}, "webhooks",
          [this](base::AnswerServer::Question question) { return answer(std::move(question)); },
          log) {
  log.info("serving webhooks", {{"address", encode(address)}});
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
    answer.body = co_await webhooks_.call(std::move(id), std::move(question.body));
  } catch (const base::ApiError& refused) {
    answer.status = refused.status();
    answer.body = docker::errorBody(refused.what());
  }
  co_return answer;
}

}  // namespace proxy
