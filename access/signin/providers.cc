#include "access/signin/providers.h"

#include <algorithm>

#include "access/auth/routes.h"
#include "access/signin/identity.h"
#include "access/signin/oauth.h"
#include "access/signin/provider_settings.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "base/wall_clock.h"

namespace signin {
namespace {

constexpr size_t maxProviderBody = 128 * 1024;

ProviderSettings storedSettings(const auth::Provider& provider) {
  if (provider.settings.empty()) return {};
  return readProviderSettings(base::parseJson(provider.settings));
}

// Sets the type and the settings of a new or a stored provider.
void configure(auth::Provider& provider, const api::SignInProviderSpec& body) {
  if (body.file.has_value() != body.settings.text.empty())
    throw base::ApiError(400, "give either File or Settings");
  ProviderSettings settings = body.file ? readProviderFile(*body.file)
                                        : readProviderSettings(base::parseJson(body.settings.text));
  for (const std::string& given : {body.type, std::string(settings["type"])}) {
    const std::string type = base::lowered(base::trimmed(given));
    if (provider.type.empty()) provider.type = type;
    if (!type.empty() && type != provider.type)
      throw base::ApiError(400, "type: must be " + provider.type + "; a type cannot change");
  }
  settings.erase("type");
  base::JsonWriter json;
  json.object();
  for (const auto& [key, value] :
       completeSettings(provider.type, std::move(settings), storedSettings(provider)))
    json.member(key, value);
  provider.settings = json.endObject().text();
}

api::ProviderTestResult testReport(const auth::Directory& directory, const auth::Provider& provider,
                                   const std::optional<Identity>& identity, std::string message) {
  api::ProviderTestResult report;
  report.message = std::move(message);
  if (!identity) return report;
  const Admission plan = planAdmission(directory, provider, *identity);
  report.user = provider.name + "/" + plan.name;
  report.id = identity->id;
  if (plan.roles.empty()) report.message += "; no role binding matches the user or a group";
  for (const auth::Group& each : identity->groups) report.groups.push_back(each.name);
  std::ranges::sort(report.groups);
  for (const auto& [id, role] : plan.roles) {
    const auth::Environment* environment = id.empty() ? nullptr : directory.environment(id);
    report.roles.push_back({environment ? environment->name : "", std::string(auth::nameOf(role))});
  }
  return report;
}

}  // namespace

Providers::Providers(auth::Site& site, Program& program) : site_(site), program_(program) {
  using Request = const catalog::ApiRequest&;
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide({"GET", "/drover/access/providers", "provider.read", catalog::Target::none,
                         "Lists the sign-in providers."},
                        [this](Request) { return list(); });
  routes.addClusterWide<api::SignInProviderSpec>(
      {"POST", "/drover/access/providers", "provider.create", catalog::Target::none,
       "Adds a sign-in provider.", maxProviderBody, 201},
      [this](Request request, const auto& body) { return create(request, body); });
  routes.addClusterWide({"GET", "/drover/access/providers/{id}", "provider.read",
                         catalog::Target::none, "Shows a sign-in provider without its secrets."},
                        [this](Request request) { return describe(find(request.object)); });
  routes.addClusterWide<api::SignInProviderSpec>(
      {"POST", "/drover/access/providers/{id}/update?version:integer", "provider.update",
       catalog::Target::none, "Replaces a provider's settings.", maxProviderBody},
      [this](Request request, const auto& body) { return update(request, body); });
  routes.addClusterWide<api::ProviderTest>(
      {"POST", "/drover/access/providers/{id}/test", "provider.test", catalog::Target::none,
       "Contacts a provider, and shows a user's groups and roles.", 4096},
      [this](Request request, const auto& body) { return test(request, body.user); });
  routes.addClusterWide(
      {"DELETE", "/drover/access/providers/{id}", "provider.remove", catalog::Target::none,
       "Removes a provider with its users and their credentials."},
      [this](Request request) {
        return auth::revokeFor(site_, request, find(request.object).id, 0);
      });
}

auth::Provider Providers::find(const std::string& reference) const {
  const auth::Provider* provider = site_.directory().provider(reference);
  if (!provider) throw base::ApiError(404, "no such provider: " + reference);
  return *provider;
}

uint64_t Providers::versionOf(const std::string& id) const {
  const cluster::ObjectVersion* stored = site_.context.agent.findObject(auth::providerKind.key(id));
  return stored ? stored->index : 0;
}

bool Providers::isReferredTo(const std::string& id) const {
  const auth::Directory& directory = site_.directory();
  const auto isItsUser = [&](const auto& each) { return each.second.provider == id; };
  const auto isPinned = [&](const auto& each) {
    return each.second.subject.provider == id && !each.second.subject.pinned.empty();
  };
  return std::ranges::any_of(directory.users(), isItsUser) ||
         std::ranges::any_of(directory.bindings(), isPinned);
}

api::SignInProvider Providers::describe(const auth::Provider& provider) const {
  ProviderSettings settings = storedSettings(provider);
  std::erase_if(settings, [](const auto& each) { return isSecret(each.first); });
  std::string callback = provider.type == "ldap" ? "" : site_.anyWebUrl();
  if (!callback.empty()) callback += callbackPath;
  return {.id = provider.id,
          .name = provider.name,
          .type = provider.type,
          .callbackUrl = callback,
          .createdAt = base::timeText(provider.created),
          .version = versionOf(provider.id),
          .settings = {settings.begin(), settings.end()}};
}

std::vector<api::SignInProvider> Providers::list() const {
  std::vector<api::SignInProvider> all;
  for (const auto& [id, each] : site_.directory().providers()) {
    if (!site_.directory().isRevoked(id)) all.push_back(describe(each));
  }
  std::ranges::sort(all, {}, &api::SignInProvider::name);
  return all;
}

base::Task<api::SignInProvider> Providers::create(const catalog::ApiRequest& request,
                                                  const api::SignInProviderSpec& body) {
  auth::Provider provider{
      .id = catalog::randomId(), .name = body.name, .created = base::unixTime()};
  if (!auth::isName(provider.name)) throw base::ApiError(400, std::string(auth::nameRule));
  if (provider.name == "local") throw base::ApiError(400, "the name local is reserved");
  request.extras.audited["Name"] = provider.name;
  configure(provider, body);
  std::function<base::Task<>()> work = [&] { return add(provider); };
  co_await site_.addRights("create provider " + provider.name, std::move(work));
  co_return describe(provider);
}

base::Task<> Providers::add(const auth::Provider& provider) {
  if (site_.directory().provider(provider.name))
    throw base::ApiError(409, "provider " + provider.name + " already exists");
  co_await site_.store.create(auth::providerKind, provider.id, provider);
}

base::Task<api::SignInProvider> Providers::update(const catalog::ApiRequest& request,
                                                  const api::SignInProviderSpec& body) {
  const auth::Provider provider = find(request.object);
  if (!body.name.empty() && body.name != provider.name)
    throw base::ApiError(400, "Name: a provider cannot be renamed");
  const std::optional<int64_t> version = request.query.number("version");
  if (!version) throw base::ApiError(400, "version: must be a number");
  const auto change = [&](std::optional<auth::Provider>& stored) {
    if (!stored) return false;
    if (*version != 0 && static_cast<uint64_t>(*version) != versionOf(provider.id))
      throw base::ApiError(409, "provider " + provider.name + " has changed; read it again");
    const ProviderSettings before = storedSettings(*stored);
    configure(*stored, body);
    if (!isSameAuthority(before, storedSettings(*stored)) && isReferredTo(provider.id))
      throw base::ApiError(409,
                           "issuer, api_url and flavor cannot change after the first sign-in, "
                           "because other people may have the same IDs there; create another "
                           "provider");
    return true;
  };
  co_await site_.store.update(auth::providerKind, provider.id, change, catalog::Wait::allNodes,
                              provider.name);
  co_return describe(find(provider.id));
}

base::Task<api::ProviderTestResult> Providers::test(const catalog::ApiRequest& request,
                                                    std::string name) {
  const auth::Provider provider = find(request.object);
  const bool isLdap = provider.type == "ldap";
  Call call{isLdap ? "ldap.lookup" : "oidc.discover", request.client, {{"User", name}}, provider};
  rapidjson::Document response;
  try {
    if (provider.type != "github") response = co_await program_.run(std::move(call));
  } catch (const ProviderError& error) {
    throw base::ApiError(502, "provider " + provider.name + ": " + error.cause);
  }

  std::string message = isLdap                    ? "the directory accepts the connection"
                        : provider.type == "oidc" ? "the issuer's discovery document is valid"
                                                  : "only a sign-in can test GitHub's settings";
  std::optional<Identity> identity;
  const auth::User* stored = site_.directory().userNamed(provider.id, name);
  if (isLdap && !base::member(response, "Refused")) {
    identity = readIdentity(response);
  } else if (!isLdap && stored) {
    identity = Identity{stored->externalId, stored->name, stored->groups};
    message += "; the groups are those of the user's last sign-in";
  } else if (!name.empty()) {
    message += "; " + name + ": ";
    message += isLdap ? base::text(response, "Refused") : "the user has not signed in yet";
  }
  co_return testReport(site_.directory(), provider, identity, std::move(message));
}

}  // namespace signin
