// The page that shows what is sent where.

#include "proxy/balance_page.h"

#include <criterion/criterion.h>

namespace {

bool shows(const std::string& page, const char* part) {
  return page.find(part) != page.npos;
}

}  // namespace

Test(balance_page, shows_routes_and_troubles) {
  std::string page = proxy::balancePage(R"json({"Routes":[
    {"Name":"web","Rule":"Host(`a`)","Entries":["http"],"Problem":"","Servers":[
      {"Id":"0123456789abcdef","Weight":3,"Stopping":false},
      {"Id":"b","Name":"two","Weight":1,"Stopping":true}]},
    {"Name":"none","Rule":"Path(`/`)","Entries":[],"Problem":"","Servers":[]},
    {"Name":"bad","Rule":"Path(`/`)","Entries":[],"Problem":"no entry","Servers":[]}],
    "Problems":["port 80 is taken"]})json",
                                        "node-1");
  for (const char* part :
       {"Load balancer on node-1", "<td>web<td>", "<li>http",
        "<li>0123456789ab <span class=dim>weight 3", "<li>two <span class=dim>stopping",
        "no backend is ready", "no entry", "port 80 is taken"})
    cr_expect(shows(page, part), "%s", part);
  cr_expect(
      shows(proxy::balancePage(R"({"Routes":[],"Problems":[]})", "n"), "No routes are defined"));
}

Test(balance_page, takes_nothing_for_html) {
  std::string page =
      proxy::balancePage(R"({"Routes":[{"Name":"<script>","Rule":"\"&<b>","Entries":["<i>"],
    "Problem":"<u>","Servers":[]}],"Problems":["<p>"]})",
                         "<h2>");
  for (const char* tag : {"<script>", "<b>", "<i>", "<u>", "<p>", "<h2>", "\"&<"})
    cr_expect_not(shows(page, tag), "%s", tag);
  cr_expect(shows(page, "&quot;&amp;&lt;b&gt;"));
}
