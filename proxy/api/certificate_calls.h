#pragma once

// Certificates for https that all nodes show: /drover/certificates.
//
//   GET     {"Certificates": [{"Name": "shop", "File": ..., "Hosts": [...], "Until": 1797962400}],
//            "Orders": [{"Host": "shop.example", "State": "invalid", "Challenge": "http-01",
//                        "Reason": ..., "NotBefore": 1797962400}]}
//   POST    {"Name": "shop", "Certificate": PEM, "Key": PEM}
//   DELETE  /drover/certificates/shop

#include "base/task.h"
#include "ingress/balancer.h"
#include "ingress/tls/certificate_orders.h"
#include "ingress/tls/cluster_certificates.h"
#include "proxy/api/local_api.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"

namespace proxy {

class CertificateCalls {
 public:
  // All must outlive it.
  CertificateCalls(LocalApi& local, catalog::ObjectStore& store, const ingress::Balancer& balancer,
                   const ingress::CertificateOrders& orders)
      : local_(local), store_(store), balancer_(balancer), orders_(orders) {}

  base::Task<> list(Exchange& exchange, RouteMatch match);
  base::Task<> put(Exchange& exchange, RouteMatch match);
  base::Task<> remove(Exchange& exchange, RouteMatch match);

 private:
  LocalApi& local_;
  catalog::ObjectStore& store_;
  const ingress::Balancer& balancer_;
  const ingress::CertificateOrders& orders_;
};

}  // namespace proxy
