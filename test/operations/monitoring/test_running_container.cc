#include "operations/monitoring/running_container.h"

#include <criterion/criterion.h>

Test(running_container, an_inspection_gives_names_and_limits) {
  const monitoring::RunningContainer container =
      monitoring::parseRunningContainer(
          R"({"Id":"c0ffee","Name":"/shop-db-1","State":{"Pid":7},
              "HostConfig":{"NetworkMode":"container:a","Memory":1024,"CpuQuota":50000},
              "Config":{"Labels":{"io.drover.metrics":"9100","com.docker.compose.project":"shop"}}})")
          .value();
  cr_expect(container.identity.name == "shop-db-1" && container.identity.stack == "shop");
  cr_expect(container.identity.cpuLimit == 0.5 && container.identity.memoryLimit == 1024);
  cr_expect(container.pid == 7 && !container.hasOwnNetwork);
  cr_expect(container.metrics.value().port == 9100 && container.metrics.value().path == "/metrics");
}

Test(running_container, stopped_containers_and_storage_workers_are_left_out) {
  for (const char* each : {R"({"Name":"/a","State":{"Pid":0}})", "[]", "{",
                           R"({"Name":"/drover.storage.a","State":{"Pid":7}})"})
    cr_expect_not(monitoring::parseRunningContainer(each).has_value(), "%s", each);
}

Test(running_container, an_invalid_metrics_label_is_no_endpoint) {
  const std::string tooLong = "80/" + std::string(300, 'a');
  for (const char* each :
       {"", "0", "65536", "/metrics", "host:80/a", "80/a b", "80/a\r\nHost: b", tooLong.c_str()})
    cr_expect_not(labels::parseMetricsEndpoint(each).has_value(), "%s", each);
  cr_expect(labels::parseMetricsEndpoint("80/a?b=c").value().path == "/a?b=c");
}
