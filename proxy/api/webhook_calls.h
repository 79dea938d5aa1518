#pragma once

// Webhooks of services (services/webhooks/webhook.h): /drover/hooks.
//
//   GET     [{"ID": ..., "Action": "scale", "Service": "web", "By": 1, "Min": 1, "Max": 10, ...}]
//   POST    {"Action": "update", "Service": "web"}  ->  {"ID": ..., "Token": ...}
//   POST    /drover/hooks/ID  ->  {"Services": ["web"]}
//   DELETE  /drover/hooks/ID
//
// Who has the token alone calls it elsewhere (proxy/webhook_server.h): paths of requests are
// logged.

#include <string>

#include "base/task.h"
#include "proxy/api/local_api.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"
#include "services/store/service_directory.h"
#include "services/webhooks/webhooks.h"

namespace proxy {

inline constexpr size_t maxWebhookBody = 1024 * 1024;  // bytes; GitHub's are the largest by far

// The answer to who calls one, JSON.
std::string shown(const services::Webhooks::Done& done);

class WebhookCalls {
 public:
  // All must outlive it.
  WebhookCalls(LocalApi& local, const services::ServiceDirectory& directory,
               services::Webhooks& webhooks)
      : local_(local), directory_(directory), webhooks_(webhooks) {}

  base::Task<> list(Exchange& exchange, RouteMatch match);
  base::Task<> create(Exchange& exchange, RouteMatch match);
  base::Task<> call(Exchange& exchange, RouteMatch match);
  base::Task<> remove(Exchange& exchange, RouteMatch match);

 private:
  LocalApi& local_;
  const services::ServiceDirectory& directory_;
  services::Webhooks& webhooks_;
};

}  // namespace proxy
