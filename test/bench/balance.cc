// How long a change of one server takes among many routes, until HAProxy has it: 1,000 routes with
// 5 containers each. In a network namespace of its own. Prints lines "NAME MILLISECONDS".
//
// usage: drover-bench-balance [ROUTES [CHANGES]]

#include <sched.h>
#include <stdlib.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "base/command.h"
#include "ingress/haproxy/haproxy.h"

namespace {

using Clock = std::chrono::steady_clock;
using Milliseconds = std::chrono::duration<double, std::milli>;

constexpr int perRoute = 5;

ingress::AllServed containers(int routes) {
  ingress::AllServed all;
  for (int route = 0; route < routes; route++) {
    std::string name = "site" + std::to_string(route);
    labels::Labels asked = {{"traefik.http.routers." + name + ".rule",
                             "Host(`" + name + ".example`) && PathPrefix(`/`)"}};
    for (int each = 0; each < perRoute; each++) {
      ingress::Served served;
      served.name = name + "-" + std::to_string(each);
      served.created = each;
      served.routes = labels::routesOf({asked, {}, {80}, name});
      served.standing = ingress::Served::Standing::ready;
      served.address = "169.254.200.2";
      served.reach = {{80, static_cast<uint16_t>(10'000 + route * perRoute + each)}};
      all.emplace(served.name, std::move(served));
    }
  }
  return all;
}

}  // namespace

int main(int count, char** arguments) {
  int routes = count > 1 ? std::atoi(arguments[1]) : 1'000;
  int changes = count > 2 ? std::atoi(arguments[2]) : 50;
  char directory[] = "/tmp/drover-bench-XXXXXX";
  if (::unshare(CLONE_NEWNET) != 0 || !::mkdtemp(directory)) return 1;
  const ingress::HaproxyControl haproxy = ingress::hostHaproxy();
  const std::vector<ingress::Entry> entries = {{"web", 80}};
  ingress::AllServed all = containers(routes);
  ingress::HaproxyDone done;
  std::vector<double> planned, applied, taken;
  for (int each = 0; each <= changes; each++) {
    all.begin()->second.standing =
        each % 2 ? ingress::Served::Standing::out : ingress::Served::Standing::ready;
    Clock::time_point begin = Clock::now();
    ingress::HaproxyOrder order;
    order.plan = ingress::balancePlan(all, entries, {}, [](const std::string&) { return false; });
    order.directory = directory;
    order.hasSameRoutes = each > 0;
    order.cookieKey = "key";
    Clock::time_point made = Clock::now();
    done = haproxy(std::move(order), std::move(done));
    if (!done.fault.empty()) {
      std::fprintf(stderr, "%s\n", done.fault.c_str());
      break;
    }
    planned.push_back(Milliseconds(made - begin).count());
    applied.push_back(planned.back() + Milliseconds(done.took).count());
    taken.push_back(Milliseconds(Clock::now() - begin).count());
  }
  const std::string memory =
      base::runCommand({"sh", "-c", R"(ps -o rss= -p $(pgrep -n -f "^haproxy.*$0"))", directory})
          .out;
  ingress::HaproxyOrder end;
  end.directory = directory;
  haproxy(end, done);
  std::filesystem::remove_all(directory);
  if (!done.fault.empty() || done.reloads != 1) return 1;
  std::printf("start %.1f\n", taken.front());
  std::sort(taken.begin() + 1, taken.end());
  std::sort(applied.begin(), applied.end());
  std::sort(planned.begin(), planned.end());
  std::printf("plan %.1f\nchange %.1f\nwith its file %.1f\n", planned[planned.size() / 2],
              applied[applied.size() / 2], taken[taken.size() / 2]);
  std::printf("HAProxy takes %ld MB\n", std::atol(memory.c_str()) / 1'000);
  return 0;
}
