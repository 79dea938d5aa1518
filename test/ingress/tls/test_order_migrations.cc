// The orders that earlier releases stored.

#include <criterion/criterion.h>

#include "ingress/tls/migrations.h"

Test(order_migrations, a_valid_order_without_a_server_counts_as_issued_by_an_unknown_one) {
  ingress::CertificateOrders::Order order;
  order.state = "pending";
  order.notBefore = 1000;
  cr_expect(ingress::migratedOrder(order).issued.server.empty());
  order.state = "valid";
  const auto issued = ingress::migratedOrder(order).issued;
  cr_expect(issued.server == "unknown" && issued.time == 400);
  order.issued.server = "https://ca.test";
  cr_expect(ingress::migratedOrder(order).issued.server == "https://ca.test");
}
