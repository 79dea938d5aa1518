#include "workloads/apps/model/plan.h"

#include <algorithm>
#include <array>
#include <functional>
#include <ranges>

#include "labels/storage_policy.h"
#include "labels/text.h"
#include "workloads/apps/model/fields.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/stopping.h"

namespace apps {
namespace {

using Action = Change::Action;

constexpr const char* replicasPath = "Mode.Replicated.Replicas";

std::optional<std::string> fieldValue(const Fields& fields, const std::string& name) {
  auto found = fields.find(name);
  return found == fields.end() ? std::nullopt : std::optional(found->second.value);
}

Change compareFields(const char* kind, const std::string& name, const Fields& before,
                     const Fields& after) {
  Change change{kind, name};
  Fields all = after;
  all.insert(before.begin(), before.end());
  for (const auto& [key, field] : all) {
    FieldChange each{key, fieldValue(before, key), fieldValue(after, key), field.isShown};
    if (each.before == each.after) continue;
    change.action = Action::update;
    change.restarts |= field.restarts || (before.contains(key) && before.at(key).restarts);
    change.fields.push_back(std::move(each));
  }
  return change;
}

// `compare(name, before, after)` is called for the objects that both have.
template <class Objects, class Compare>
void compareKind(Changes& changes, const char* kind, const Objects& live, const Objects& wanted,
                 Compare compare) {
  for (const auto& [name, spec] : wanted) {
    auto found = live.find(name);
    changes.push_back(found == live.end() ? Change{kind, name, Action::create}
                                          : compare(name, found->second, spec));
  }
  for (const auto& each : live) {
    if (!wanted.contains(each.first)) changes.push_back({kind, each.first, Action::remove});
  }
}

// Adds a field for each secret and config of the service that gets new content.
void noteNewContent(Change& service, const std::string& text, const Changes& changes) {
  const JsonEdit spec(text);
  for (const DataNames& names : dataKinds) {
    for (const Json& reference : base::elements(spec[names.list])) {
      const std::string name(base::text(reference, names.name));
      if (std::ranges::any_of(changes, [&](const Change& each) {
            return each.kind == names.word && each.name == name && each.restarts;
          }))
        service.fields.push_back({"Content of " + name, "", "", false});
    }
  }
}

Fields manualFields(const std::string& spec) {
  Fields fields = serviceFields(startedSpec(spec));
  std::erase_if(fields, [](const auto& each) {
    // `docker stack deploy` does not write depends_on.
    return each.first == "Replicas" || each.first.starts_with("Placement.Platforms") ||
           each.first == std::string("Labels.") + dependsOnLabel;
  });
  std::string& image = fields["Image"].value;
  image = image.substr(0, image.find('@'));
  return fields;
}

// `known`: the object's fields in each deployed revision that has it.
void addDrift(Changes& drift, const char* kind, const std::string& name, const Fields& live,
              const std::vector<Fields>& known) {
  Change change = compareFields(kind, name, known.back(), live);
  std::erase_if(change.fields, [&](const FieldChange& field) {
    return std::ranges::any_of(
        known, [&](const Fields& each) { return fieldValue(each, field.name) == field.after; });
  });
  change.restarts = false;
  if (!change.fields.empty()) drift.push_back(std::move(change));
}

// Returns whether the service needs several volumes on one node, or one on a certain node.
bool limitsVolumeNodes(const JsonEdit& spec) {
  const auto volumes =
      std::ranges::count_if(base::elements(spec["TaskTemplate.ContainerSpec.Mounts"]),
                            [](const Json& each) { return base::text(each, "Type") == "volume"; });
  const bool hasBind =
      std::ranges::any_of(base::elements(spec["TaskTemplate.ContainerSpec.Mounts"]),
                          [](const Json& each) { return base::text(each, "Type") == "bind"; });
  const bool hasConstraint = !base::elements(spec["TaskTemplate.Placement.Constraints"]).empty();
  return volumes > 1 || (hasConstraint && (volumes > 0 || hasBind));
}

}  // namespace

bool Plan::changesAnything() const {
  return std::ranges::any_of(changes,
                             [](const Change& each) { return each.action != Action::none; });
}

ReplicaCounts changedReplicas(const StackSpecs& wanted, const StackSpecs* before) {
  ReplicaCounts counts;
  for (const auto& [name, text] : wanted.services) {
    const JsonEdit spec(text);
    const JsonEdit earlier(before && before->services.contains(name) ? before->services.at(name)
                                                                     : "");
    if (spec[replicasPath].IsUint64() &&
        plainText(spec[replicasPath]) != plainText(earlier[replicasPath]))
      counts[name] = spec[replicasPath].GetUint64();
  }
  return counts;
}

StackSpecs withKeptValues(StackSpecs wanted, const StackSpecs& live,
                          const ReplicaCounts& replicas) {
  for (auto& [name, text] : wanted.services) {
    if (!live.services.contains(name)) continue;
    const JsonEdit running(startedSpec(live.services.at(name)));
    JsonEdit spec(text);
    if (!replicas.contains(name) && spec["Mode.Replicated"].IsObject() &&
        running[replicasPath].IsUint64())
      spec.set(replicasPath, running[replicasPath]);
    text = spec.set("TaskTemplate.ForceUpdate", running["TaskTemplate.ForceUpdate"]).text();
  }
  return wanted;
}

Change compareService(const std::string& name, const std::string& before,
                      const std::string& after) {
  Change change = compareFields("service", name, serviceFields(before), serviceFields(after));
  if (std::ranges::contains(change.fields, "Mode", &FieldChange::name)) {
    change.action = Action::recreate;
    change.restarts = true;
  }
  return change;
}

Changes compareSpecs(const LiveStack& live, const StackSpecs& wanted) {
  Changes changes;
  compareKind(changes, "network", live.specs.networks, wanted.networks,
              [](const auto& name, const auto&, const auto&) {
                return Change{"network", name};
              });
  for (const DataNames& names : dataKinds) {
    compareKind(changes, names.word, live.specs.data(names.kind), wanted.data(names.kind),
                [&](const auto& name, const DataSpec& before, const DataSpec& after) {
                  return compareFields(names.word, name, dataFields(before), dataFields(after));
                });
  }
  compareKind(changes, "service", live.specs.services, wanted.services,
              [&](const std::string& name, const std::string& before, const std::string& after) {
                Change change = compareService(name, before, after);
                const size_t ownFields = change.fields.size();
                noteNewContent(change, after, changes);
                if (live.stale.contains(name) && change.fields.size() == ownFields)
                  change.fields.push_back({"Content of its secrets or configs", "", "", false});
                if (live.failed.contains(name) && !change.restarts)
                  change.fields.push_back({"Task", "failed", "new", true});
                if (change.fields.size() > ownFields) {
                  change.action = std::max(change.action, Action::update);
                  change.restarts = true;
                }
                return change;
              });
  for (Change& each : changes) each.restarts &= each.kind == "service";
  return changes;
}

StackSpecs managedPart(StackSpecs live, const StackSpecs& wanted,
                       std::span<const StackSpecs> history) {
  auto keepKnown = [&](auto objects) {
    std::erase_if(live.*objects, [&](const auto& each) {
      auto has = [&](const StackSpecs& specs) { return (specs.*objects).contains(each.first); };
      return !has(wanted) && std::ranges::none_of(history, has);
    });
  };
  keepKnown(&StackSpecs::networks);
  keepKnown(&StackSpecs::secrets);
  keepKnown(&StackSpecs::configs);
  return live;
}

Changes findDrift(const StackSpecs& live, std::span<const StackSpecs> deployed) {
  Changes drift;
  for (const DataNames& names : dataKinds) {
    for (const auto& [name, data] : live.data(names.kind)) {
      std::vector<Fields> known;
      for (const StackSpecs& each : deployed) {
        if (each.data(names.kind).contains(name))
          known.push_back(dataFields(each.data(names.kind).at(name)));
      }
      if (!known.empty()) addDrift(drift, names.word, name, dataFields(data), known);
    }
  }
  for (const auto& [name, spec] : live.services) {
    std::vector<Fields> known;
    for (const StackSpecs& each : deployed) {
      if (each.services.contains(name)) known.push_back(manualFields(each.services.at(name)));
    }
    if (known.empty()) {
      drift.push_back({"service", name, Action::create});
    } else {
      addDrift(drift, "service", name, manualFields(spec), known);
    }
  }
  return drift;
}

Changes overwrittenDrift(Changes drift, const Changes& changes) {
  Changes overwritten;
  for (Change& manual : drift) {
    auto planned = std::ranges::find_if(changes, [&](const Change& each) {
      return each.kind == manual.kind && each.name == manual.name;
    });
    if (planned == changes.end()) continue;
    std::erase_if(manual.fields, [&](const FieldChange& field) {
      auto same = std::ranges::find(planned->fields, field.name, &FieldChange::name);
      return same == planned->fields.end() ||
             (field.name == "Image" && same->after.value_or("").starts_with(*field.after + "@"));
    });
    if (!manual.fields.empty() ||
        (manual.action == Action::create && planned->action == Action::remove))
      overwritten.push_back(std::move(manual));
  }
  return overwritten;
}

UpdateOrder inUpdateOrder(const Stack& stack, const StackSpecs& wanted, const StackSpecs& live) {
  const Revision& revision = stack.current();
  auto isChangedJob = [&](const std::string& name) {
    return std::ranges::contains(revision.changed, name) && wanted.services.contains(name) &&
           JsonEdit(wanted.services.at(name))["Mode.ReplicatedJob"].IsObject();
  };
  UpdateOrder order;
  std::set<std::string> seen;
  const std::function<void(const std::string&)> add = [&](const std::string& name) {
    if (!seen.insert(name).second) return;
    const JsonEdit spec(wanted.services.at(name));
    std::vector<std::string> jobs;
    for (const labels::Part& each : labels::parts(base::text(spec["Labels"], dependsOnLabel))) {
      const std::string other = stack.name + "_" + std::string(each.text);
      if (wanted.services.contains(other)) add(other);
      if (!revision.rollbackTo && live.services.contains(name) && isChangedJob(other))
        jobs.push_back(other);
    }
    order.emplace_back(name, std::move(jobs));
  };
  // The first task with a new volume chooses its node, and has to know what limits that choice.
  // Before a job is updated, though, a new service would take its last run for the awaited one.
  const bool updatesJob = std::ranges::any_of(
      live.services, [&](const auto& each) { return isChangedJob(each.first); });
  for (const auto& [name, text] : wanted.services) {
    if (updatesJob || live.services.contains(name) || !limitsVolumeNodes(JsonEdit(text))) continue;
    seen.insert(name);
    order.emplace_back(name, std::vector<std::string>());
  }
  for (const auto& [name, text] : wanted.services) {
    if (live.services.contains(name) && limitsVolumeNodes(JsonEdit(text))) add(name);
  }
  for (const auto& each : wanted.services) add(each.first);
  return order;
}

std::vector<std::string> volumeWarnings(const Changes& changes) {
  std::vector<std::string> warnings;
  for (const Change& change : changes) {
    for (const FieldChange& each : change.fields) {
      if (each.name.starts_with("Mounts.") && each.before.value_or("").starts_with("volume ") &&
          !std::ranges::contains(change.fields, each.before, &FieldChange::after))
        warnings.push_back("service " + change.name + " no longer mounts " + *each.before +
                           "; its data stays in that volume");
    }
    // The label may have moved between the service and its containers.
    auto targets = change.fields | std::views::filter([](const FieldChange& each) {
                     return each.name.ends_with(labels::backupTargetLabel);
                   });
    if (change.action == Action::update && !targets.empty() &&
        std::ranges::none_of(targets,
                             [](const FieldChange& each) { return each.after.has_value(); }))
      warnings.push_back("service " + change.name +
                         " loses its backup target, so its data is no longer backed up unless a "
                         "volume has a policy of its own");
  }
  return warnings;
}

std::vector<api::Change> shownChanges(const Changes& changes, const Redaction& redaction) {
  constexpr std::array actions{"none", "create", "update", "recreate", "remove"};
  std::vector<api::Change> all;
  for (const Change& change : changes) {
    all.push_back({change.kind,
                   change.name,
                   actions.at(static_cast<size_t>(change.action)),
                   change.restarts,
                   redaction.apply(change.unplaced),
                   {}});
    for (const FieldChange& each : change.fields) {
      api::FieldChange& field = all.back().changedFields.emplace_back();
      field.name = redaction.apply(each.name);
      field.action = !each.before ? "add" : !each.after ? "remove" : "change";
      if (each.isShown && each.before) field.before = redaction.apply(*each.before);
      if (each.isShown && each.after) field.after = redaction.apply(*each.after);
    }
  }
  return all;
}

api::Plan shownPlan(const Plan& plan, const Redaction& redaction) {
  const auto redacted = [&redaction](std::vector<std::string> texts) {
    for (std::string& each : texts) each = redaction.apply(each);
    return texts;
  };
  api::Plan shown;
  shown.stack = plan.stack;
  shown.version = plan.version;
  shown.revision = plan.revision;
  shown.changes = shownChanges(plan.changes, redaction);
  shown.drift = shownChanges(plan.drift, redaction);
  if (!plan.refusals.empty()) shown.refusals = redacted(plan.refusals);
  if (!plan.needsForce.empty()) shown.needsForce = redacted(plan.needsForce);
  if (!plan.conflicts.empty()) {
    std::vector<api::Conflict>& conflicts = shown.conflicts.emplace();
    for (const auto& [path, message] : plan.conflicts)
      conflicts.push_back({redaction.apply(path), redaction.apply(message)});
  }
  std::set<std::string> seen;
  for (const std::string& each : plan.warnings) {
    if (seen.insert(each).second) shown.warnings.push_back(redaction.apply(each));
  }
  if (!plan.builds.empty()) shown.builds = plan.builds;
  shown.images.assign(plan.images.begin(), plan.images.end());
  if (!plan.baseImages.empty())
    shown.baseImages.emplace(plan.baseImages.begin(), plan.baseImages.end());
  return shown;
}

}  // namespace apps
