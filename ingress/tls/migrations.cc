#include "ingress/tls/migrations.h"

namespace ingress {

// A valid order did not record its server, which may have been a staging server. It allowed the
// next order ten minutes after the certificate was issued.
CertificateOrders::Order migratedOrder(CertificateOrders::Order order) {
  if (order.state == "valid" && order.issued.server.empty())
    order.issued = {"unknown", "", order.notBefore - int64_t{10} * 60};
  return order;
}

}  // namespace ingress
