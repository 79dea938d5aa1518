#pragma once

// The settings of the name server (base/setting.h).

#include <string>
#include <vector>

#include "base/setting.h"

namespace dns {

struct NameSettings {
  std::vector<std::string> nameServers;
  bool dnsFastPath = true;

  bool operator==(const NameSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    using Key = base::SettingKey;
    visit(Key{.name = "dns_servers",
              .help = "IP addresses of the upstream DNS servers for names outside the cluster, in "
                      "order of preference.",
              .form = Key::Form::address,
              .empty = "the servers in the host's /etc/resolv.conf"},
          &NameSettings::nameServers);
    visit(Key{.name = "dns_fast_path",
              .help = "Whether droverd answers containers that send many DNS queries inside their "
                      "network namespace, which skips the engine's forwarder."},
          &NameSettings::dnsFastPath);
  }
};

}  // namespace dns
