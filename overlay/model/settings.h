#pragma once

// The settings of networks that span hosts (base/setting.h).

#include <string>
#include <vector>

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
  bool firewallExceptions = true;
  std::vector<std::string> publishAllow = {};

  bool operator==(const NetworkSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    using Key = base::SettingKey;
    visit(Key{.name = "overlay_networks",
              .help = "Whether the networks that clients create are overlay networks, so that "
                      "containers reach each other across nodes and ports are published on every "
                      "node. Must be the same on every node."},
          &NetworkSettings::spanningNetworks);
    visit(Key{.name = "network_pool",
              .help = "Address pool for networks that are created without a subnet.",
              .form = Key::Form::subnet},
          &NetworkSettings::networkPool);
    visit(
        Key{.name = "network_prefix",
            .help =
                "Prefix length of the subnets allocated from the pool; 22 allows 1,021 containers.",
            .min = 8,
            .max = 29},
        &NetworkSettings::networkPrefix);
    visit(Key{.name = "cluster_network",
              .help = "Whether containers that specify no network join the cluster's default "
                      "network. The label io.drover.network overrides it."},
          &NetworkSettings::clusterNetwork);
    visit(Key{.name = "cluster_network_subnet",
              .help = "Subnet of the cluster's default network, which is created when the first "
                      "container needs it.",
              .form = Key::Form::subnet},
          &NetworkSettings::clusterNetworkSubnet);
    visit(Key{.name = "network_encryption",
              .help = "Whether traffic between nodes is encrypted for networks created without "
                      "--opt encrypted=true or encrypted=false."},
          &NetworkSettings::networkEncryption);
    visit(Key{.name = "wireguard_port",
              .help = "UDP port for encrypted traffic between nodes.",
              .min = 1,
              .max = 65535},
          &NetworkSettings::wireguardPort);
    visit(Key{.name = "vxlan_port",
              .help = "UDP port for overlay network traffic. Unencrypted networks use the next "
                      "port. Must be the same on every node.",
              .min = 1,
              .max = 65534},
          &NetworkSettings::vxlanPort);
    visit(Key{.name = "firewall_exceptions",
              .help = "Whether droverd admits the traffic on its own devices in a host firewall "
                      "that denies by default, such as ufw or firewalld."},
          &NetworkSettings::firewallExceptions);
    visit(Key{.name = "publish_allow",
              .help = "Subnets of the clients that may use published ports. "
                      "The label io.drover.publish.allow overrides it, and it does not cover "
                      "the load balancer's entrypoints. Must be the same on every node.",
              .form = Key::Form::clients,
              .empty = "everyone"},
          &NetworkSettings::publishAllow);
  }
};

}  // namespace overlay
