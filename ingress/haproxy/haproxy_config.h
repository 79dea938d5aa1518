#pragma once

// HAProxy's configuration, made of a plan; for versions 2.6 and later. Pure.
//
// What labels say is data there and nothing else: each text is one word, in quotes, and means
// itself where HAProxy would look for more in it.

#include <string>
#include <vector>

#include "ingress/haproxy/server_slots.h"
#include "ingress/routing/balance_plan.h"
#include "ingress/routing/settings.h"

namespace ingress {

struct HaproxySettings {
  std::string socket;                // for commands
  std::string user;                  // whom it becomes after its start; empty: nobody else
  std::string certificates;          // a file that lists them
  std::string defaultCertificate;    // the first file of that list; empty: no route uses TLS
  std::string tables;                // the directory of the routing tables (route_tables.h)
  std::string accessLog;             // a syslog server that hears of each request; empty: none
  std::string thumbprint;            // of an ACME account (acme.h); empty: there is none
  std::string webhooks;              // where droverd takes them, ADDRESS:PORT; empty: nowhere
  std::vector<std::string> trusted;  // subnets of proxies in front of it
  std::string cookieKey;             // the same on all nodes
  std::string script;                // a file with guardScript and postgresScript
  // By which it knows its own connections to itself from those of other processes of the host.
  std::string innerKey = "-";
  std::string challenge;  // a file with the certificate for TLS-ALPN-01 (acme.h)
  bool hasIpv6 = true;
  unsigned threads = 1;
  int maxConnections = BalanceSettings().balanceMaxConnections;
};

struct HaproxyConfig {
  std::string text;
  // Changes whenever a reload is needed, and stands in the text as its description: a hash, and the
  // ports that are open.
  std::string structure;
  size_t lines = 0;
  std::vector<std::pair<size_t, std::string>> sections;  // the first line, and the route's ID

  // Returns the ID of the route that the line belongs to, or nothing. The first line is 0.
  std::string routeOfLine(size_t line) const;
};
HaproxyConfig haproxyConfig(const BalancePlan& plan, const Layout& layout, const AllSlots& slots,
                            const HaproxySettings& settings);

// One word of a configuration that means this text. `isFormat`: where % has a meaning.
std::string haproxyWord(std::string_view text, bool isFormat = false);

}  // namespace ingress
