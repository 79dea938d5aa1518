#pragma once

// The settings of networks that span hosts (base/setting.h).

#include <string>

#include "base/setting.h"

namespace overlay {

struct NetworkSettings {
  bool spanningNetworks = true;
  std::string networkPool = "10.192.0.0/10";
  int networkPrefix = 22;
  bool clusterNetwork = false;
  std::string clusterNetworkSubnet = "10.42.0.0/16";
  bool networkEncryption = true;
  int wireguardPort = 7949;
  int vxlanPort = 7947;

  bool operator==(const NetworkSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    using Key = base::SettingKey;
    visit(Key{.name = "overlay_networks",
              .help = "Whether the networks that clients create span all nodes, so that their "
                      "containers reach each other wherever they run, and published ports answer "
                      "on every node. Must be the same on every node.",
              .alias = "spanning_networks"},
          &NetworkSettings::spanningNetworks);
    visit(Key{.name = "network_pool",
              .help = "Addresses from which networks get their subnets if none is asked for.",
              .form = Key::Form::subnet},
          &NetworkSettings::networkPool);
    visit(Key{.name = "network_prefix",
              .help = "The length of the prefix of such subnets: 22 for 1,021 containers.",
              .min = 8,
              .max = 29},
          &NetworkSettings::networkPrefix);
    visit(
        Key{.name = "cluster_network",
            .help = "Whether containers that ask for no network are on the cluster's default one, "
                    "unless their label io.drover.network says otherwise."},
        &NetworkSettings::clusterNetwork);
    visit(Key{.name = "cluster_network_subnet",
              .help = "The subnet of the cluster's default network, which is made when the first "
                      "container needs it.",
              .form = Key::Form::subnet},
          &NetworkSettings::clusterNetworkSubnet);
    visit(Key{.name = "network_encryption",
              .help = "Whether networks are encrypted between nodes that are created without "
                      "--opt encrypted=true or encrypted=false."},
          &NetworkSettings::networkEncryption);
    visit(Key{.name = "wireguard_port",
              .help = "UDP port for the encrypted traffic between nodes.",
              .min = 1,
              .max = 65535},
          &NetworkSettings::wireguardPort);
    visit(Key{.name = "vxlan_port",
              .help = "UDP port for the traffic of networks, the same on every node. The next "
                      "one is for networks that are not encrypted.",
              .min = 1,
              .max = 65534},
          &NetworkSettings::vxlanPort);
  }
};

}  // namespace overlay
