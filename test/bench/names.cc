// The memory that 50,000 names take: 10,000 containers with a name, a short id, a host name, an
// alias and a service each. Prints what the names take, and with them the index of containers.

#include <malloc.h>

#include <cstdio>
#include <string>

#include "dns/name_directory.h"
#include "test/dns/name_house.h"

namespace {

double megabytes(bool withNames) {
  const size_t before = ::mallinfo2().uordblks;
  test::NameHouse house;
  dns::NameDirectory names(house.index, house.networks, house.nodes);
  if (withNames) names.follow(house.feed);
  for (int each = 10'000; each < 20'000; each++) {
    const std::string number = std::to_string(each);
    house.run('b', number + "-shop-web", "{" + house.on("app", "10.1.0.17") + "}",
              R"({"Hostname":"host)" + number + R"(","Aliases":{"app":["alias)" + number + "\"]}}",
              "running",
              R"({"com.docker.compose.project":"shop","com.docker.compose.service":"web)" + number +
                  "\"}");
  }
  for (const char* name : {"host10001", "alias10001", "web10001.shop"}) {
    if (withNames && names.find(names.asContainer("10000-shop-web"), name).empty()) std::abort();
  }
  const size_t used = ::mallinfo2().uordblks - before;
  house.feed.close();
  return static_cast<double>(used) / 1e6;
}

}  // namespace

int main() {
  const double index = megabytes(false), all = megabytes(true);
  std::printf("50,000 names: %.1f MB; with their 10,000 containers: %.1f MB\n", all - index, all);
}
