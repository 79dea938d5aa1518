#pragma once

// A listener of its own for Prometheus (GET /metrics, /targets and /metrics/containers/{id}) and
// for the load balancer's status page (GET /drover/balance/ui).

#include <functional>
#include <string>

#include "base/answer_server.h"
#include "base/log.h"
#include "operations/monitoring/scrape_targets.h"
#include "proxy/http/metrics.h"
#include "proxy/listen_url.h"

namespace proxy {

class MetricsServer {
 public:
  // `more`: what others have to tell in Prometheus' format; `page`: what is sent where, HTML. All
  // must outlive it. Throws std::runtime_error if the address cannot be used.
  MetricsServer(base::Loop& loop, const Address& address, Metrics& metrics,
                std::function<base::Task<std::string>()> more, std::function<std::string()> page,
                const monitoring::ScrapeTargets& targets, base::Log& log);

 private:
  base::Task<base::AnswerServer::Answer> answer(base::AnswerServer::Question question);
  base::Task<base::AnswerServer::Answer> scrapeContainer(std::string id);

  const Address address_;
  Metrics& metrics_;
  const std::function<base::Task<std::string>()> more_;
  const std::function<std::string()> page_;
  const monitoring::ScrapeTargets& targets_;
  base::AnswerServer server_;
};

}  // namespace proxy
