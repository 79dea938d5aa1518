#include "proxy/guard/joined_namespaces.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "access/allowlist/inspections.h"
#include "base/json.h"
#include "base/status.h"
#include "cluster/catalog/unprotected.h"

namespace proxy {
namespace {

struct Namespace {
  const char* field;
  const char* exposure;
};

constexpr Namespace namespaces[] = {
    {"PidMode", "read this container's environment and files"},
    {"IpcMode", "read this container's shared memory"},
    {"NetworkMode", "reach this container's local ports and read its traffic"}};

constexpr std::string_view containerPrefix = "container:";

// Such a container becomes protected together with the new one.
bool isInGroup(const catalog::ContainerIndex& index, const std::string& name,
               const std::vector<std::string>& groups) {
  const auto matches = [&groups](const catalog::ContainerIndex::Entry* entry) {
    if (!entry) return false;
    const catalog::LabelList& labels = entry->second.labels;
    const std::vector<std::string> own = allowlist::groupsOf({labels.begin(), labels.end()});
    return std::ranges::find_first_of(own, groups) != own.end();
  };
  return matches(index.find(name).entry) || std::ranges::any_of(index.named(name), matches);
}

base::Task<bool> wouldBeProtected(const catalog::Restrictions& restrictions, std::string body,
                                  std::vector<std::string> groups) {
  allowlist::Verdict verdict = allowlist::judgeCreateRequest(body, restrictions.rules);
  if (!verdict.isAllowed()) co_return true;
  const base::Status open = co_await base::statusOf(
      catalog::requireUnprotected(restrictions, std::move(verdict.references), std::move(groups)));
  co_return !open.ok();
}

}  // namespace

base::Task<std::vector<std::string>> joinedNamespaceWarnings(
    const catalog::Restrictions& restrictions, const catalog::ContainerIndex& index,
    const docker::CreateRequest& request) {
  std::vector<std::string> warnings;
  if (!restrictions.hasDeployers || request.containers().empty()) co_return warnings;
  std::string body = request.body();
  const rapidjson::Document json = base::parseJson(body);
  std::vector<std::string> groups = allowlist::groupsOf(base::textMap(json, "Labels"));
  for (const Namespace& each : namespaces) {
    const std::string_view mode = base::text(base::child(json, "HostConfig"), each.field);
    if (!mode.starts_with(containerPrefix)) continue;
    const std::string name(mode.substr(containerPrefix.size()));
    if (isInGroup(index, name, groups)) continue;
    const base::Status open = co_await base::statusOf(
        catalog::requireUnprotected(restrictions, allowlist::Reference::Kind::container, name));
    if (open.ok())
      warnings.push_back("container " + name + " is not protected, so members can " +
                         each.exposure +
                         " from it; join a container with the label io.drover.protected=true");
  }
  if (warnings.empty()) co_return warnings;
  const bool isProtected =
      co_await wouldBeProtected(restrictions, std::move(body), std::move(groups));
  if (!isProtected) warnings.clear();
  co_return warnings;
}

}  // namespace proxy
