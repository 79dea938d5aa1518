#pragma once

// POST /drover/webhooks/TOKEN for programs outside of the cluster, on a listener of its own, where
// nothing else is served. These calls do not pass the gate, so they are audited here.

#include "access/audit/log.h"
#include "base/answer_server.h"
#include "cluster/catalog/context.h"
#include "proxy/listen_url.h"
#include "workloads/services/webhooks/webhooks.h"

namespace proxy {

class WebhookServer {
 public:
  // All must outlive it. Throws std::runtime_error if the address cannot be used.
  WebhookServer(catalog::Context& c, const Address& address, services::Webhooks& webhooks,
                audit::Log& auditLog);

 private:
  base::Task<base::AnswerServer::Answer> answer(base::AnswerServer::Question question);
  base::Task<std::string> call(std::string id, base::AnswerServer::Question question);

  catalog::Context& c_;
  services::Webhooks& webhooks_;
  audit::Log& audit_;
  base::AnswerServer server_;
};

}  // namespace proxy
