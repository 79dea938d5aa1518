#include "storage/jobs/volume_access.h"

#include "access/allowlist/inspections.h"
#include "cluster/catalog/unprotected.h"
#include "workloads/volumes/volume_conflicts.h"

namespace storage {

allowlist::Verdict judgeDefinition(const Volume& volume, const allowlist::Rules& rules) {
  const rapidjson::Document definition = base::parseJson(volume.definition);
  base::JsonWriter inspection;
  inspection.object()
      .member("Name", volume.name)
      .member("Driver", base::text(definition, "Driver"));
  inspection.members("Labels", base::textMap(definition, "Labels"));
  inspection.members("Options", base::textMap(definition, "DriverOpts"));
  return allowlist::judgeVolume(inspection.endObject().text(), rules);
}

base::Task<> requireUnprotectedVolume(Site& site, std::string reference) {
  using Kind = allowlist::Reference::Kind;
  const catalog::Restrictions& restrictions = site.context.restrictions;
  std::set<std::string> names{reference};
  std::vector<std::string> groups;
  if (const Volume* volume = site.volumes.findNamedOrRemoved(reference)) {
    const allowlist::Verdict verdict = judgeDefinition(*volume, restrictions.rules);
    if (!verdict.isAllowed()) catalog::refuseProtected("volume " + volume->name, verdict.refusal);
    names.insert(volume->name);
    groups = allowlist::groupsOf(base::textMap(base::parseJson(volume->definition), "Labels"));
  }
  std::vector<allowlist::Reference> references;
  for (const std::string& name : names) {
    references.push_back({Kind::volume, name, ""});
    for (const cluster::Node& node : site.context.nodes.nodes()) {
      for (const auto* user : volumes::usersOn(site.context.index, node.id, name))
        references.push_back({Kind::container, user->first, "volume " + name});
    }
  }
  co_await catalog::requireUnprotected(restrictions, std::move(references), std::move(groups));
}

}  // namespace storage
