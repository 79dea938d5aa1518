// Each label declares what it names, and the allow-list refers to that.

#include "labels/object_keys.h"
#include "labels/storage_labels.h"
#include "test/access/allowlist/checks.h"

namespace {

std::string referencesOfLabels(const std::map<std::string, std::string>& given) {
  return test::referencesOf(allowlist::checkLabels(given, "Labels", test::devRules()));
}

}  // namespace

Test(label_targets, every_label_declares_what_it_names) {
  for (const labels::Key& key : labels::keys())
    cr_expect(key.target != labels::Target::undeclared, "%s", std::string(key.name).c_str());
  for (const labels::ObjectKey& key : labels::objectKeys())
    cr_expect(key.target != labels::Target::undeclared, "%s", key.name);
  for (const labels::StorageKey& key : labels::storageKeys())
    cr_expect(labels::targetOf(key.name) != labels::Target::undeclared, "%s", key.name);
}

Test(label_targets, a_label_that_gives_access_is_a_reference) {
  cr_expect_eq(referencesOfLabels({{"io.drover.clone-of", "web"}}), "container web, service web");
  cr_expect_eq(referencesOfLabels({{"io.drover.route-to", "next=10%"}}), "service next");
  cr_expect_eq(referencesOfLabels({{"io.drover.answered-by", "next"}}), "service next");
  cr_expect_eq(referencesOfLabels({{"io.drover.restore.from", "data@1"}}), "volume data");
  cr_expect_eq(referencesOfLabels({{"io.drover.depends-on", "db"}}), "");
}

Test(label_targets, a_route_refers_to_its_backend) {
  std::map<std::string, std::string> route{{"io.drover.lb.x.host", "x.test"},
                                           {"io.drover.lb.x.service", "inner"}};
  cr_expect_eq(referencesOfLabels(route), "container inner, service inner");
  route["io.drover.lb.x.service"] = "shop/inner";
  cr_expect_eq(referencesOfLabels(route), "group shop");
}
