#include "test/faults/access_holders.h"

#include <openssl/pem.h>

#include <stdexcept>

#include "access/auth/identification.h"
#include "test/faults/virtual_time.h"

namespace faults {
namespace {

using HolderKind = Holder::Kind;

// As the tcp:// listener reads it after the handshake.
auth::Credential credentialIn(const std::string& certificate, Machine& machine) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(certificate.c_str(), -1),
                                                       BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> parsed(
      PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr), X509_free);
  base::TlsPeer peer = base::tlsPeerOf(parsed.get());
  peer.digest = cluster::digestOf(certificate);
  peer.authority = cluster::digestOf(machine.host->agent().config().authorities.front());
  return auth::certificateCredential(machine.host->droverd->auth.site, peer);
}

Proof adminCertificate(Machine& machine, const std::string& name) {
  const cluster::ClusterConfig& config = machine.host->agent().config();
  const cluster::Credentials made = cluster::makeClient(
      name, config.id, {config.authorities.front(), cluster::Secret(config.authorityKey)},
      cluster::wallNow());
  return {"", made.certificate, std::string(made.key.reveal())};
}

Proof storedCredential(Machine& machine, const Holder& holder) {
  base::JsonWriter json;
  json.object().member("User", holder.name);
  json.member("ValidFor", holder.kind == HolderKind::shortCertificate ? "12h" : "366d");
  if (holder.kind == HolderKind::token)
    return {create(machine, "credentials", json.member("Token", true).endObject().text(), "Token")};
  const cluster::Secret key = cluster::makeKey();
  const cluster::Agent& agent = machine.host->agent();
  json.member("CSR", cluster::makeRequest(key, agent.self(), agent.config().id));
  return {"", create(machine, "credentials", json.endObject().text(), "Certificate"),
          std::string(key.reveal())};
}

}  // namespace

std::string create(Machine& machine, const std::string& route, const std::string& body,
                   const char* member) {
  const base::HttpReply reply = machine.host->ask("POST", "/drover/access/" + route, body);
  if (reply.status != 201) throw std::runtime_error("cannot create " + route + ": " + reply.body);
  return std::string(base::text(base::parseJson(reply.body), member));
}

Holder issue(Machine& machine, HolderKind kind, size_t number) {
  Holder holder{kind, "holder-" + std::to_string(number)};
  const std::string& name = holder.name;
  std::string binding;
  if (kind == HolderKind::binding || kind == HolderKind::epoch) {
    create(machine, "users", R"({"Name":")" + name + R"("})");
    binding = create(machine, "members", R"({"Role":"viewer","Subject":"user:)" + name + R"("})");
  } else if (kind != HolderKind::adminCertificate) {
    create(machine, "accounts", R"({"Role":"viewer","Name":")" + name + R"("})");
  }
  holder.proof = kind == HolderKind::adminCertificate ? adminCertificate(machine, name)
                                                      : storedCredential(machine, holder);
  holder.credential =
      kind == HolderKind::token
          ? machine.host->droverd->auth.site.directory().tokenCredential(holder.proof.token)
          : credentialIn(holder.proof.certificate, machine);
  if (kind == HolderKind::epoch) {
    holder.revocation = {"POST", "/drover/access/users/" + name + "/update",
                         R"({"Disabled":true})"};
  } else if (kind == HolderKind::binding) {
    holder.revocation = {"DELETE", "/drover/access/members/" + binding};
  } else if (kind == HolderKind::account) {
    holder.revocation = {"DELETE", "/drover/access/accounts/" + name};
  } else {
    holder.revocation = {"DELETE", "/drover/access/credentials/" + holder.credential.id};
  }
  return holder;
}

auth::Decision Holder::decisionOf(Machine& machine) const {
  skewDate(machine.dateSkew);
  const auth::Module& access = machine.host->droverd->auth;
  return access.gatekeeper.decide(
      kind == Kind::token ? access.site.directory().tokenCredential(proof.token) : credential, "",
      auth::Permission::view, "container.read");
}

}  // namespace faults
