// Figures of routes, made of what HAProxy lists.

#include "ingress/haproxy/route_statistics.h"

#include <criterion/criterion.h>

Test(route_statistics, are_named_after_their_routes) {
  const char* listed =
      "# pxname,svname,scur,econ,eresp,hrsp_2xx,hrsp_5xx,ttime,\n"
      "web,FRONTEND,9,,,9,9,9,\n"
      "shop_1,s1,1,0,0,3,0,4,\n"
      "shop_1,BACKEND,2,5,0,7,1,12,\n"
      "other,BACKEND,2,5,0,7,1,12,\n\n";
  std::string text = ingress::routeStatistics(listed, {{"shop_1", {"my \"shop\"", "web"}}});
  const char* lines[] = {
      "drover_route_requests_total{route=\"my \\\"shop\\\"\",service=\"web\",status=\"2xx\"} 7\n",
      "drover_route_requests{route=\"my \\\"shop\\\"\",service=\"web\"} 2\n",
      "drover_route_requests_in_flight{route=\"my \\\"shop\\\"\",service=\"web\"} 2\n",
      "drover_route_latency_seconds{route=\"my \\\"shop\\\"\",service=\"web\"} 0.012",
      "# TYPE drover_route_errors_total counter\n",
      "# TYPE drover_route_faults_total counter\n",
      "kind=\"connection\"} 5\n",
      "# TYPE drover_route_milliseconds gauge\n"};
  for (const char* each : lines)
    cr_expect_neq(text.find(each), text.npos, "%s in %s", each, text.c_str());
  cr_expect_eq(text.find("9"), text.npos);
  for (const char* none : {"", "\n", "# pxname", ",,,\n", "shop_1,BACKEND,2\n"})
    cr_expect_eq(ingress::routeStatistics(none, {{"shop_1", {"x", "x"}}}), "");
}
