// provider and registry.

#include <ostream>

#include "clients/api/access.h"
#include "clients/api/signin.h"
#include "clients/cli/access.h"
#include "clients/cli/prompts.h"

namespace cli {
namespace {

constexpr size_t maxProviderFile = 64 * 1024;  // bytes

int postProvider(Context& context, const std::string& path) {
  api::SignInProviderSpec asked;
  asked.name = context.operands[0];
  asked.file = readTextInput(requiredOption(context, "file"), maxProviderFile);
  const auto provider = context.client.post<api::SignInProvider>(path, base::encodeRequest(asked));
  if (printedAsJson(context, provider.sent)) return exitSuccess;
  context.out << printable(provider.name) << "\n";
  const std::string callback = printable(provider.callbackUrl);
  if (!callback.empty() && provider.type != "ldap")
    context.err << "Register this callback URL with the provider: " << callback << "\n";
  return exitSuccess;
}

int createProvider(Context& context) {
  return postProvider(context, accessPath("providers"));
}

int updateProvider(Context& context) {
  return postProvider(context, accessPath("providers", context.operands[0]) + "/update");
}

std::string providerServer(const api::SignInProvider& provider) {
  for (const char* key : {"issuer", "url"}) {
    if (provider.settings.contains(key)) return provider.settings.at(key);
  }
  return {};
}

int listProviders(Context& context) {
  const auto all = context.client.get<std::vector<api::SignInProvider>>(accessPath("providers"));
  printList(context, all.items(),
            {{"NAME", &api::SignInProvider::name},
             {"TYPE", &api::SignInProvider::type},
             {"SERVER", providerServer},
             {"CREATED", dateField(&api::SignInProvider::createdAt)}});
  return exitSuccess;
}

int testProvider(Context& context) {
  const auto result = context.client.post<api::ProviderTestResult>(
      accessPath("providers", context.operands[0]) + "/test",
      base::encodeRequest(api::ProviderTest{context.value("user")}));
  printDetails(context, result.sent,
               {{"Result", result.message},
                {"User", cellText(result.user)},
                {"ID", cellText(result.id)},
                {"Groups", joined(result.groups)},
                {"Roles", rolesText(result.roles)}});
  return exitSuccess;
}

int removeProviders(Context& context) {
  return removeNamed(context, "providers", "The credentials of their users are revoked.");
}

int addRegistry(Context& context) {
  api::NewRegistry asked;
  asked.host = context.operands[0];
  asked.username = requiredOption(context, "username");
  asked.environment = chosenEnvironment(context);
  context.client.disconnect();  // the server would close it while the user types
  asked.password = readPassword(context, "Password: ");
  const auto added =
      context.client.post<api::Registry>(accessPath("registries"), base::encodeRequest(asked));
  if (!printedAsJson(context, added.sent)) context.out << printable(added.host) << "\n";
  return exitSuccess;
}

int listRegistries(Context& context) {
  const auto all = context.client.get<std::vector<api::Registry>>(listPath(context, "registries"));
  printList(context, all.items(),
            {{"HOST", &api::Registry::host},
             {"ENVIRONMENT", &api::Registry::environment},
             {"USERNAME", &api::Registry::username},
             {"CREATED", dateField(&api::Registry::createdAt)}});
  return exitSuccess;
}

int removeRegistries(Context& context) {
  const std::string environment = chosenEnvironment(context);
  const auto all = context.client.get<std::vector<api::Registry>>(
      accessPath("registries") + "?environment=" + escaped(environment));
  return revokeEach(context, [&](const std::string& host) {
    for (const api::Registry& each : all) {
      if (each.host == host) return Request{"DELETE", accessPath("registries", each.id)};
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
