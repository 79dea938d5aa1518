#include "storage/jobs/volume_access.h"

#include "access/allowlist/exceptions.h"
#include "access/allowlist/inspections.h"
#include "cluster/catalog/unprotected.h"
#include "docker/mount_source.h"
#include "labels/words.h"
#include "storage/jobs/dumps.h"

namespace storage {

namespace {

allowlist::Verdict judgeDirectory(const Volume& volume, const allowlist::Rules& rules,
                                  bool writes) {
  allowlist::Verdict verdict;
  for (const std::string& path : {volume.directory.path, volume.directory.realPath}) {
    const std::string exception = "bind=" + path + (writes ? "" : ":ro");
    if (path.contains(':') || !allowlist::hasException(rules, exception))
      verdict.refusal =
          allowlist::refusalText(rules, (writes ? "write to " : "read ") + path, exception);
  }
  if (!verdict.isAllowed()) verdict.refusedFields = {"a path of its host"};
  return verdict;
}

}  // namespace

void requireGrantedDirectory(const Site& site, const Volume& volume, bool writes) {
  if (!volume.isDirectory()) return;
  const allowlist::Verdict verdict =
      judgeDirectory(volume, site.context.restrictions.rules, writes);
  if (!verdict.isAllowed()) throw base::ApiError(403, verdict.refusal);
}

bool mayMembersWrite(const Site& site, const Volume& directory) {
  return judgeDirectory(directory, site.context.restrictions.rules, true).isAllowed();
}

bool onlyStartsProtection(const labels::Labels& given) {
  return std::ranges::all_of(given, [](const auto& each) {
    return (each.first == labels::backupTargetLabel ||
            each.first == labels::snapshotScheduleLabel) &&
           !labels::meansOff(each.second);
  });
}

std::vector<allowlist::Reference> containersAt(const Site& site, const Volume& volume) {
  std::vector<allowlist::Reference> references;
  const std::optional<cluster::NodeId> home = cluster::NodeId::parse(volume.home);
  if (!home) return references;
  const auto add = [&](std::string_view id) {
    references.push_back({allowlist::Reference::Kind::container, std::string(id), volume.name});
  };
  if (volume.isDump()) {
    for (const User& each : dumpSourcesOn(site, *home, volume.name)) add(each.id);
  }
  for (const auto& [id, entry] : site.context.index.of(*home)) {
    if (volume.isDirectory() && std::ranges::any_of(entry->second.binds, [&](const auto& source) {
          return overlapOf(volume, docker::cleanSource(source)) != Overlap::none;
        }))
      add(id);
  }
  return references;
}

allowlist::Verdict judgeDefinition(const Volume& volume, const allowlist::Rules& rules) {
  if (volume.isDirectory()) return judgeDirectory(volume, rules, false);
  const rapidjson::Document definition = base::parseJson(volume.definition);
  base::JsonWriter inspection;
  inspection.object()
      .member("Name", volume.name)
      .member("Driver", base::text(definition, "Driver"));
  inspection.members("Labels", base::textMap(definition, "Labels"));
  inspection.members("Options", base::textMap(definition, "DriverOpts"));
  return allowlist::judgeVolume(inspection.endObject().text(), rules);
}

base::Task<bool> mayBeOfMember(Site& site, std::string container) {
  catalog::ProtectedObjects* objects = site.context.restrictions.protectedObjects;
  if (!objects || !site.context.restrictions.hasDeployers) co_return false;
  const allowlist::Reference reference{allowlist::Reference::Kind::container, std::move(container),
                                       ""};
  const std::string why = co_await objects->whyProtected(reference);
  co_return why.empty();
}

base::Task<> requireUnprotectedVolume(Site& site, std::string reference) {
  using Kind = allowlist::Reference::Kind;
  const catalog::Restrictions& restrictions = site.context.restrictions;
  std::set<std::string> names{reference};
  std::vector<std::string> groups;
  if (const Volume* volume = site.volumes.findNamedOrRemoved(reference)) {
    const allowlist::Verdict verdict = judgeDefinition(*volume, restrictions.rules);
    if (!verdict.isAllowed()) catalog::refuseProtected("volume " + volume->name, verdict.refusal);
    if (volume->kind != Volume::Kind::volume) {
      if (!volume->project.empty()) groups.push_back(volume->project);
      co_return co_await catalog::requireUnprotected(restrictions, containersAt(site, *volume),
                                                     groups);
    }
    names.insert(volume->name);
    groups = allowlist::groupsOf(base::textMap(base::parseJson(volume->definition), "Labels"));
  }
  std::vector<allowlist::Reference> references;
  for (const std::string& name : names) {
    references.push_back({Kind::volume, name, ""});
    for (const cluster::Node& node : site.context.nodes.nodes()) {
      for (const auto* user : recordedUsersOn(site, node.id, name))
        references.push_back({Kind::container, user->first, "volume " + name});
    }
  }
  co_await catalog::requireUnprotected(restrictions, std::move(references), std::move(groups));
}

}  // namespace storage
