// provider and registry.

#include <ostream>

#include "clients/cli/access.h"
#include "clients/cli/prompts.h"

namespace cli {
namespace {

constexpr size_t maxProviderFile = 64 * 1024;  // bytes

int postProvider(Context& context, const std::string& path) {
  base::JsonWriter json;
  json.object().member("Name", context.operands[0]);
  json.member("File", readTextInput(requiredOption(context, "file"), maxProviderFile)).endObject();
  const rapidjson::Document provider = context.client.post(path, json.text());
  if (printedAsJson(context, provider)) return exitSuccess;
  context.out << printable(textOf(provider, "Name")) << "\n";
  const std::string callback = printable(textOf(provider, "CallbackURL"));
  if (!callback.empty() && base::text(provider, "Type") != "ldap")
    context.err << "Register this callback URL with the provider: " << callback << "\n";
  return exitSuccess;
}

int createProvider(Context& context) {
  return postProvider(context, accessPath("providers"));
}

int updateProvider(Context& context) {
  return postProvider(context, accessPath("providers", context.operands[0]) + "/update");
}

std::string providerServer(const Json& provider) {
  const Json& settings = base::child(provider, "Settings");
  return textOf(settings, base::member(settings, "issuer") ? "issuer" : "url");
}

int listProviders(Context& context) {
  const rapidjson::Document all = context.client.get(accessPath("providers"));
  printList(context, base::elements(all),
            {{"NAME", field("Name")},
             {"TYPE", field("Type")},
             {"SERVER", providerServer},
             {"CREATED", dateField("CreatedAt")}});
  return exitSuccess;
}

int testProvider(Context& context) {
  base::JsonWriter json;
  json.object().member("User", context.value("user")).endObject();
  const std::string path = accessPath("providers", context.operands[0]) + "/test";
  printDetails(context, context.client.post(path, json.text()),
               {{"Result", field("Message")},
                {"User", field("User")},
                {"ID", field("ID")},
                {"Groups", field("Groups")},
                {"Roles", rolesText}});
  return exitSuccess;
}

int removeProviders(Context& context) {
  return removeNamed(context, "providers", "The credentials of their users are revoked.");
}

int addRegistry(Context& context) {
  base::JsonWriter json;
  json.object().member("Host", context.operands[0]);
  json.member("Username", requiredOption(context, "username"));
  json.member("Environment", chosenEnvironment(context));
  context.client.disconnect();  // the server would close it while the user types
  json.member("Password", readPassword(context, "Password: ")).endObject();
  const rapidjson::Document added = context.client.post(accessPath("registries"), json.text());
  if (!printedAsJson(context, added)) context.out << printable(textOf(added, "Host")) << "\n";
  return exitSuccess;
}

int listRegistries(Context& context) {
  const rapidjson::Document all = listInEnvironment(context, "registries");
  printList(context, base::elements(all),
            {{"HOST", field("Host")},
             {"ENVIRONMENT", field("Environment")},
             {"USERNAME", field("Username")},
             {"CREATED", dateField("CreatedAt")}});
  return exitSuccess;
}

int removeRegistries(Context& context) {
  const std::string environment = chosenEnvironment(context);
  const rapidjson::Document all =
      context.client.get(accessPath("registries") + "?environment=" + escaped(environment));
  return revokeEach(context, [&](const std::string& host) {
    for (const Json& each : base::elements(all)) {
      if (base::text(each, "Host") == host)
        return Request{"DELETE", accessPath("registries", textOf(each, "ID"))};
    }
    throw ApiError(404, environment + " has no credentials for the registry " + host);
  });
}

}  // namespace

Commands providerCommands() {
  constexpr Option file{"--file", "FILE", "Type and settings as YAML or JSON, or - for stdin"};
  return {{"provider create",
           "NAME",
           "Add an OpenID Connect, GitHub or LDAP provider",
           {file, formatOption},
           createProvider},
          {"provider update",
           "PROVIDER",
           "Replace a provider's settings; a secret that the file omits is kept",
           {file, formatOption},
           updateProvider},
          {"provider ls", "", "List sign-in providers", listOptions(), listProviders},
          {"provider test",
           "PROVIDER",
           "Check a provider, and show the groups and roles of one of its users",
           {formatOption, {"--user", "NAME", "The user's name at the provider"}},
           testProvider},
          {"provider rm",
           "PROVIDER...",
           "Remove providers, and revoke the credentials of their users",
           {forceOption},
           removeProviders},
          {"registry add",
           "HOST",
           "Store the credentials for an environment's pulls from a registry",
           {environmentOption,
            formatOption,
            passwordStdinOption,
            {"-u,--username", "NAME", "User name at the registry"}},
           addRegistry},
          {"registry ls", "", "List registry credentials", listOptions({environmentFilterOption}),
           listRegistries},
          {"registry rm",
           "REGISTRY...",
           "Remove registry credentials",
           {environmentOption},
           removeRegistries}};
}

}  // namespace cli
