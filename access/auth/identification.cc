#include "access/auth/identification.h"

#include <grp.h>
#include <pwd.h>

#include <algorithm>
#include <vector>

#include "access/auth/browser_session.h"

namespace auth {
namespace {

constexpr size_t accountBuffer = size_t{256} * 1024;  // a group's entry lists all its members
constexpr int maxUnixGroups = 1024;

std::string digestHex(const base::CertificateDigest& digest) {
  return cluster::toHex({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

}  // namespace

Credential certificateCredential(const Site& site, const base::TlsPeer& peer) {
  if (peer.organizationalUnit != cluster::userUnit)
    return {.kind = Credential::Kind::adminCertificate,
            .id = peer.digest ? digestHex(*peer.digest) : "",
            .name = peer.commonName};
  // A CA in tls_ca cannot speak for the cluster's users.
  const cluster::Agent& agent = site.context.agent;
  const bool isOurs = agent.clustered() && peer.authority &&
                      std::ranges::any_of(agent.config().authorities, [&](const std::string& each) {
                        return cluster::digestOf(each) == *peer.authority;
                      });
  std::optional<Credential> credential = isOurs ? parseCertificateUri(peer.uri) : std::nullopt;
  if (!credential) return {};
  credential->id = peer.serial;
  credential->name = peer.commonName;
  credential->expires = peer.notAfter;
  return std::move(*credential);
}

Credential webCredential(const Site& site, const base::Head& request, std::string_view session) {
  constexpr std::string_view scheme = "Bearer ";
  const std::string_view authorization = request.find("Authorization").value_or("");
  if (base::equalsIgnoreCase(authorization.substr(0, scheme.size()), scheme))
    return site.directory().tokenCredential(authorization.substr(scheme.size()));
  const std::string_view first = cookieHalf(request),
                         second = session.empty() ? subprotocolHalf(request) : session;
  if (first.empty() || first.size() != second.size()) return {};
  const std::optional<std::string> text =
      site.open(sessionPurpose, std::string(first).append(second));
  return decodeCredential(text.value_or("")).value_or(Credential());
}

Credential unixCredential(uid_t uid) {
  Credential credential{.kind = Credential::Kind::unixAccount,
                        .id = "uid:" + std::to_string(uid),
                        .name = std::to_string(uid)};
  std::vector<char> buffer(accountBuffer);
  passwd account{}, *foundAccount = nullptr;
  ::getpwuid_r(uid, &account, buffer.data(), buffer.size(), &foundAccount);
  if (!foundAccount) return credential;
  credential.name = account.pw_name;
  std::vector<gid_t> ids(maxUnixGroups);
  int count = maxUnixGroups;
  ::getgrouplist(credential.name.c_str(), account.pw_gid, ids.data(), &count);
  ids.resize(static_cast<size_t>(std::clamp(count, 0, maxUnixGroups)));
  for (const gid_t id : ids) {
    group entry{}, *foundGroup = nullptr;
    ::getgrgid_r(id, &entry, buffer.data(), buffer.size(), &foundGroup);
    if (foundGroup) credential.groups.emplace_back(entry.gr_name);
  }
  return credential;
}

}  // namespace auth
