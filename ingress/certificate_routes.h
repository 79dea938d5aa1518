#pragma once

// Certificates for https that all nodes show: /drover/certificates.
//
//   GET     {"Certificates": [{"Name": "shop", "File": ..., "Hosts": [...], "Until": 1797962400}],
//            "Orders": [{"Host": "shop.example", "State": "invalid", "Challenge": "http-01",
//                        "Reason": ..., "NotBefore": 1797962400}]}
//   POST    {"Name": "shop", "Certificate": PEM, "Key": PEM}
//   DELETE  /drover/certificates/shop
//   POST    /drover/certificates/shop.example/retry

#include "cluster/catalog/context.h"
#include "ingress/balancer.h"
#include "ingress/tls/certificate_orders.h"

namespace ingress {

// All must outlive the routes.
void addCertificateRoutes(catalog::Context& c, const Balancer& balancer, CertificateOrders& orders);

}  // namespace ingress
