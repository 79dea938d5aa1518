#include "labels/preview_label.h"

#include <criterion/criterion.h>

#include "labels/expression.h"
#include "labels/identity.h"
#include "labels/routes.h"

Test(preview_label, a_preview_keeps_only_labels_without_effects_on_others) {
  for (const char* key :
       {"io.drover.health.http", "io.drover.lb.web.host", "io.drover.constraint.soft",
        "com.docker.stack.namespace", "traefik.enable", "com.example.team"})
    cr_expect(labels::isKeptInPreview(key, "x"), "%s", key);
  for (const char* key :
       {"io.drover.external-dns", "io.drover.external", "io.drover.on.died", "io.drover.metrics",
        "io.drover.route-to", "io.drover.backup.target", "io.drover.nodes", "IO.drover.lock",
        "io.rancher.service.external_dns", "com.docker.compose.project"})
    cr_expect_not(labels::isKeptInPreview(key, "x"), "%s", key);
  cr_expect(labels::isKeptInPreview("io.drover.volumes", "empty"));
  cr_expect_not(labels::isKeptInPreview("io.drover.volumes", "Move"));
  cr_expect(labels::isKeptInPreview("io.drover.external-dns", "false"));
  cr_expect(labels::isKeptInPreview("io.rancher.service.external_dns", "never"));
}

Test(preview_label, neither_a_selector_nor_a_name_of_production_means_a_preview) {
  labels::Budget budget;
  const labels::RouteTarget targets[] = {{"shop/web", {}},
                                         {"", labels::parseSelector("app=shop", budget)}};
  docker::LabelPairs task{{"app", "shop"},
                          {"com.docker.compose.project", "shop"},
                          {"com.docker.compose.service", "web"},
                          {"com.docker.stack.namespace", "p"},
                          {"com.docker.swarm.service.name", "p_web"}};
  for (const labels::RouteTarget& each : targets) cr_expect(each.means({}, task));
  task.emplace_back(labels::previewLabel, "p");
  for (const labels::RouteTarget& each : targets) cr_expect_not(each.means({}, task));
  cr_expect_eq(labels::identityOf({task.begin(), task.end()}).fullService(), "p/web");
}
