// drover-signin: reads one request from stdin and writes one response to stdout. README.md has the
// protocol.

#include <sys/prctl.h>

#include <chrono>
#include <csignal>
#include <cstdio>
#include <string>

#include "access/verifier/ldap_directory.h"
#include "access/verifier/oauth.h"
#include "access/verifier/password.h"
#include "base/json.h"

namespace verifier {
namespace {

constexpr size_t maxRequestBytes = size_t{1} << 20;

void writeIdentity(base::JsonWriter& json, const Identity& identity) {
  if (identity.groups.size() > maxGroups)
    throw std::runtime_error(identity.name + " is in more than " + std::to_string(maxGroups) +
                             " groups");
  json.member("ID", identity.id).member("Name", identity.name).list("Groups");
  for (const Group& each : identity.groups)
    json.object().member("ID", each.id).member("Name", each.name).endObject();
  json.endList();
}

std::string failure(const char* kind, const std::exception& error) {
  return base::JsonWriter().object().member(kind, error.what()).endObject().text();
}

// An error with one user must not keep the others from being checked.
std::string findingOf(LdapDirectory& directory, const std::string& id, bool readsGroups) {
  try {
    const std::optional<Identity> identity = directory.recheck(id, readsGroups);
    base::JsonWriter json;
    json.object().member("Gone", !identity);
    if (identity && readsGroups) writeIdentity(json, *identity);
    return json.endObject().text();
  } catch (const std::runtime_error& error) {
    return failure("Error", error);
  }
}

// Leaves out the users for whom the time does not suffice.
void writeRechecks(base::JsonWriter& json, const rapidjson::Value& request, bool readsGroups) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  LdapDirectory directory(base::child(request, "Settings"));
  json.list("Users");
  for (const std::string& id : base::texts(request, "IDs")) {
    json.raw(findingOf(directory, id, readsGroups));
    if (std::chrono::steady_clock::now() > deadline) break;
  }
  json.endList();
}

std::string respondTo(const rapidjson::Value& request) {
  const auto text = [&](const char* name) { return std::string(base::text(request, name)); };
  const std::string operation = text("Operation");
  const rapidjson::Value& settings = base::child(request, "Settings");
  const Grant grant{base::text(request, "Code"), base::text(request, "CodeVerifier"),
                    base::text(request, "RedirectURI"), base::text(request, "Nonce"),
                    base::text(request, "NeedsGroups") != "false"};
  base::JsonWriter json;
  json.object();
  if (operation == "password.hash") {
    json.member("Hash", hashPassword(text("Password")));
  } else if (operation == "password.verify") {
    json.member("Matches", matchesHash(text("Password"), text("Hash")));
  } else if (operation == "oidc.discover") {
    json.member("AuthorizationEndpoint", discoverOidc(settings));
  } else if (operation == "oidc.signin") {
    writeIdentity(json, signInWithOidc(settings, grant));
  } else if (operation == "github.signin") {
    writeIdentity(json, signInWithGitHub(settings, grant));
  } else if (operation == "ldap.signin") {
    writeIdentity(json, LdapDirectory(settings).signIn(text("User"), text("Password")));
  } else if (operation == "ldap.lookup") {
    writeIdentity(json, LdapDirectory(settings).lookUp(text("User")));
  } else if (operation == "ldap.recheck" || operation == "ldap.exists") {
    writeRechecks(json, request, operation == "ldap.recheck");
  } else {
    throw std::runtime_error(
        "unknown operation; only droverd of the same version runs this program");
  }
  return json.endObject().text();
}

}  // namespace
}  // namespace verifier

int main() {
  ::prctl(PR_SET_DUMPABLE, 0);  // other sandboxed programs have the same user
  std::signal(SIGPIPE, SIG_IGN);
  std::string request(verifier::maxRequestBytes, '\0'), response;
  request.resize(std::fread(request.data(), 1, request.size(), stdin));
  try {
    response = verifier::respondTo(base::parseJson(request));
  } catch (const verifier::Refusal& refusal) {
    response = verifier::failure("Refused", refusal);
  } catch (const std::exception& error) {
    response = verifier::failure("Error", error);
  }
  return std::puts(response.c_str()) < 0 || std::fflush(stdout) != 0;
}
