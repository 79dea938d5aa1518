#pragma once

// The settings of balancing (base/setting.h).

#include <string>
#include <vector>

#include "base/setting.h"

namespace ingress {

struct BalanceSettings {
  std::string balanceEntries = "web=80, websecure=443/tls";
  std::string balanceNodes;
  std::string balanceCertificates = "/etc/drover/certificates";
  std::vector<std::string> balanceTrust;
  std::string balanceAccessLog, acmeServer, acmeEmail, acmeDnsHook;
  bool acmeTlsAlpn = false;

  bool operator==(const BalanceSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    using Key = base::SettingKey;
    visit(Key{.name = "lb_entrypoints",
              .help =
                  "Where requests come in that labels lead to containers: names and ports, "
                  "as web=80, websecure=443/tls, db=5432/tcp, dns=53/udp. A port is opened when a "
                  "container asks for it. Must be the same on every node. With /proxy behind "
                  "it those of balance_trust say by the PROXY protocol who asks.",
              .form = Key::Form::entries,
              .empty = "no balancing",
              .alias = "balance_entries"},
          &BalanceSettings::balanceEntries);
    visit(Key{.name = "balance_nodes",
              .help = "Only nodes with this label (docker node update --label-add) open entries. "
                      "Without a value any will do.",
              .form = Key::Form::label,
              .empty = "all nodes"},
          &BalanceSettings::balanceNodes);
    visit(Key{.name = "balance_certificates",
              .help = "Directory with certificates for https, each a file NAME.pem with its chain "
                      "and its key. Changes are noticed.",
              .empty = "those of the cluster's own authority"},
          &BalanceSettings::balanceCertificates);
    visit(Key{.name = "lb_trusted_proxies",
              .help = "Subnets of proxies in front of the nodes, whose X-Forwarded-* headers are "
                      "kept. Those of others are replaced.",
              .form = Key::Form::subnet,
              .empty = "none",
              .alias = "balance_trust"},
          &BalanceSettings::balanceTrust);
    visit(Key{.name = "balance_access_log",
              .help = "A syslog server that is told of each request, as JSON: /dev/log, or an "
                      "address with a port for UDP.",
              .empty = "none"},
          &BalanceSettings::balanceAccessLog);
    visit(Key{.name = "acme_server",
              .help = "Where certificates are ordered for hosts that containers serve by https and "
                      "that have none: letsencrypt, or the URL of a server's directory (RFC 8555). "
                      "Whoever sets it accepts the server's terms.",
              .empty = "nowhere"},
          &BalanceSettings::acmeServer);
    visit(Key{.name = "acme_email",
              .help = "To whom that server writes about certificates that end.",
              .empty = "nobody"},
          &BalanceSettings::acmeEmail);
    visit(
        Key{.name = "acme_dns_hook",
            .help = "A program that puts the records into your DNS by which that server knows that "
                    "hosts are yours, so that it need not reach them: a hook of dehydrated, as "
                    "there are for most DNS providers. On every node.",
            .empty = "the server asks the hosts by HTTP"},
        &BalanceSettings::acmeDnsHook);
    visit(Key{.name = "acme_tls_alpn",
              .help = "Whether that server verifies hosts at port 443 (TLS-ALPN-01) instead of "
                      "port 80. No effect with acme_dns_hook."},
          &BalanceSettings::acmeTlsAlpn);
  }
};

}  // namespace ingress
