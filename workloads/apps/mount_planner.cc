#include "workloads/apps/mount_planner.h"

#include <algorithm>

#include "base/utf8.h"
#include "labels/text.h"
#include "workloads/apps/model/mapping.h"
#include "workloads/services/spec/task_files.h"

namespace apps {
namespace {

constexpr size_t maxNamedProblems = 10;

// Returns the local path of a path in a volume, such as "./data/app.db".
std::string localNameOf(const StoredMounts& mounts, const std::string& volume,
                        const std::string& path) {
  std::string name = docker::childPath(volume, path);
  for (const auto& [mounted, root] : mounts.volumes) {
    if (const auto below = docker::pathBelow(docker::childPath(volume, path), root))
      name = docker::childPath(mounted, *below);
  }
  return base::isText(name) && !labels::hasControls(name) ? name : docker::escapeWord(name);
}

// Returns whether a service has local files at a target where it would get this path.
bool replacesContent(const MountedPath& path, const StackSpecs& live, const StoredMounts& earlier) {
  Names filled;  // other volumes that have received local files
  for (const auto& [name, root] : earlier.volumes) {
    const auto listing = earlier.listings.find(name);
    if (root != path.volume && listing != earlier.listings.end() && !listing->second.empty())
      filled.insert(root);
  }
  return std::ranges::any_of(path.targets, [&](const auto& each) {
    const JsonEdit spec(live.services.contains(each.first) ? live.services.at(each.first) : "");
    const Json& container = spec["TaskTemplate.ContainerSpec"];
    const auto isContent = [&](const Json& mount) {
      return (base::text(mount, "Type") == services::contentMountType ||
              filled.contains(std::string(base::text(mount, "Source")))) &&
             base::text(mount, "Target") == each.second;
    };
    return std::ranges::any_of(base::elements(container, "Mounts"), isContent) ||
           std::ranges::contains(services::filesOf(container), each.second,
                                 &services::TaskFile::target);
  });
}

// Returns whether a service that runs would get an empty directory for a path that is probably a
// misspelled or missing file. Its new task would fail to start after the old one has stopped.
bool isMissingFile(const MountedPath& path, const MountedPaths& paths, const StackSpecs& live) {
  const std::string name = path.name.substr(path.name.rfind('/') + 1);
  const bool hasExtension = name.find('.', 1) != std::string::npos && !name.ends_with(".d");
  const bool isWritten = std::ranges::any_of(paths.byPosition, [&path](const auto& each) {
    return each.second.volume == path.volume && each.second.isWritten;
  });
  if (!path.files.empty() || path.isLabeled || (isWritten && !hasExtension)) return false;
  return std::ranges::any_of(path.targets, [&](const auto& each) {
    return live.services.contains(each.first) &&
           live.services.at(each.first).find('"' + path.volume + '"') == std::string::npos;
  });
}

// A stored service can have each file as a config that everybody can read, and scripts as
// executable ones. Returns the local files that would lose one of these permissions.
Names narrowedFiles(const MountedPath& path, const StackSpecs& live) {
  Names names;
  for (const auto& [service, target] : path.targets) {
    if (!live.services.contains(service)) continue;
    const JsonEdit spec(live.services.at(service));
    for (const services::TaskFile& file : services::filesOf(spec["TaskTemplate.ContainerSpec"])) {
      const std::optional<std::string> below = docker::pathBelow(file.target, target);
      const auto local = below ? path.files.find(*below) : path.files.end();
      if (local == path.files.end() || !local->second.isFile()) continue;
      if ((file.mode & ~local->second.mode & 05U) != 0)
        names.insert(docker::escapeWord(docker::childPath(path.name, *below)));
    }
  }
  return names;
}

// Returns the longest of the given paths that is the file or a directory above it.
std::optional<std::string> choiceFor(const std::string& file,
                                     const std::vector<std::string>& given) {
  const MountedPaths project{};
  std::optional<std::string> longest;
  for (const std::string& each : given) {
    const std::string position = project.positionOf(each);
    if (docker::isWithin(project.positionOf(file), position))
      longest = std::max(longest, {position});
  }
  return longest;
}

std::string whyLost(const LostPath& lost, const std::string& doubt) {
  const std::string data = (lost.path.empty() ? "" : lost.path + " in ") + "volume " + lost.volume;
  return "service " + lost.service +
         (lost.isHidden ? " would mount " + lost.target + " over " + data
                        : " would no longer have " + data + " at " + lost.target) +
         (doubt.empty() ? ", which has data" : ", which may have data (" + doubt + ")") +
         "; restore the mount, or give --force to leave the data unused in the volume";
}

std::string whyConflict(const std::string& file, const std::string& volume) {
  return file + " is new or has changed, and would change the application's data in volume " +
         volume + "; keep that with --keep-live " + file + ", or overwrite it with --use-local " +
         file;
}

std::string whyEmptied(const std::string& directory, const std::string& volume) {
  return directory + " lacks most of the files that an earlier deploy copied into volume " +
         volume + "; keep them with --keep-live " + directory +
         ", or remove them with --use-local " + directory;
}

std::string whatIsRemoved(const StoredMounts& mounts, const std::string& volume,
                          const std::vector<std::string>& paths) {
  std::string text =
      "these files are no longer local, and are removed from volume " + volume + ": ";
  for (size_t i = 0; i < std::min(paths.size(), maxNamedProblems); i++)
    text.append(i == 0 ? "" : ", ").append(localNameOf(mounts, volume, paths[i]));
  return paths.size() > maxNamedProblems ? text + " and more" : text;
}

// Returns the given paths of the project as VOLUME/PATH. `other` has those of the opposite option.
std::vector<std::string> volumePathsOf(const StoredMounts& mounts,
                                       const std::vector<std::string>& given,
                                       const std::vector<std::string>& other) {
  const MountedPaths project{};
  std::vector<std::string> paths;
  for (const std::string& each : given) {
    const std::string position = project.positionOf(each);
    for (const auto& [mounted, root] : mounts.volumes) {
      if (const auto below = docker::pathBelow(position, project.positionOf(mounted))) {
        paths.push_back(docker::childPath(root, *below));
      } else if (choiceFor(mounted, {each}) > choiceFor(mounted, other)) {
        paths.push_back(root);
      }
    }
  }
  return paths;
}

void chooseForEmptied(const DeployRequest& request, const std::string& volume,
                      const std::string& path, Draft& draft) {
  const std::string name = localNameOf(draft.content.mounts, volume, path);
  const auto keeps = choiceFor(name, request.keepLive), uses = choiceFor(name, request.useLocal);
  // Files that one commit has and the next one lacks were removed on purpose.
  const bool followsGit =
      draft.commit && !draft.stack.revisions.empty() && !draft.stack.current().commit.empty();
  if (keeps > uses) {
    draft.plan.warnings.push_back("volume " + volume + " keeps the files that " + name + " lacks");
  } else if (uses > keeps || followsGit) {
    draft.revision.removes.push_back(docker::childPath(volume, path));
    draft.plan.warnings.push_back("the files that " + name + " lacks are removed from volume " +
                                  volume + ", unless the application has changed them");
  } else {
    draft.plan.conflicts[name] = whyEmptied(name, volume);
  }
}

std::string joinedProblems(const std::vector<std::string>& problems) {
  std::string text;
  for (size_t i = 0; i < std::min(problems.size(), maxNamedProblems); i++)
    text.append(text.empty() ? "" : "\n").append(problems[i]);
  if (problems.size() <= maxNamedProblems) return text;
  return text + "\nand " + std::to_string(problems.size() - maxNamedProblems) +
         " more; --dry-run lists them, and both options also take a directory";
}

}  // namespace

// A volume that does not exist yet can be created on any node.
bool MountPlanner::hasSubpaths(const std::string& volume) const {
  std::vector<cluster::NodeId> nodes =
      site_.context.objects.holders(docker::ObjectKind::volume, volume);
  if (nodes.empty()) {
    for (const cluster::Node& each : site_.context.nodes.nodes()) nodes.push_back(each.id);
  }
  return std::ranges::all_of(nodes,
                             [this](const auto& each) { return delivery_.hasSubpaths(each); });
}

// A new volume gets a copy of the local files, which is the data only if they are what the service
// has been using, and if nothing writes them any more.
void MountPlanner::checkNewVolumes(const MountedPaths& paths, const StackSpecs& live,
                                   Draft& draft) const {
  std::map<std::string, std::string> copied;  // the volumes, by the path on the client
  for (const auto& [position, path] : paths.byPosition) {
    const std::optional<std::string> local = docker::resolvePath(paths.directory, path.name);
    if (local && path.isWritten && !path.volume.empty() && !path.files.empty() &&
        site_.context.objects.holders(docker::ObjectKind::volume, path.volume).empty())
      copied["/" + *local] = path.volume;
  }
  for (const ReplacedSource& each : replacedSources(draft.stack.name, live, draft.content.specs)) {
    if (!copied.contains(each.source))
      draft.plan.needsForce.push_back(
          "service " + each.service + " would have volume " + each.volume + " at " + each.target +
          ", without the data in " + each.source + "; restore the mount, or give --force");
  }
  for (const cluster::Node& node : site_.context.nodes.nodes()) {
    for (const auto& [id, entry] : site_.context.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      for (const std::string& bind : facts.binds) {
        if (facts.running && !facts.names.empty() && copied.contains(bind))
          draft.plan.needsForce.push_back(
              "container " + facts.names.front() + " uses " + bind + ", so its copy in volume " +
              copied.at(bind) + " may be damaged or incomplete; stop it first, or give --force");
      }
    }
  }
}

// A stack that was removed has left no layout, but the volume of a directory above a path may still
// have that path's data.
base::Task<> MountPlanner::findOuterVolumes(const std::string& stack, MountedPaths& paths) {
  const auto exists = [this](const std::string& volume) {
    return !site_.context.objects.holders(docker::ObjectKind::volume, volume).empty();
  };
  std::vector<std::string> names;
  for (const auto& [position, path] : paths.byPosition) {
    if (path.isWritten && !path.isFile() && path.name.starts_with("./") && !exists(path.ownVolume))
      names.push_back(path.name);
  }
  for (const std::string& name : names) {
    for (std::string above = name; !(above = docker::parentPath(above)).empty();) {
      MergeJob job{volumeNameOf(stack, above), ""};
      if (!exists(job.volume)) continue;
      job.probes = {name.substr(above.size() + 1)};
      const MergeReport report = co_await delivery_.examine(stack, job);
      if (report.withData.empty()) continue;
      const MountedPath outer{above, job.volume};
      paths.byPosition.try_emplace(paths.positionOf(above), outer).first->second.keepsVolume = true;
      break;
    }
  }
}

// Returns the volumes of nested paths that are in use as such, or that have data.
base::Task<Names> MountPlanner::separateVolumes(const std::string& stack,
                                                const MountedPaths& paths) {
  const auto inUse = volumeTreesIn(stacks_.live(stack).specs);
  Names separate;
  for (const auto& each : paths.byPosition) {
    const MountedPath& path = each.second;
    if (path.form != MountedPath::Form::subpath) continue;
    MergeJob job{path.ownVolume, ""};
    job.probes = {""};
    MergeReport report;
    if (!inUse.contains(path.ownVolume)) report = co_await delivery_.examine(stack, std::move(job));
    if (inUse.contains(path.ownVolume) || !report.withData.empty()) separate.insert(path.ownVolume);
  }
  co_return separate;
}

base::Task<> MountPlanner::map(const DeployRequest& request, const docker::ComposeProject& project,
                               const std::string& json, Draft& draft) {
  const JsonEdit model = modelOf(json);
  base::KeyedLock::Guard held = co_await copies_.lock(request.stack);
  MountedPaths paths = co_await sources_.read(request, project, model.json(), draft);
  held.release();
  if (draft.stack.revisions.empty()) co_await findOuterVolumes(request.stack, paths);
  layOut(paths, {}, [](const std::string&) { return true; });
  const Names separate = co_await separateVolumes(request.stack, paths);
  layOut(paths, separate, [this](const std::string& volume) { return hasSubpaths(volume); });
  const StackSpecs live = stacks_.live(request.stack).specs;
  const StoredMounts earlier = draft.stack.revisions.empty()
                                   ? StoredMounts()
                                   : stacks_.content(draft.stack.current()).mounts;
  const bool hasRecentEngine =
      std::ranges::any_of(site_.context.nodes.nodes(),
                          [this](const auto& each) { return delivery_.hasSubpaths(each.id); });
  for (const auto& each : paths.byPosition) {
    const MountedPath& path = each.second;
    for (const std::string& name : narrowedFiles(path, live))
      draft.plan.needsForce.push_back(
          name +
          " gets its local mode, with which not every user can read or run it as before; "
          "change the mode with chmod, or give --force");
    const bool losesFiles =
        path.hasVanished || (!hasOwnFiles(path.files) && !earlier.listings.contains(path.name) &&
                             replacesContent(path, live, earlier));
    if (!path.files.empty() && losesFiles)
      draft.plan.needsForce.push_back(
          path.name + " is empty, and would replace files of revision " +
          std::to_string(draft.stack.version()) +
          "; deploy with its files, or give --force to mount an empty directory");
    if (path.form != MountedPath::Form::volume) continue;
    if (path.isFile() && !hasRecentEngine)
      throw base::ApiError(409, "the label " + std::string(dataFilesLabel) + " for " + path.name +
                                    " needs a node with Docker Engine 26 or later; mount the "
                                    "file's directory instead");
    draft.content.mounts.volumes[path.name] = docker::childPath(path.volume, path.subpath);
    if (path.files.empty() && (losesFiles || replacesContent(path, live, earlier))) {
      draft.plan.needsForce.push_back(
          path.name + " does not exist or was not sent, and would replace files of revision " +
          std::to_string(draft.stack.version()) +
          "; deploy with its files, or give --force to mount an empty directory");
    } else if (isMissingFile(path, paths, live)) {
      draft.plan.needsForce.push_back(
          path.name +
          " does not exist; correct the path, or give --force to mount an empty directory");
    }
  }
  MappedProject mapped = mapProject(request.stack, model.json(), project, paths);
  for (const auto& each : mapped.trees) {
    if (!docker::decodeTree(each.second))
      throw base::ApiError(413,
                           "a mounted directory has too many files, or a mount in it has an "
                           "invalid path; put these files in an image");
  }
  draft.content.specs = std::move(mapped.specs);
  checkNewVolumes(paths, live, draft);
  std::ranges::move(mapped.warnings, std::back_inserter(draft.plan.warnings));
  held = co_await copies_.lock(request.stack);
  co_await sources_.keep(std::move(mapped.trees), docker::Objects(), draft);
}

base::Task<> MountPlanner::checkVolume(const DeployRequest& request, MergeJob job,
                                       std::vector<LostPath> lost, Draft& draft) {
  for (const LostPath& each : lost) job.probes.push_back(each.path);
  job.isRollback = draft.revision.rollbackTo != 0;
  MergeReport report;
  std::string doubt;
  try {
    report = co_await delivery_.examine(request.stack, job);
  } catch (const base::ApiError& error) {
    doubt = error.what();
  }
  if (!doubt.empty() && !job.tree.empty())
    draft.plan.needsForce.push_back(
        "cannot compare the local files with volume " + job.volume + ": " + doubt +
        "; try again, or give --force to keep each file that the application has changed");
  for (const LostPath& each : lost) {
    if (!doubt.empty() || std::ranges::contains(report.withData, each.path))
      draft.plan.needsForce.push_back(whyLost(each, doubt));
  }
  if (!report.removed.empty())
    draft.plan.warnings.push_back(whatIsRemoved(draft.content.mounts, job.volume, report.removed));
  for (const std::string& path : report.emptied) chooseForEmptied(request, job.volume, path, draft);
  for (const std::string& path : report.conflicts) {
    const std::string file = localNameOf(draft.content.mounts, job.volume, path);
    const auto keeps = choiceFor(file, request.keepLive), uses = choiceFor(file, request.useLocal);
    if (uses > keeps) {
      draft.plan.warnings.push_back(file + " overwrites the application's version in volume " +
                                    job.volume +
                                    "; a rollback keeps it, unless it has --use-local");
    } else if (keeps > uses) {
      draft.plan.warnings.push_back(file + " is not deployed; volume " + job.volume +
                                    " keeps the application's version");
    } else {
      draft.plan.conflicts[file] = whyConflict(file, job.volume);
    }
  }
}

base::Task<> MountPlanner::check(const DeployRequest& request, const StackSpecs& live,
                                 Draft& draft) {
  const StackSpecs& wanted = draft.content.specs;
  const bool restoresData = draft.revision.restores.has_value();
  if (restoresData && !(request.keepLive.empty() && request.useLocal.empty()))
    throw base::ApiError(400,
                         "--with-data restores the files of the snapshot; omit --keep-live and "
                         "--use-local");
  draft.revision.keepLive = volumePathsOf(draft.content.mounts, request.keepLive, request.useLocal);
  draft.revision.useLocal = volumePathsOf(draft.content.mounts, request.useLocal, request.keepLive);
  for (const auto* given : {&request.keepLive, &request.useLocal}) {
    for (const std::string& each : *given) {
      if (volumePathsOf(draft.content.mounts, {each}, {}).empty())
        draft.plan.warnings.push_back(labels::shown(each) +
                                      " is in no data directory, so its option has no effect");
    }
  }
  std::map<std::string, std::pair<MergeJob, std::vector<LostPath>>> volumes;
  // After a revision that has failed, the specs may have files that were never merged.
  const bool isSettled =
      !draft.stack.revisions.empty() && draft.stack.current().state == Revision::State::deployed;
  const Revision* good =
      isSettled || draft.stack.revisions.empty() ? nullptr : draft.stack.lastGood();
  // The mounts that only a failed revision has added do not keep the stack from returning.
  if (!good || draft.revision.rollbackTo != good->number) {
    for (const LostPath& each : lostPaths(request.stack, live, wanted))
      volumes[each.volume].second.push_back(each);
  }
  auto running = volumeTreesIn(live);
  for (const auto& [volume, trees] : volumeTreesIn(wanted)) {
    if (!restoresData && (!isSettled || running[volume] != trees))
      volumes[volume].first.tree = *trees.begin();
  }
  for (auto& each : volumes) {
    each.second.first.volume = each.first;
    co_await checkVolume(request, each.second.first, each.second.second, draft);
  }
  Plan& plan = draft.plan;
  if (request.overwritesDrift) {
    for (const std::string& each : std::exchange(plan.needsForce, {}))
      plan.warnings.push_back(each.substr(0, each.rfind("; ")));
  }
  std::vector<std::string> problems = plan.needsForce;
  for (const auto& each : plan.conflicts) problems.push_back(each.second);
  if (!problems.empty() && !request.isDryRun) throw base::ApiError(409, joinedProblems(problems));
}

base::Task<> MountPlanner::secure(const Draft& draft) {
  Names trees = treesIn(draft.content.specs);
  if (trees.empty()) co_return;
  for (const auto& each : draft.content.mounts.listings) trees.insert(each.second);
  trees.erase("");
  co_await copies_.secure(draft.stack.name, std::move(trees));
}

}  // namespace apps
