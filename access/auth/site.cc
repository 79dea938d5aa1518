#include "access/auth/site.h"

#include <algorithm>
#include <cctype>
#include <fstream>
#include <iterator>

#include "access/auth/browser_session.h"
#include "access/auth/model/grants.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "base/wall_clock.h"
#include "cluster/agent/value_seal.h"
#include "cluster/catalog/fan_out.h"

namespace auth {
namespace {

// For each node to receive a revocation, and to confirm it.
constexpr base::milliseconds receiveTimeout(1'000), confirmTimeout(2'000), receivePoll(2);
// They cap the share of the cluster's objects that users and owners can take.
constexpr size_t maxSignOutsOfUser = 500, maxUsers = 20'000, maxBindingsOfEnvironment = 10'000;
constexpr const char* listenersRecord = "listeners";

std::string commaSeparated(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text.append(text.empty() ? "" : ", ").append(name);
  return text;
}

cluster::Secret sealingKey(const cluster::ClusterConfig& config) {
  return cluster::Secret(
      cluster::fromHex(base::sha256("drover access seal\n" + config.authorityKey)).value_or(""));
}

std::string urlHost(const std::string& address) {
  return !address.contains(':') ? address : "[" + address + "]";
}

// The certificates in tls_cert. A Docker context trusts only its own ca.pem, so it needs them. The
// file may also hold the key, which this leaves out.
std::string ownChain(const Listeners& listeners) {
  if (listeners.ownCertificate.empty()) return {};
  std::ifstream file(listeners.ownCertificate);
  std::string chain;
  for (const std::string& each :
       cluster::certificatesIn({std::istreambuf_iterator<char>(file), {}}))
    chain += each;
  return chain;
}

// Appends four digits by which a mistyped ID is recognized, and returns upper case.
std::string withCheckDigits(std::string id) {
  id += base::sha256(id).substr(0, 4);
  std::ranges::transform(id, id.begin(), [](unsigned char c) { return std::toupper(c); });
  return id;
}

base::Task<> awaitRevocation(const Site& site, std::string target) {
  base::Loop& loop = site.context.loop;
  for (const base::Time until = loop.now() + receiveTimeout; !site.directory().isRevoked(target);) {
    if (loop.now() >= until) throw base::ApiError(504, "the revocation has not arrived");
    co_await base::sleepFor(loop, receivePoll);
  }
}

}  // namespace

std::string randomHex(size_t bytes) {
  return cluster::toHex(cluster::Secret::random(bytes).reveal());
}

// OpenSSL prints a serial number in upper case and without leading zeros.
std::string newCredentialId() {
  return withCheckDigits("7" + randomHex(14).substr(1));
}

bool isCredentialId(std::string_view text) {
  return text.size() == 32 && withCheckDigits(base::lowered(text.substr(0, 28))) == text;
}

template <class T>
void Site::follow(const catalog::ObjectKind<T>& kind) {
  store.watch(kind, [this](const std::string& id, std::optional<T> object) {
    directory_.set(id, std::move(object));
    // Many objects can arrive in one turn.
    notifyTimer_.start(base::milliseconds(0), [this] { changed(); });
  });
}

Site::Site(catalog::Context& context, AccessSettings settings, Listeners listeners)
    : context(context),
      store(context.whole.store),
      settings(std::move(settings)),
      listeners(std::move(listeners)),
      notifyTimer_(context.loop) {
  follow(revocationKind);
  follow(signOutKind);
  follow(environmentKind);
  follow(providerKind);
  follow(userKind);
  follow(bindingKind);
  follow(credentialKind);
  follow(registryKind);
  context.whole.feed.onMembership({[this](const cluster::Endpoint&) { changed(); },
                                   [this] {
                                     directory_.clear();
                                     notifyTimer_.start(base::milliseconds(0),
                                                        [this] { changed(); });
                                   }});
  context.routes.addForAllNodes(
      "POST", "/drover/v1/access/revoked",
      [this](const catalog::ApiRequest& request) { return awaitRevocation(*this, request.body); });
}

void Site::changed() const {
  for (const std::function<void()>& listener : listeners_) listener();
}

base::Task<> Site::addRights(std::string action, std::function<base::Task<>()> work) {
  co_await store.withLease("access", std::move(action), std::move(work));
}

base::Task<User> Site::createUser(User user) {
  if (user.provider.empty() && !isName(user.name)) throw base::ApiError(400, std::string(nameRule));
  if (user.provider.empty() && directory_.findUser(user.name))
    throw base::ApiError(409, "a user or a service account named " + user.name + " already exists");
  if (directory_.users().size() >= maxUsers)
    throw base::ApiError(
        400, "the cluster has reached its limit of " + std::to_string(maxUsers) + " users");
  user.id = catalog::randomId();
  user.epoch = randomHex(12);
  user.created = base::unixTime();
  co_await store.create(userKind, user.id, user, catalog::Wait::allNodes, user.name);
  co_return user;
}

void Site::checkNewBinding(const std::string& environment) const {
  const std::vector<std::string> open =
      directory_.bindings().empty() ? nodesWithPlainTcp() : std::vector<std::string>();
  if (!open.empty())
    throw base::ApiError(
        409,
        "cannot give anybody a role while plain-tcp:// makes every local process an admin on " +
            commaSeparated(open) + "; remove that listener from the setting listen");
  const auto count = std::ranges::count_if(directory_.bindings(), [&](const auto& each) {
    return each.second.environment == environment;
  });
  if (static_cast<size_t>(count) >= maxBindingsOfEnvironment)
    throw base::ApiError(400, "the environment has reached its limit of " +
                                  std::to_string(maxBindingsOfEnvironment) + " role bindings");
}

base::Task<Binding> Site::createBinding(Binding binding) {
  checkNewBinding(binding.environment);
  binding.id = catalog::randomId();
  binding.created = base::unixTime();
  if (binding.sponsors.empty())
    binding.sponsors = sponsorsOf(directory_, binding.createdBy, binding.environment);
  const std::string name = directory_.displayName(binding.subject);
  co_await store.create(bindingKind, binding.id, binding, catalog::Wait::allNodes, name);
  co_return binding;
}

base::Task<std::vector<std::string>> Site::revoke(std::string target, catalog::Principal by,
                                                  int64_t expires) {
  const bool usesReserve = by.role >= Role::owner || by.name.empty();
  const auto own = std::ranges::count_if(
      directory_.revocations(), [&](const auto& each) { return each.second.by == by.name; });
  if (!usesReserve && static_cast<size_t>(own) >= maxSignOutsOfUser)
    throw base::ApiError(
        429, by.name + " has revoked too many credentials lately; ask an admin to revoke this one");
  if (!directory_.isRevoked(target)) {
    const Revocation revocation{catalog::randomId(), target, by.name, base::unixTime(), expires};
    const catalog::ObjectKind<Revocation>& kind = usesReserve ? revocationKind : signOutKind;
    co_await store.create(kind, revocation.id, revocation, catalog::Wait::quorum, revocation.id);
  }
  std::vector<cluster::Node> others = context.agent.nodes();
  std::erase_if(others, [](const cluster::Node& node) { return node.self; });
  base::HttpCall call =
      catalog::changeCall("POST", "/drover/v1/access/revoked", std::move(target), confirmTimeout);
  call.idempotent = true;
  const std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(context.engine, std::move(others), std::move(call));
  std::vector<std::string> unreachable;
  for (const catalog::NodeReply& reply : replies) {
    if (!reply.done) unreachable.push_back(reply.node.name);
  }
  std::ranges::sort(unreachable);
  co_return unreachable;
}

const Environment& Site::managedEnvironment(const catalog::ApiRequest& request,
                                            std::string_view reference) const {
  const catalog::Principal& caller = request.principal;
  const Environment* found =
      directory_.environment(reference.empty() ? caller.environment : reference);
  if (!caller.isAdmin() && (!found || found->id != caller.environment))
    throw base::ApiError(
        403,
        "permission denied: only an admin can manage another environment than that of the "
        "request; use a context for " +
            std::string(reference.substr(0, 64)));
  if (!found)
    throw base::ApiError(404, "No such environment: " + std::string(reference.substr(0, 64)) +
                                  "; see \"docker drover env ls\"");
  return *found;
}

std::string Site::ownAddress() const {
  for (const cluster::Node& node : context.agent.nodes()) {
    if (node.self) return urlHost(node.address);
  }
  return {};
}

std::string Site::ownWebUrl() const {
  if (listeners.webPort == 0) return {};
  if (!settings.webUrl.empty() || !context.agent.clustered()) return settings.webUrl;
  return "https://" + ownAddress() +
         (listeners.webPort == 443 ? "" : ":" + std::to_string(listeners.webPort));
}

void Site::publishListeners() const {
  const cluster::Record* published = context.agent.find(context.agent.self(), listenersRecord);
  if (listeners.webPort == 0 && !listeners.hasPlainTcp && !published) return;
  base::JsonWriter json;
  json.object().member("WebURL", ownWebUrl()).member("PlainTCP", listeners.hasPlainTcp).endObject();
  if (!published || published->value != json.text())
    context.agent.put(listenersRecord, json.text());
}

std::vector<std::string> Site::nodesWithPlainTcp() const {
  std::vector<std::string> names;
  for (const cluster::Node& node : context.agent.nodes()) {
    const cluster::Record* record = context.agent.find(node.id, listenersRecord);
    if (node.self ? listeners.hasPlainTcp
                  : record && base::isTrue(base::parseJson(record->value), "PlainTCP"))
      names.push_back(node.name);
  }
  return names;
}

std::string Site::anyWebUrl() const {
  if (listeners.webPort != 0 || !context.agent.clustered()) return ownWebUrl();
  for (const cluster::Node& node : context.agent.nodes()) {
    const cluster::Record* record =
        node.up ? context.agent.find(node.id, listenersRecord) : nullptr;
    std::string url(record ? base::text(base::parseJson(record->value), "WebURL") : "");
    if (!url.empty()) return url;
  }
  return {};
}

std::string Site::webUrl() const {
  std::string url = anyWebUrl();
  if (url.empty())
    throw base::ApiError(
        409, "no node serves sign-ins; run \"docker drover config set web_listen=0.0.0.0:8443\"");
  return url;
}

std::string Site::seal(std::string_view purpose, std::string_view text) const {
  return cluster::toHex(cluster::sealValue(sealingKey(context.agent.config()), purpose, text));
}

std::optional<std::string> Site::open(std::string_view purpose, std::string_view sealed) const {
  const std::optional<std::string> bytes = cluster::fromHex(sealed);
  if (!bytes || !context.agent.clustered()) return std::nullopt;
  return cluster::openValue(sealingKey(context.agent.config()), purpose, *bytes);
}

std::string Site::startSession(const User& user, int64_t expires,
                               catalog::ApiExtras& response) const {
  const Credential session{.kind = Credential::Kind::session,
                           .id = newCredentialId(),
                           .user = user.id,
                           .epoch = user.epoch,
                           .expires = expires};
  const std::string sealed = seal(sessionPurpose, encode(session));
  response.headers +=
      sessionCookieLine(sealed.substr(0, sealed.size() / 2), expires - base::unixTime());
  return sealed.substr(sealed.size() / 2);
}

// The address that the listener's certificate is valid for.
std::string Site::dockerHost() const {
  if (listeners.tlsPort == 0) return {};
  std::string host = ownAddress();
  if (!listeners.ownCertificate.empty() && !settings.webUrl.empty())
    host = hostOfOrigin(settings.webUrl);
  return "tcp://" + host + ":" + std::to_string(listeners.tlsPort);
}

api::ClientCertificate Site::signCertificate(const User& user, const Environment& environment,
                                             const std::string& request, int64_t expires) const {
  const cluster::ClusterConfig& config = context.agent.config();
  const Credential credential{.user = user.id, .epoch = user.epoch, .environment = environment.id};
  cluster::UserTerms terms{
      directory_.displayName(user), config.id,
      certificateUri(credential),   newCredentialId(),
      cluster::wallNow(),           cluster::WallTime(std::chrono::seconds(expires))};
  std::string certificate;
  try {
    certificate = cluster::signUser(
        request, {config.authorities.front(), cluster::Secret(config.authorityKey)}, terms);
  } catch (const cluster::CertificateError& wrong) {
    throw base::ApiError(400, std::string("CSR: ") + wrong.what());
  }
  return {.id = std::move(terms.serial),
          .environment = environment.name,
          .certificate = std::move(certificate),
          .ca = context.agent.authorities() + ownChain(listeners),
          .host = dockerHost(),
          .expires = base::timeText(expires)};
}

}  // namespace auth
