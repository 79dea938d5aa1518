#include "proxy/metrics_server.h"

#include <utility>

#include "base/acceptor.h"
#include "base/api_error.h"
#include "docker/heads.h"

namespace proxy {

MetricsServer::MetricsServer(base::Loop& loop, const Address& address, Metrics& metrics,
                             std::function<base::Task<std::string>()> more,
                             std::function<std::string()> page,
                             const monitoring::ScrapeTargets& targets, base::Log& log)
    : address_(address),
      metrics_(metrics),
      more_(std::move(more)),
      page_(std::move(page)),
      targets_(targets),
      server_(
          loop, base::listenTcp(address.host, address.port), {.askers = 8, .ofOne = 16}, "metrics",
          [this](base::AnswerServer::Question question) { return answer(std::move(question)); },
          log) {
  log.info("serving metrics", {{"address", encode(address)}});
}

base::Task<base::AnswerServer::Answer> MetricsServer::answer(
    base::AnswerServer::Question question) {
  std::string path = question.target.substr(0, question.target.find('?'));
  if (question.method != "GET") path.clear();
  base::AnswerServer::Answer answer{404, "application/json", ""};
  if (path == "/drover/balance/ui") {
    answer = {200, "text/html; charset=utf-8", page_()};
  } else if (path == "/metrics") {
    answer = {200, std::string(Metrics::contentType), metrics_.render()};
    std::string more = co_await more_();
    answer.body += more;
  } else if (path == "/targets") {
    answer = {200, "application/json", targets_.list(address_.host, address_.port)};
  } else if (path.starts_with(monitoring::containerMetricsPath)) {
    answer = co_await scrapeContainer(path.substr(monitoring::containerMetricsPath.size()));
  } else {
    answer.body = docker::errorBody(
        "only GET /metrics, /metrics/containers/{id}, /targets and /drover/balance/ui are served "
        "here");
  }
  co_return answer;
}

// The content type is not the container's, so that it cannot serve a page from this origin.
base::Task<base::AnswerServer::Answer> MetricsServer::scrapeContainer(std::string id) {
  base::AnswerServer::Answer answer{200, std::string(Metrics::contentType)};
  try {
    answer.body = co_await targets_.scrape(std::move(id));
  } catch (const base::ApiError& error) {
    answer = {error.status(), "application/json", docker::errorBody(error.what())};
  }
  co_return answer;
}

}  // namespace proxy
