#include "ingress/tls/certificate_orders.h"

#include <cstdlib>
#include <ctime>
#include <stdexcept>
#include <utility>

#include "base/backoff.h"
#include "base/digest.h"
#include "base/fault.h"
#include "base/json.h"
#include "base/offload.h"
#include "base/status.h"
#include "ingress/tls/certificates.h"
#include "ingress/tls/migrations.h"

namespace ingress {
namespace {

using base::milliseconds;

// The key of the account, which all nodes use. Of several, which two halves of a split have made,
// the first one counts.
constexpr auto accountKind = catalog::textKind("acme/", true);

constexpr milliseconds orderDelay(500), lookForChallenge(50);
// In seconds. By then an order has ended, and what came of it is known everywhere.
constexpr int64_t againAfter = 10 * 60;
// Servers allow a few failures an hour.
constexpr base::Backoff orderBackoff(std::chrono::minutes(15), std::chrono::hours(12));
constexpr base::Backoff connectBackoff(std::chrono::seconds(10), std::chrono::minutes(15));

std::optional<CertificateOrders::Order> decodeOrder(std::string_view,
                                                    const cluster::ObjectVersion& stored) {
  const rapidjson::Document json = base::parseJson(stored.value);
  auto text = [&](const char* name) { return std::string(base::text(json, name)); };
  auto seconds = [&](const char* name) { return static_cast<int64_t>(base::number(json, name)); };
  CertificateOrders::Order order{text("State"),
                                 text("Challenge"),
                                 text("Reason"),
                                 text("Shown"),
                                 base::number(json, "Failures"),
                                 seconds("NotBefore"),
                                 stored.index,
                                 text("Server")};
  order.issued = {text("IssuedBy"), text("IssuedDigest"), seconds("IssuedAt")};
  return migratedOrder(std::move(order));
}

std::string encodeOrder(const CertificateOrders::Order& order) {
  base::JsonWriter json;
  json.object().member("State", order.state).member("Challenge", order.challenge);
  json.member("Reason", order.reason).member("Shown", order.shown);
  json.member("Failures", order.failures).member("NotBefore", order.notBefore);
  json.member("Server", order.server).member("IssuedBy", order.issued.server);
  json.member("IssuedDigest", order.issued.digest).member("IssuedAt", order.issued.time);
  return json.endObject().text();
}

constexpr catalog::ObjectKind<CertificateOrders::Order> orderKind{"order/", decodeOrder,
                                                                  encodeOrder};

// A user may have uploaded another certificate under the host's name since.
bool isResultOf(const CertificateOrders::Order::Issued& issued, const std::string& pem) {
  if (!issued.digest.empty()) return issued.digest == base::sha256(pem);
  constexpr int64_t sameOrderWithin = 2 * 3'600;  // servers backdate certificates by an hour
  try {
    return std::abs(parseCertificate(pem).since - issued.time) < sameOrderWithin;
  } catch (const std::runtime_error&) {
    return false;
  }
}

}  // namespace

CertificateOrders::CertificateOrders(Parts parts)
    : parts_(std::move(parts)),
      controller_(parts_, {.name = "acme", .runsOn = catalog::RunsOn::leader, .delay = orderDelay},
                  [this] { reconcile(); }),
      renewals_({parts_, parts_.server, [this] { return issuedByThisServer(); },
                 [this] { controller_.wake(); }}) {}

void CertificateOrders::follow(catalog::RecordFeed& feed) {
  parts_.store.watch(accountKind, [this](const auto&...) { learnAccount(); });
  parts_.store.watch(orderKind, std::bind_front(&CertificateOrders::learnOrder, this));
  feed.onMembership({nullptr, [this] {
                       orders_.clear();
                       account_.clear();
                       thumbprint_.clear();
                     }});
}

void CertificateOrders::setServer(const AcmeServer& server) {
  parts_.server = server;
  renewals_.setServer(server);
  failedConnections_.clear();
  orders_.clear();
  if (!parts_.nodes.clustered()) return;
  learnAccount();
  for (auto& [host, order] : parts_.store.list(orderKind)) learnOrder(host, std::move(order));
  wantedChanged();
}

void CertificateOrders::learnOrder(const std::string& host, std::optional<Order> order) {
  if (parts_.server.url.empty()) return;
  if (order) orders_[host] = std::move(*order);
  renewals_.issuedChanged();
  if (changed_) changed_();
}

void CertificateOrders::learnAccount() {
  const std::map<std::string, std::string> accounts = parts_.store.list(accountKind);
  std::string account =
      accounts.empty() || parts_.server.url.empty() ? "" : accounts.begin()->second;
  if (account == account_) return;
  account_ = std::move(account);
  thumbprint_ = account_.empty() ? "" : thumbprintOf(account_);
  if (changed_) changed_();
}

// False if another node has written since, or too few answer.
base::Task<bool> CertificateOrders::write(std::string host, Order& order) {
  bool isCurrent = false;
  auto replace = [&](std::optional<Order>& stored) {
    isCurrent = (stored ? stored->index : 0) == order.index;
    stored = order;
    return isCurrent;
  };
  const base::Status status =
      co_await base::statusOf(parts_.store.update(orderKind, host, replace));
  if (!status.ok() || !isCurrent) co_return false;
  order.index++;
  co_return true;
}

std::set<std::string> CertificateOrders::neededHosts() const {
  std::set<std::string> outdated = issuedByOtherServers();
  // Only the leader knows whether the server has asked for an early renewal.
  for (const auto& [host, order] : orders_) {
    if (order.server == parts_.server.url && order.issued.server == order.server)
      outdated.insert(host);
  }
  return parts_.wanted(outdated);
}

base::Task<> CertificateOrders::retry(std::string host) {
  if (!orders_.contains(host)) throw base::ApiError(404, "no ACME order for " + host);
  if (!neededHosts().contains(host))
    throw base::ApiError(409, "no route needs a certificate for " + host);
  auto endPause = [&host](std::optional<Order>& stored) {
    if (!stored || stored->state != "invalid")
      throw base::ApiError(409, "the last ACME order for " + host + " has not failed");
    stored->notBefore = std::time(nullptr);
    return true;
  };
  co_await parts_.store.update(orderKind, host, endPause);
}

// Of the latest order: an earlier one may be left by a node that died.
std::string CertificateOrders::challenge() const {
  std::string shown;
  int64_t latest = std::time(nullptr);
  for (const auto& [host, each] : orders_) {
    if (each.shown.empty() || each.notBefore < latest) continue;
    latest = each.notBefore;
    shown = each.shown;
  }
  return shown;
}

std::set<std::string> CertificateOrders::issuedByOtherServers() const {
  std::set<std::string> candidates, hosts;
  for (const auto& [host, order] : orders_) {
    const std::string& server = order.issued.server;
    if (!server.empty() && server != parts_.server.url) candidates.insert(host);
  }
  if (candidates.empty()) return hosts;
  for (const auto& [id, shared] : parts_.store.list(certificateKind)) {
    if (candidates.contains(shared.name) && isResultOf(orders_.at(shared.name).issued, shared.pem))
      hosts.insert(shared.name);
  }
  return hosts;
}

std::map<std::string, std::string> CertificateOrders::issuedByThisServer() const {
  std::set<std::string> ordered;
  for (const auto& [host, order] : orders_) {
    if (order.issued.server == parts_.server.url) ordered.insert(host);
  }
  std::map<std::string, std::string> issued;
  if (ordered.empty()) return issued;
  // With all of them outdated, the wanted hosts are those that routes still serve.
  const std::set<std::string> served = parts_.wanted(ordered);
  for (const auto& [id, shared] : parts_.store.list(certificateKind)) {
    if (ordered.contains(shared.name) && served.contains(shared.name) &&
        isResultOf(orders_.at(shared.name).issued, shared.pem))
      issued[shared.name] = shared.pem;
  }
  return issued;
}

void CertificateOrders::reconcile() {
  if (parts_.server.url.empty()) return;
  if (controller_.hasTasks()) return controller_.wake();
  const std::set<std::string> due = renewals_.due();
  std::set<std::string> outdated = issuedByOtherServers();
  outdated.insert(due.begin(), due.end());
  for (const std::string& host : parts_.wanted(outdated)) {
    auto last = orders_.find(host);
    // A pause applies only to the server and the challenge that caused it.
    bool isPaused = last != orders_.end() && std::time(nullptr) < last->second.notBefore &&
                    (last->second.server.empty() || last->second.server == parts_.server.url) &&
                    (last->second.state != "invalid" || !serverFor(host).usesZone ||
                     last->second.challenge == "dns-01");
    // The pause after a success only waits for the certificate, and one that is due has arrived.
    if (isPaused && !(due.contains(host) && last->second.state == "valid")) {
      controller_.wakeAfter(std::chrono::seconds(last->second.notBefore - std::time(nullptr)));
      continue;
    }
    controller_.spawn(order(host));
    return controller_.wake();
  }
}

base::Task<> CertificateOrders::order(std::string host) {
  Order order = orders_.contains(host) ? orders_.at(host) : Order();
  if (std::exchange(order.server, parts_.server.url) != parts_.server.url) order.failures = 0;
  order.state = "pending";
  order.challenge = serverFor(host).challenge();
  order.shown.clear();
  order.notBefore = std::time(nullptr) + againAfter;
  bool isOurs = co_await write(host, order);
  if (!isOurs) co_return;
  const OrderOutcome outcome = co_await obtain(host, order);
  order.shown.clear();
  order.state = outcome.pem.empty() ? "invalid" : "valid";
  order.reason = outcome.fault;
  if (!outcome.isUnreachable) failedConnections_.erase(host);
  if (!outcome.pem.empty()) {
    order.failures = 0;
    order.issued = {order.server, base::sha256(outcome.pem), std::time(nullptr)};
    parts_.log.info("certificate issued", {{"host", host}});
  } else {
    const milliseconds delay = outcome.isUnreachable
                                   ? connectBackoff.delayAfter(failedConnections_[host]++)
                                   : orderBackoff.delayAfter(order.failures++);
    const int64_t pause = delay / std::chrono::seconds(1);
    order.notBefore =
        std::time(nullptr) + (outcome.retryAfter ? outcome.retryAfter->count() : pause);
    parts_.log.warn("failed to obtain a certificate", {{"host", host}, {"reason", order.reason}});
  }
  co_await write(host, order);
}

base::Task<OrderOutcome> CertificateOrders::obtain(std::string host, Order& order) {
  base::Status done;
  if (account_.empty()) {
    const std::string key = co_await base::offload(parts_.loop, makeAccountKey);
    const std::string id = catalog::randomId();
    done = co_await base::statusOf(
        parts_.store.create(accountKind, id, key, catalog::Wait::quorum, "account"));
  }
  if (!done.ok()) co_return OrderOutcome{"", done.why()};
  // Whichever node is asked has to know the account.
  co_await parts_.settled();
  std::set<std::string> published;
  std::string zoneError;
  base::Scope beside(base::tellFaults(parts_.log, "certificates"));
  challengeIsShown(parts_.directory);  // what an order that was broken off has left
  const AcmeServer server = serverFor(host);
  if (server.usesZone) {
    beside.spawn(publishChallenges(host, published, zoneError));
  } else if (server.asksByTls) {
    beside.spawn(showChallenge(host, order));
  }
  auto work = [server, account = account_, host, directory = parts_.directory] {
    return orderCertificate(server, account, host, directory);
  };
  OrderOutcome outcome = co_await base::offload(parts_.loop, std::move(work));
  beside.cancelAll();
  for (const std::string& value : published) {
    done = co_await base::statusOf(zones_->withdraw(host, value));
    if (!done.ok())
      parts_.log.warn("failed to remove an ACME challenge",
                      {{"host", host}, {"reason", done.why()}});
  }
  if (outcome.pem.empty() && !zoneError.empty()) outcome.fault = zoneError;
  if (outcome.pem.empty()) co_return outcome;
  SharedCertificate issued{host, outcome.pem};
  done = co_await base::statusOf(putCertificate(parts_.store, std::move(issued)));
  if (!done.ok()) co_return OrderOutcome{"", done.why()};
  co_return outcome;
}

// An order that is retried has a new challenge, so this runs until it is cancelled.
base::Task<> CertificateOrders::showChallenge(std::string host, Order& order) {
  for (;;) {
    co_await base::sleepFor(parts_.loop, lookForChallenge);
    std::string pending = pendingChallenge(parts_.directory);
    if (pending.empty()) continue;
    order.shown = std::move(pending);
    co_await write(host, order);
    co_await parts_.settled();
    challengeIsShown(parts_.directory);
  }
}

AcmeServer CertificateOrders::serverFor(const std::string& host) const {
  AcmeServer server = parts_.server;
  server.usesZone = server.dnsHook.empty() && zones_ && zones_->answers(host);
  return server;
}

// Like showChallenge(), it runs until it is cancelled.
base::Task<> CertificateOrders::publishChallenges(std::string host, std::set<std::string>& values,
                                                  std::string& error) {
  for (;;) {
    co_await base::sleepFor(parts_.loop, lookForChallenge);
    const std::string value = pendingChallenge(parts_.directory);
    if (value.empty()) continue;
    values.insert(value);
    const base::Status published = co_await base::statusOf(zones_->publish(host, value));
    error = published.why();
    if (published.ok()) {
      challengeIsShown(parts_.directory);
    } else {
      abandonChallenge(parts_.directory);
    }
  }
}

}  // namespace ingress
