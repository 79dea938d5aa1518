#pragma once

// Turns the values that earlier releases stored into today's form. Pure.

#include "ingress/tls/certificate_orders.h"

namespace ingress {

CertificateOrders::Order migratedOrder(CertificateOrders::Order order);

}  // namespace ingress
