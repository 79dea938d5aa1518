#pragma once

// Orders certificates for the hosts that containers serve by HTTPS and for which there is none, and
// new ones when a third of their life is left, or earlier if the server asks for that. One node
// does it for the cluster, one after the other. The last order for each host is an object of the
// cluster, order/<host>: so all nodes can tell of it, and pauses hold whichever node comes to order
// next.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "cluster/catalog/controller.h"
#include "cluster/catalog/object_store.h"
#include "ingress/tls/acme.h"
#include "ingress/tls/cluster_certificates.h"
#include "ingress/tls/dns_challenges.h"
#include "ingress/tls/early_renewals.h"

namespace ingress {

class CertificateOrders {
 public:
  struct Parts : catalog::Runtime {
    catalog::ObjectStore& store;
    AcmeServer server;      // without a url nothing is ordered
    std::string directory;  // for files
    // The hosts for which there is no certificate, or one that is to be renewed or is `outdated`.
    std::function<std::set<std::string>(const std::set<std::string>& outdated)> wanted;
    // Waits until all nodes act on what this one knows.
    std::function<base::Task<>()> settled;
  };
  // All must outlive it.
  explicit CertificateOrders(Parts parts);

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);
  void setServer(const AcmeServer& server);
  // By which servers know that hosts are ours; empty: there is no account yet. See acme.h.
  const std::string& thumbprint() const { return thumbprint_; }
  // What nodes are to show for TLS-ALPN-01 just now, PEM; mostly empty.
  std::string challenge() const;
  // Called when one of both has changed.
  void onChange(std::function<void()> listener) { changed_ = std::move(listener); }

  // `zones` must stay until the feed is closed. The setting acme_dns_hook takes precedence.
  void setZones(DnsChallenges& zones) { zones_ = &zones; }

  // Reports that Parts::wanted may return something else.
  void wantedChanged() {
    if (!parts_.server.url.empty()) controller_.wake();
  }

  struct Order {
    std::string state;        // "pending", "valid" or "invalid" (RFC 8555, section 7.1.6)
    std::string challenge;    // its type
    std::string reason;       // why it is invalid
    std::string shown;        // see challenge()
    uint64_t failures = 0;    // in a row
    int64_t notBefore = 0;    // the next one; seconds since 1970
    uint64_t index = 0;       // of its object
    std::string server = {};  // the URL at which it was placed
    // The last certificate that an order for this host produced.
    struct Issued {
      std::string server;  // empty: there is none
      std::string digest;  // SHA-256 of the PEM; empty if an earlier version of droverd ordered it
      int64_t time = 0;    // seconds since 1970
    } issued = {};
  };
  const std::map<std::string, Order>& orders() const { return orders_; }  // by host
  // The hosts whose failed orders still matter. An order stays in the store when its route is
  // removed, or when its host has a certificate from elsewhere.
  std::set<std::string> neededHosts() const;
  // Ends the pause after a failed order. Throws base::ApiError.
  base::Task<> retry(std::string host);

 private:
  void reconcile();
  std::set<std::string> issuedByOtherServers() const;
  std::map<std::string, std::string> issuedByThisServer() const;
  void learnAccount();
  void learnOrder(const std::string& host, std::optional<Order> order);
  base::Task<> order(std::string host);
  base::Task<bool> write(std::string host, Order& order);
  base::Task<OrderOutcome> obtain(std::string host, Order& order);
  base::Task<> showChallenge(std::string host, Order& order);
  AcmeServer serverFor(const std::string& host) const;
  base::Task<> publishChallenges(std::string host, std::set<std::string>& values,
                                 std::string& error);

  Parts parts_;
  DnsChallenges* zones_ = nullptr;
  std::string account_, thumbprint_;
  std::function<void()> changed_;
  std::map<std::string, Order> orders_;
  std::map<std::string, uint64_t> failedConnections_;  // in a row, by host
  catalog::Controller controller_;
  EarlyRenewals renewals_;
};

}  // namespace ingress
