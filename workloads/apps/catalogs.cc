#include "workloads/apps/catalogs.h"

#include <re2/re2.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "base/offload.h"
#include "base/wall_clock.h"
#include "workloads/apps/catalog_views.h"

namespace apps {
namespace {

constexpr size_t maxCatalogs = 32, maxCatalogSearchBytes = 256;
constexpr size_t maxCatalogRequest = size_t{64} * 1024, maxLintRequest = size_t{32} * 1024 * 1024;
constexpr std::chrono::seconds catalogRefreshInterval(3'600);
// How long a request waits for a fetch. A list does not let one catalog hold back the others.
constexpr std::chrono::seconds catalogFetchWait(300), catalogListWait(10);

// Splits "CATALOG/TEMPLATE".
std::pair<std::string, std::string> splitTemplateName(const std::string& text) {
  const size_t slash = text.find('/');
  if (slash == text.npos) throw base::ApiError(400, "name a template as CATALOG/TEMPLATE");
  return {text.substr(0, slash), text.substr(slash + 1)};
}

Catalogs::Found readTemplateVersion(const NamedPack& source, const std::string& name,
                                    const std::string& version) {
  const std::string broken = "template " + source.catalog + "/" + name + " cannot be installed: ";
  const CatalogPack::Summary& summary = source.summary(name);
  const CatalogPack::Details details = source.pack->details(summary);
  if (details.versions.empty()) throw base::ApiError(400, broken + summary.error);
  const CatalogPack::Version& chosen = source.version(name, details, version);
  if (!chosen.error.empty()) throw base::ApiError(400, broken + chosen.error);
  return {{source.catalog, name, chosen.name, chosen.format, chosen.digest},
          source.pack->files(chosen)};
}

}  // namespace

Catalogs::Catalogs(catalog::Context& context, Git& git, const std::string& stateDir)
    : loop_(context.loop),
      log_(context.log),
      store_(context.store),
      leadership_(context.leadership),
      git_(git),
      cache_(context.loop, context.log, git, stateDir + "/catalogs"),
      refresher_(context,
                 {.name = "catalog-refresh",
                  .runsOn = catalog::RunsOn::leader,
                  .resync = catalogRefreshInterval},
                 [this] { return refreshDue(); }),
      cleaner_(context,
               {.name = "catalog-cache",
                .delay = std::chrono::seconds(1),
                .resync = catalogRefreshInterval,
                .wakesOnNodes = false},
               [this] { return cache_.keepOnly(all()); }) {
  store_.watch(catalogKind, [this](const auto&...) {
    refresher_.wake();
    cleaner_.wake();
  });
  addRoutes(context.routes);
}

void Catalogs::addRoutes(catalog::ApiRoutes& routes) {
  using Request = const catalog::ApiRequest&;
  routes.add(
      {"GET", "/drover/catalogs", "catalog.read", catalog::Target::none, "Lists the catalogs."},
      [this](Request) {
        std::vector<api::Catalog> shown;
        for (const CatalogObject& each : all()) shown.push_back(shownCatalog(each, nullptr));
        return shown;
      });
  routes.add<api::NewCatalog>({"POST", "/drover/catalogs", "catalog.create", catalog::Target::none,
                               "Adds a catalog from Git.", maxCatalogRequest, 201},
                              std::bind_front(&Catalogs::add, this));
  routes.add<api::CatalogFiles>({"POST", "/drover/catalogs/lint", "catalog.lint",
                                 catalog::Target::none, "Checks every version in a catalog.",
                                 maxLintRequest, 200, true, catalog::UnknownMembers::reported},
                                [this](Request request, const auto& body) {
                                  return base::offload(
                                      loop_, std::bind_front(lintCatalog, body, request.warnings));
                                });
  routes.add({"POST", "/drover/catalogs/{name}/refresh", "catalog.update", catalog::Target::none,
              "Updates a catalog to the latest commit of its ref."},
             [this](Request request) { return refreshNamed(request.object); });
  routes.add({"DELETE", "/drover/catalogs/{name}", "catalog.remove", catalog::Target::none,
              "Removes a catalog. Installed applications stay.", 0, 204},
             [this](Request request) {
               if (!request.principal.isAdmin() && named(request.object).remote.hasAdminsSecret())
                 throw base::ApiError(403,
                                      "catalog " + request.object +
                                          " has an admin's secret, so only an admin can remove it");
               return remove(request.object);
             });
  routes.add({"GET", "/drover/templates?search&catalog", "catalog.read", catalog::Target::none,
              "Lists the templates."},
             [this](Request request) { return listTemplates(request); });
  routes.add({"GET", "/drover/templates/{name...}?version", "catalog.read", catalog::Target::none,
              "Shows the template `CATALOG/TEMPLATE` with its questions."},
             [this](Request request) { return showTemplate(request); });
  routes.add({"GET", "/drover/icons/{name...}", "catalog.read", catalog::Target::none,
              "Returns the icon of the template `CATALOG/TEMPLATE` as a `data:` URL."},
             [this](Request request) { return showIcon(request); });
}

base::Task<Catalogs::Found> Catalogs::find(std::string catalog, std::string name,
                                           std::string version) {
  CatalogPack::Shared pack = co_await packOf(named(catalog));
  const NamedPack source{catalog, std::move(pack)};
  std::function<Found()> work = [=] { return readTemplateVersion(source, name, version); };
  co_return co_await base::offload(loop_, std::move(work));
}

std::string Catalogs::upgradeFor(const TemplateOrigin& installed) {
  for (const CatalogObject& each : all()) {
    if (each.name != installed.catalog) continue;
    const CatalogPack::Shared pack = cache_.peek(each);
    const CatalogPack::Summary* latest = pack ? pack->find(installed.name) : nullptr;
    if (latest && latest->error.empty() && latest->digest != installed.digest)
      return latest->version;
  }
  return {};
}

std::vector<CatalogObject> Catalogs::all() const {
  std::vector<CatalogObject> catalogs{{.name = std::string(builtinCatalogName)}};
  for (auto& each : store_.list(catalogKind)) catalogs.push_back(std::move(each.second));
  std::ranges::sort(catalogs.begin() + 1, catalogs.end(), {}, &CatalogObject::name);
  return catalogs;
}

CatalogObject Catalogs::named(const std::string& name) const {
  for (CatalogObject& each : all()) {
    if (each.name == name) return std::move(each);
  }
  throw base::ApiError(404, "no such catalog: " + name);
}

base::Task<CatalogPack::Shared> Catalogs::packOf(CatalogObject source) {
  return cache_.load(std::move(source), loop_.now() + catalogFetchWait);
}

base::Task<api::Catalog> Catalogs::add(const catalog::ApiRequest& request,
                                       const api::NewCatalog& body) {
  CatalogObject added{catalog::randomId(), body.name};
  checkNew(added.name);
  added.remote = readGitRemote(body);
  added.remote.secret = git_.nameOfSecret(added.remote.secret);
  added.remote.isRestricted = !request.principal.isAdmin();
  const CatalogPack::Shared pack = co_await advance(added);

  std::function<base::Task<>()> work = [this, &added] { return create(added); };
  std::string lease = "catalog-names", action = "add catalog " + added.name;
  co_await store_.withLease(std::move(lease), std::move(action), std::move(work));
  log_.info("catalog added", {{"catalog", added.name}, {"commit", added.commit}});
  co_return shownCatalog(added, pack.get());
}

void Catalogs::checkNew(const std::string& name) const {
  if (!RE2::FullMatch(name, "[A-Za-z0-9][A-Za-z0-9_.-]{0,62}"))
    throw base::ApiError(400,
                         R"(the name of a catalog must have at most 63 letters, digits and "_.-", )"
                         "and start with a letter or digit");
  const std::vector<CatalogObject> catalogs = all();
  if (std::ranges::contains(catalogs, name, &CatalogObject::name))
    throw base::ApiError(409, "catalog " + name + " already exists");
  if (catalogs.size() >= maxCatalogs)
    throw base::ApiError(400, "the cluster has reached the limit of " +
                                  std::to_string(maxCatalogs) + " catalogs; remove one first");
}

base::Task<> Catalogs::create(const CatalogObject& added) {
  checkNew(added.name);
  co_await store_.create(catalogKind, added.id, added, catalog::Wait::allNodes, added.name);
}

base::Task<> Catalogs::remove(std::string name) {
  const CatalogObject source = named(name);
  if (source.isBuiltin())
    throw base::ApiError(400, "catalog " + name + " is built in and cannot be removed");
  co_await store_.erase(catalogKind, source.id, catalog::Wait::allNodes, name);
  log_.info("catalog removed", {{"catalog", name}});
}

base::Task<api::Catalog> Catalogs::refreshNamed(std::string name) {
  CatalogObject source = named(name);
  if (!source.isBuiltin()) {
    const base::Status refreshed = co_await refresh(source);
    refreshed.throwIfFailed();
    source = named(name);
  }
  const CatalogPack::Shared pack = co_await packOf(source);
  co_return shownCatalog(source, pack.get());
}

// Moves `source` to the commit that its ref names now, and reads that commit.
base::Task<CatalogPack::Shared> Catalogs::advance(CatalogObject& source) {
  const Git::Head head = co_await git_.resolve(source.remote);
  source.commit = head.commit;
  if (source.remote.hostKey.empty()) source.remote.hostKey = head.hostKey;
  source.refreshedAt = source.attemptedAt = base::unixTime();
  source.error.clear();
  cache_.forgetFailure(source);
  co_return co_await packOf(source);
}

// Stores the new commit, or else why it cannot be read. The previous commit then stays in use.
base::Task<base::Status> Catalogs::refresh(CatalogObject source) {
  CatalogObject next = source;
  CatalogPack::Shared pack;  // keeps it in the cache until its commit is stored
  base::Status status;
  try {
    pack = co_await advance(next);
  } catch (const base::ApiError& error) {
    status = base::Status(error.status(), error.what());
  } catch (const std::exception& error) {
    status = base::Status::failed(error.what());
  }
  if (!status.ok()) {
    next = source;
    next.attemptedAt = base::unixTime();
    next.error = status.why();
    if (next.error != source.error)
      log_.warn("cannot refresh catalog", {{"catalog", source.name}, {"error", next.error}});
  }
  // A refresh that has moved the catalog meanwhile wins.
  const auto change = [&source, &next](std::optional<CatalogObject>& stored) {
    if (!stored || stored->commit != source.commit) return false;
    stored = next;
    return true;
  };
  co_await store_.update(catalogKind, source.id, change, catalog::Wait::allNodes, source.name);
  co_return status;
}

base::Task<> Catalogs::refreshDue() {
  const std::vector<CatalogObject> catalogs = all();
  for (const CatalogObject& each : catalogs) {
    if (each.isBuiltin() || !leadership_.isLeader() || !leadership_.hasQuorum()) continue;
    // The distance counts, so that a time from a clock that was ahead does not stop refreshes.
    const std::chrono::seconds age(std::abs(base::unixTime() - each.attemptedAt));
    if (age < catalogRefreshInterval) {
      refresher_.wakeAfter(catalogRefreshInterval - age);
    } else {
      [[maybe_unused]] const base::Status stored = co_await refresh(each);
    }
  }
}

base::Task<base::Encoded<api::TemplateList>> Catalogs::listTemplates(
    const catalog::ApiRequest& request) {
  const std::string only = request.query.value("catalog"), search = request.query.value("search");
  if (search.size() > maxCatalogSearchBytes)
    throw base::ApiError(400, "search must be at most 256 characters long");
  const std::vector<CatalogObject> catalogs = only.empty() ? all() : std::vector{named(only)};
  for (const CatalogObject& each : catalogs) cache_.peek(each);  // fetches them in parallel

  const base::Time deadline = loop_.now() + catalogListWait;
  std::vector<NamedPack> packs;
  std::vector<std::string> warnings;
  for (const CatalogObject& each : catalogs) {
    try {
      CatalogPack::Shared pack = co_await cache_.load(each, deadline);
      packs.push_back({each.name, std::move(pack)});
    } catch (const base::ApiError& error) {
      warnings.emplace_back(error.what());
    }
  }
  std::function<base::Encoded<api::TemplateList>()> work = [=] {
    return base::Encoded<api::TemplateList>{
        base::encodeJson(findTemplates(packs, search, warnings))};
  };
  co_return co_await base::offload(loop_, std::move(work));
}

base::Task<api::Template> Catalogs::showTemplate(const catalog::ApiRequest& request) {
  const std::pair<std::string, std::string> names = splitTemplateName(request.object);
  CatalogPack::Shared pack = co_await packOf(named(names.first));
  const NamedPack source{names.first, std::move(pack)};
  const std::string version = request.query.value("version");
  std::function<api::Template()> work = [=] {
    return shownTemplate(source, names.second, version);
  };
  co_return co_await base::offload(loop_, std::move(work));
}

base::Task<api::TemplateIcon> Catalogs::showIcon(const catalog::ApiRequest& request) {
  const std::pair<std::string, std::string> names = splitTemplateName(request.object);
  CatalogPack::Shared pack = co_await packOf(named(names.first));
  const NamedPack source{names.first, std::move(pack)};
  std::function<api::TemplateIcon()> work = [=] {
    return api::TemplateIcon{source.pack->icon(source.summary(names.second))};
  };
  co_return co_await base::offload(loop_, std::move(work));
}

}  // namespace apps
