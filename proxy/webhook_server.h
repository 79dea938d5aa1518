#pragma once

// POST /drover/hooks/TOKEN for programs outside of the cluster, on a listener of its own, where
// nothing else is served.

#include "base/answer_server.h"
#include "base/log.h"
#include "proxy/listen_url.h"
#include "services/webhooks/webhooks.h"

namespace proxy {

class WebhookServer {
 public:
  // All must outlive it. Throws std::runtime_error if the address cannot be used.
  WebhookServer(base::Loop& loop, const Address& address, services::Webhooks& webhooks,
                base::Log& log);

 private:
  base::Task<base::AnswerServer::Answer> answer(base::AnswerServer::Question question);

  services::Webhooks& webhooks_;
  base::AnswerServer server_;
};

}  // namespace proxy
