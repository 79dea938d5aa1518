#include "access/signin/providers.h"

#include <algorithm>

#include "access/auth/request_body.h"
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
void configure(auth::Provider& provider, const auth::RequestBody& body) {
  if (body.value("File").IsNull() == body.value("Settings").IsNull())
    throw base::ApiError(400, "give either File or Settings");
  ProviderSettings settings = !body.value("File").IsNull()
                                  ? readProviderFile(body.text("File"))
                                  : readProviderSettings(body.value("Settings"));
  for (const std::string& given : {body.text("Type"), std::string(settings["type"])}) {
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

std::string testReport(const auth::Directory& directory, const auth::Provider& provider,
                       const std::optional<Identity>& identity, std::string message) {
  base::JsonWriter json;
  json.object();
  Admission plan;
  if (identity) {
    plan = planAdmission(directory, provider, *identity);
    json.member("User", provider.name + "/" + plan.name).member("ID", identity->id);
    if (plan.roles.empty()) message += "; no role binding matches the user or a group";
  }
  std::vector<std::string> groups;
  for (size_t i = 0; identity && i < identity->groups.size(); i++)
    groups.push_back(identity->groups[i].name);
  std::ranges::sort(groups);
  json.members("Groups", groups).list("Roles");
  for (const auto& [id, role] : plan.roles) {
    const auth::Environment* environment = id.empty() ? nullptr : directory.environment(id);
    json.object().member("Environment", environment ? environment->name : "");
    json.member("Role", auth::nameOf(role)).endObject();
  }
  return json.endList().member("Message", message).endObject().text();
}

}  // namespace

Providers::Providers(auth::Site& site, Program& program) : site_(site), program_(program) {
  using Request = const catalog::ApiRequest&;
  catalog::ApiRoutes& routes = site.context.routes;
  routes.addClusterWide(
      {"GET", "/drover/access/providers", "provider.read", "Lists the sign-in providers."},
      [this](Request) { return list(); });
  routes.addClusterWide({"POST", "/drover/access/providers", "provider.create",
                         "Adds a sign-in provider.", maxProviderBody, 201},
                        [this](Request request) { return create(request); });
  routes.addClusterWide({"GET", "/drover/access/providers/{id}", "provider.read",
                         "Shows a sign-in provider without its secrets."},
                        [this](Request request) { return describe(find(request.object)); });
  routes.addClusterWide({"POST", "/drover/access/providers/{id}/update", "provider.update",
                         "Replaces a provider's settings.", maxProviderBody},
                        [this](Request request) { return update(request); });
  routes.addClusterWide({"POST", "/drover/access/providers/{id}/test", "provider.test",
                         "Contacts a provider, and shows a user's groups and roles.", 4096},
                        [this](Request request) { return test(request); });
  routes.addClusterWide({"DELETE", "/drover/access/providers/{id}", "provider.remove",
                         "Removes a provider with its users and their credentials."},
                        [this](Request request) { return remove(request); });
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

std::string Providers::describe(const auth::Provider& provider) const {
  ProviderSettings settings = storedSettings(provider);
  std::erase_if(settings, [](const auto& each) { return isSecret(each.first); });
  std::string callback = provider.type == "ldap" ? "" : site_.anyWebUrl();
  if (!callback.empty()) callback += callbackPath;
  base::JsonWriter json;
  json.object().member("ID", provider.id).member("Name", provider.name);
  json.member("Version", versionOf(provider.id)).member("Type", provider.type);
  json.members("Settings", settings).member("CallbackURL", callback);
  json.member("CreatedAt", base::timeText(provider.created));
  return json.endObject().text();
}

std::string Providers::list() const {
  std::map<std::string, std::string> byName;
  for (const auto& [id, each] : site_.directory().providers()) {
    if (!site_.directory().isRevoked(id)) byName.emplace(each.name, describe(each));
  }
  base::JsonWriter json;
  json.list();
  for (const auto& [name, text] : byName) json.raw(text);
  return json.endList().text();
}

base::Task<std::string> Providers::create(const catalog::ApiRequest& request) {
  const auth::RequestBody body(request.body, {"Name", "Type", "Settings", "File"});
  auth::Provider provider{
      .id = catalog::randomId(), .name = body.text("Name"), .created = base::unixTime()};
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

base::Task<std::string> Providers::update(const catalog::ApiRequest& request) {
  const auth::RequestBody body(request.body, {"Name", "Type", "Settings", "File"});
  const auth::Provider provider = find(request.object);
  if (!body.text("Name").empty() && body.text("Name") != provider.name)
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

base::Task<std::string> Providers::remove(const catalog::ApiRequest& request) {
  std::string id = find(request.object).id;
  const auto unreachable = co_await site_.revoke(std::move(id), request.principal, 0);
  co_return auth::revocationResponse(unreachable);
}

base::Task<std::string> Providers::test(const catalog::ApiRequest& request) {
  const auth::Provider provider = find(request.object);
  const std::string name = auth::RequestBody(request.body, {"User"}).text("User");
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
