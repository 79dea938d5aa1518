// credential.

#include <ostream>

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
  base::JsonWriter json;
  json.object();
  if (context.has("account")) json.member("Account", requiredOption(context, "account"));
  if (context.has("user")) json.member("User", requiredOption(context, "user"));
  // Without it, the server takes the service account's environment, or else the request's.
  useEnvironment(context);
  if (context.has("env")) json.member("Environment", context.value("env"));
  json.member("ValidFor", context.value("valid-for", "90d"));
  KeyRequest key;
  if (isToken) {
    json.member("Token", true);
  } else {
    prepareCertificateDirectory(requiredOption(context, "out"));
    key = makeKeyRequest();
    json.member("CSR", key.request);
  }
  const rapidjson::Document created =
      context.client.post(accessPath("credentials"), json.endObject().text());
  if (!printedAsJson(context, created))
    context.out << printable(textOf(created, isToken ? "Token" : "ID")) << "\n";
  context.err << "Created credential " << printable(textOf(created, "ID")).substr(0, 12)
              << ", which expires at " << dateField("Expires")(created)
              << (isToken ? ". Keep the token; it is not shown again.\n" : ".\n");
  if (!isToken)
    writeCertificateFiles(context, context.value("out"), clientCertificateOf(created, key.key));
  return exitSuccess;
}

int listCredentials(Context& context) {
  const rapidjson::Document all = listInEnvironment(context, "credentials");
  printList(context, base::elements(all),
            {{"ID", field("ID")},
             {"KIND", field("Kind")},
             {"USER", field("User")},
             {"ENVIRONMENT", field("Environment")},
             {"CREATED BY", field("CreatedBy")},
             {"EXPIRES", dateField("Expires")}});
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
