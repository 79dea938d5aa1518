#pragma once

// The directory, kept up to date from the cluster's objects, and the operations that the routes of
// auth/ and signin/ share. Operations throw base::ApiError.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/auth/model/directory.h"
#include "access/auth/settings.h"
#include "clients/api/signin.h"
#include "cluster/catalog/context.h"

namespace auth {

// Of a certificate or a browser session from a sign-in, in seconds.
inline constexpr int64_t signInLifetime = int64_t{12} * 3600;

// Returns this many random bytes in hexadecimal.
std::string randomHex(size_t bytes);
// Returns a random ID that is also a valid serial number of a certificate.
std::string newCredentialId();
// Returns whether newCredentialId() can have returned the text. Credentials from a sign-in are not
// stored, so this is all that tells a typing error from one of them.
bool isCredentialId(std::string_view text);

class Site {
 public:
  // `context` must outlive it.
  Site(catalog::Context& context, AccessSettings settings, Listeners listeners);

  catalog::Context& context;
  catalog::ObjectStore& store;  // of the whole cluster
  AccessSettings settings;      // Module::reconfigure() changes both
  Listeners listeners;

  const Directory& directory() const { return directory_; }
  // Calls `listener` after each change of the directory.
  void onChange(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

  // Runs `work`, which adds users or rights, while a majority of the nodes lets no other node do
  // so. It is refused while a node is too old. `action` is for errors: "create user anna".
  base::Task<> addRights(std::string action, std::function<base::Task<>()> work);
  // For the work of addRights(). Both set the ID and the time, and createUser() the epoch.
  base::Task<User> createUser(User user);
  base::Task<Binding> createBinding(Binding binding);
  // Throws if createBinding() would, for work that has something else to create first.
  void checkNewBinding(const std::string& environment) const;

  // Needs no quorum. Returns the names of the nodes that have not confirmed the revocation.
  // `expires` is as in Revocation.
  base::Task<std::vector<std::string>> revoke(std::string target, catalog::Principal by,
                                              int64_t expires = 0);

  // Returns the environment with this name or ID, or the request's own if `reference` is empty.
  // Only an admin may name another one.
  const Environment& managedEnvironment(const catalog::ApiRequest& request,
                                        std::string_view reference) const;

  // This node's web_url; empty without web_listen.
  std::string ownWebUrl() const;
  // The same, or that of another node.
  std::string anyWebUrl() const;
  // Like anyWebUrl(), but throws if no node has web_listen.
  std::string webUrl() const;
  // Tells the other nodes about web_listen and plain-tcp://.
  void publishListeners() const;
  std::vector<std::string> nodesWithPlainTcp() const;

  // Encrypts and authenticates a text with a key that all nodes derive from the CA's key. The
  // result is hexadecimal. open() returns nothing if it was altered or has another purpose.
  std::string seal(std::string_view purpose, std::string_view text) const;
  std::optional<std::string> open(std::string_view purpose, std::string_view sealed) const;

  // Starts a browser session: adds the cookie to the response, and returns the other half, which
  // the browser sends as Drover-Session.
  std::string startSession(const User& user, int64_t expires, catalog::ApiExtras& response) const;

  // Signs a certificate request for one environment.
  api::ClientCertificate signCertificate(const User& user, const Environment& environment,
                                         const std::string& request, int64_t expires) const;

 private:
  template <class T>
  void follow(const catalog::ObjectKind<T>& kind);
  void changed() const;
  std::string ownAddress() const;
  std::string dockerHost() const;

  Directory directory_;
  std::vector<std::function<void()>> listeners_;
  base::Timer notifyTimer_;
};

}  // namespace auth
