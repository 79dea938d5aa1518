// credential.

#include <ostream>

#include "clients/api/access.h"
#include "clients/cli/access.h"
#include "clients/cli/certificate_files.h"
#include "clients/cli/certificates.h"

namespace cli {
namespace {

int createCredential(Context& context) {
  const bool isToken = context.has("token");
  if (isToken == context.has("out")) throw UsageError("give either --out or --token");
  if (context.has("account") && context.has("user"))
    throw UsageError("--account and --user exclude each other");
  if (isToken && !context.has("account"))
    throw UsageError("--token needs --account, because only service accounts have tokens");
  api::NewCredential asked;
  if (context.has("account")) asked.account = requiredOption(context, "account");
  if (context.has("user")) asked.user = requiredOption(context, "user");
  // Without it, the server takes the service account's environment, or else the request's.
  useEnvironment(context);
  asked.environment = context.value("env");
  asked.validFor = context.value("valid-for", "90d");
  asked.isToken = isToken;
  KeyRequest key;
  if (!isToken) {
    prepareCertificateDirectory(requiredOption(context, "out"));
    key = makeKeyRequest();
    asked.csr = key.request;
  }
  const auto created = context.client.post<api::IssuedCredential>(accessPath("credentials"),
                                                                  base::encodeRequest(asked));
  if (!printedAsJson(context, created.sent))
    context.out << printable(isToken ? cellText(created.token) : created.id) << "\n";
  context.err << "Created credential " << printable(created.id).substr(0, 12)
              << ", which expires at " << dateText(created.expires)
              << (isToken ? ". Keep the token; it is not shown again.\n" : ".\n");
  if (isToken) return exitSuccess;
  const auto issued = base::decodeJson<api::ClientCertificate>(created.sent);
  writeCertificateFiles(context, context.value("out"), clientCertificateOf(issued, key.key));
  return exitSuccess;
}

int listCredentials(Context& context) {
  const auto all =
      context.client.get<std::vector<api::Credential>>(listPath(context, "credentials"));
  printList(context, all.items(),
            {{"ID", &api::Credential::id},
             {"KIND", &api::Credential::kind},
             {"USER", &api::Credential::user},
             {"ENVIRONMENT", &api::Credential::environment},
             {"CREATED BY", &api::Credential::createdBy},
             {"EXPIRES", dateField(&api::Credential::expires)}});
  return exitSuccess;
}

std::string credentialIdInFile(const std::string& path) {
  const std::string text = readInput(path, maxCertificateFile);
  try {
    return credentialIdOf(text);
  } catch (const std::runtime_error& error) {
    throw std::runtime_error(path + ": " + error.what());
  }
}

int revokeCredentials(Context& context) {
  for (const std::string& each : context.values("file"))
    context.operands.push_back(credentialIdInFile(each));
  if (context.operands.empty()) throw UsageError("give a credential's ID, or --file");
  useEnvironment(context);
  return revokeEach(context, [&](const std::string& id) {
    return Request{"DELETE", accessPath("credentials", id)};
  });
}

}  // namespace

Commands credentialCommands() {
  return {{"credential create",
           "",
           "Create a certificate or a token for yourself, a user or a service account",
           {{"--account", "ACCOUNT", "Service account that gets the credential"},
            environmentOption,
            formatOption,
            {"--out", "DIR", "Write ca.pem, cert.pem and key.pem to this directory"},
            {"--token", "", "Print a bearer token for a service account"},
            {"--user", "USER", "User who gets the credential (admins only)"},
            {"--valid-for", "DURATION", "Lifetime, at most a year (default 90d)"}},
           createCredential},
          {"credential ls", "", "List the credentials from \"credential create\"",
           listOptions({environmentFilterOption}), listCredentials},
          {"credential revoke",
           "[CREDENTIAL...]",
           "Revoke credentials, by ID or by certificate",
           {environmentOption,
            {"--file", "FILE", "A user's certificate, or one from \"droverd client-cert\"", true}},
           revokeCredentials}};
}

}  // namespace cli
