#include "cluster/catalog/image_copies.h"

#include <criterion/criterion.h>

#include "test/node_id.h"

Test(image_copies, equal_content_or_an_equal_registry_digest_makes_a_copy) {
  catalog::ImageCopies copies;
  copies.put(test::node('a'), "classic", {{"web:1", "web@sha256:1"}, 1, 0, "amd64"});
  copies.put(test::node('b'), "containerd", {{"web:1"}, 1, 0, "amd64"});
  copies.put(test::node('c'), "variant", {{"web:1", "mirror/web@sha256:1"}, 1, 0, "arm64"});
  copies.put(test::node('d'), "other", {{"web:1"}, 1, 0, "older"});
  cr_expect_eq(copies.idOn(test::node('b'), "classic"), "containerd");
  cr_expect_eq(copies.idOn(test::node('c'), "classic"), "variant");
  cr_expect_eq(copies.idOn(test::node('d'), "classic"), "");
  copies.erase(test::node('b'), "containerd");
  cr_expect_eq(copies.idOn(test::node('b'), "classic"), "");
}

Test(image_copies, records_of_older_nodes_without_content_are_not_copies) {
  catalog::ImageCopies copies;
  copies.put(test::node('a'), "one", {{"web:1"}, 1});
  copies.put(test::node('b'), "two", {{"web:1"}, 1});
  cr_expect_not(copies.isSame("one", "two"));
}
