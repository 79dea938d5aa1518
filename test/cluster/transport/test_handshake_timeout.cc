// The time limit of a TLS handshake between nodes.

#include "cluster/transport/handshake_timeout.h"

#include <criterion/criterion.h>

Test(handshake_timeout, grows_only_in_large_clusters_and_is_bounded) {
  cr_expect_eq(cluster::handshakeTimeout(1).count(), 1'000);
  cr_expect_eq(cluster::handshakeTimeout(40).count(), 1'000);
  cr_expect_eq(cluster::handshakeTimeout(100).count(), 2'500);
  cr_expect_eq(cluster::handshakeTimeout(10'000).count(), 5'000);
}
