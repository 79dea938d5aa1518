#include "dns/name_servers.h"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>

#include "overlay/model/address.h"

namespace dns {
namespace {

constexpr size_t mostServers = 3;
constexpr base::milliseconds lookEvery(1000);

}  // namespace

std::vector<std::string> nameServersIn(std::string_view resolvConf) {
  std::vector<std::string> servers;
  std::istringstream lines{std::string(resolvConf)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string word, address;
    words >> word >> address;
    // What follows a % is the interface of an address that is valid on one link only.
    bool isOne =
        word == "nameserver" && overlay::Address::parse(address.substr(0, address.find('%')));
    bool isKnown = std::find(servers.begin(), servers.end(), address) != servers.end();
    if (isOne && !isKnown && servers.size() < mostServers) servers.push_back(address);
  }
  return servers;
}

const std::vector<std::string>& HostNameServers::servers(base::Time now) {
  if (lookedAt_ != base::Time() && now < lookedAt_ + lookEvery) return servers_;
  lookedAt_ = now;
  struct stat file {};
  if (::stat(path_.c_str(), &file) != 0) return servers_;
  bool isSame = file.st_ino == file_ && file.st_mtim.tv_sec == changedAt_.tv_sec &&
                file.st_mtim.tv_nsec == changedAt_.tv_nsec;
  if (isSame) return servers_;
  std::ifstream opened(path_);
  std::string content(std::istreambuf_iterator<char>(opened), {});
  servers_ = nameServersIn(content);
  file_ = file.st_ino;
  changedAt_ = file.st_mtim;
  return servers_;
}

}  // namespace dns
