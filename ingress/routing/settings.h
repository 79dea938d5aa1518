#pragma once

// The settings of balancing (base/setting.h).

#include <algorithm>
#include <map>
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
  std::string acmeEabKid, acmeEabKeyFile;
  bool acmeTlsAlpn = false;
  int balanceMaxConnections = 32'000, balanceMaxOldWorkers = 24;

  bool operator==(const BalanceSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    using Key = base::SettingKey;
    visit(Key{.name = "lb_entrypoints",
              .help = "Entrypoints of the load balancer, as NAME=PORT with an optional /tls, /tcp "
                      "or /udp. A port is opened when a route uses it. With the suffix /proxy, "
                      "lb_trusted_proxies pass the client's address by the PROXY protocol. Must be "
                      "the same on every node.",
              .form = Key::Form::entries,
              .empty = "no load balancing"},
          &BalanceSettings::balanceEntries);
    visit(Key{.name = "balance_nodes",
              .help = "Only nodes with this label (docker node update --label-add) open the "
                      "entrypoints. A key without a value matches any value.",
              .form = Key::Form::label,
              .empty = "all nodes"},
          &BalanceSettings::balanceNodes);
    visit(Key{.name = "balance_certificates",
              .help = "Directory of HTTPS certificates. Each file NAME.pem holds a certificate "
                      "chain and its key. Changes are applied automatically.",
              .empty = "certificates signed by the cluster's CA"},
          &BalanceSettings::balanceCertificates);
    visit(Key{.name = "lb_trusted_proxies",
              .help = "Subnets of proxies in front of the nodes whose X-Forwarded-* headers are "
                      "trusted. The headers of other clients are replaced.",
              .form = Key::Form::subnet,
              .empty = "none"},
          &BalanceSettings::balanceTrust);
    visit(Key{.name = "balance_access_log",
              .help = "Syslog destination of the JSON access log: /dev/log, or ADDR:PORT for UDP.",
              .empty = "none",
              .takes = "a socket path or ADDR:PORT"},
          &BalanceSettings::balanceAccessLog);
    visit(Key{.name = "lb_max_connections",
              .help = "Approximate number of client connections that the load balancer of a node "
                      "accepts at the same time. Further clients wait.",
              .min = 1'000,
              .max = 500'000},
          &BalanceSettings::balanceMaxConnections);
    visit(Key{.name = "lb_max_old_workers",
              .help = "Maximum number of HAProxy workers that finish their connections after "
                      "reloads. Beyond it, the worker with the fewest connections is ended. Each "
                      "has up to 8 threads, which count against TasksMax of droverd's unit.",
              .min = 1,
              .max = 1'000},
          &BalanceSettings::balanceMaxOldWorkers);
    visit(Key{.name = "acme_server",
              .help = "ACME server (RFC 8555) that issues certificates for HTTPS hosts that have "
                      "none. Setting it accepts the server's terms of service.",
              .empty = "none",
              .takes = "letsencrypt, or the URL of an ACME directory"},
          &BalanceSettings::acmeServer);
    visit(Key{.name = "acme_email",
              .help = "Contact address of the ACME account, which some servers require. Let's "
                      "Encrypt sends no expiry notices to it.",
              .empty = "none",
              .takes = "an email address"},
          &BalanceSettings::acmeEmail);
    visit(Key{.name = "acme_eab_kid",
              .help = "Key ID for external account binding, which ACME servers such as ZeroSSL "
                      "and Google Trust Services require. Needs acme_eab_key_file.",
              .empty = "none",
              .takes = "the key ID that the CA issued"},
          &BalanceSettings::acmeEabKid);
    visit(Key{.name = "acme_eab_key_file",
              .help = "File with the HMAC key for external account binding, in base64url as the CA "
                      "issued it. Must exist on every node.",
              .empty = "none"},
          &BalanceSettings::acmeEabKeyFile);
    visit(
        Key{.name = "acme_dns_hook",
            .help = "Program that creates DNS records for the DNS-01 challenge, so that the ACME "
                    "server does not need to reach the hosts. It has the interface of a dehydrated "
                    "hook; these exist for most DNS providers. Must be installed on every node.",
            .empty = "the HTTP-01 challenge"},
        &BalanceSettings::acmeDnsHook);
    visit(Key{.name = "acme_tls_alpn",
              .help = "Use the TLS-ALPN-01 challenge on port 443 instead of HTTP-01 on port 80. No "
                      "effect with acme_dns_hook."},
          &BalanceSettings::acmeTlsAlpn);
  }
};

// Returns whether a node with these labels opens the entrypoints.
inline bool opensEntries(const BalanceSettings& settings,
                         const std::map<std::string, std::string>& nodeLabels) {
  const std::string& wanted = settings.balanceNodes;
  return wanted.empty() || std::ranges::any_of(nodeLabels, [&wanted](const auto& each) {
           return each.first == wanted || each.first + "=" + each.second == wanted;
         });
}

}  // namespace ingress
