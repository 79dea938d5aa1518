#include "ingress/ports/clients.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <set>
#include <sstream>
#include <string>

#include "ingress/ports/host_ports.h"

namespace ingress {
namespace {

// States of TCP (the kernel's net/tcp_states.h): from the client's first packet to the last answer.
constexpr std::array<std::string_view, 6> talking = {
    "01",  // established
    "03",  // being established
    "04",  // we have closed, and the last has not arrived yet
    "08",  // the client has asked all that it will
    "09",  // both have closed, and the last has not arrived yet
    "0B",  // likewise, at the same time
};

}  // namespace

size_t clientsIn(std::string_view table) {
  const std::set<uint16_t> served = listeningPorts(table);
  size_t clients = 0;
  eachSocket(table, [&](const ListedSocket& each) {
    bool isTalking = std::find(talking.begin(), talking.end(), each.state) != talking.end();
    if (isTalking && served.contains(each.port)) clients++;
  });
  return clients;
}

std::optional<size_t> clientsOf(int64_t process) {
  size_t clients = 0;
  for (const char* family : {"tcp", "tcp6"}) {
    std::ifstream file("/proc/" + std::to_string(process) + "/net/" + family);
    if (!file && std::string_view(family) == "tcp") return std::nullopt;
    std::stringstream table;
    table << file.rdbuf();
    clients += clientsIn(table.view());
  }
  return clients;
}

}  // namespace ingress
