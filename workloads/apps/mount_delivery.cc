#include "workloads/apps/mount_delivery.h"

#include <algorithm>

#include "docker/version.h"
#include "workloads/apps/model/data_changes.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {
namespace {

// Engine 26 added VolumeOptions.Subpath. An earlier one ignores it, and mounts the whole volume.
constexpr std::string_view firstApiWithSubpaths = "1.45";

Names namesAt(const Json& json, const char* member) {
  const std::vector<std::string> names = base::texts(json, member);
  return {names.begin(), names.end()};
}

// The paths in a report may be in any encoding.
std::vector<std::string> escapedWords(std::vector<std::string> paths) {
  for (std::string& each : paths) each = docker::escapeWord(each);
  return paths;
}

void addUnescaped(std::vector<std::string>& paths, const Json& json, const char* member) {
  for (const std::string& each : base::texts(json, member)) {
    std::string path = docker::unescapeWord(each).value_or(each);
    if (!std::ranges::contains(paths, path)) paths.push_back(std::move(path));
  }
}

// Takes paths in the form VOLUME/PATH.
std::vector<std::string> pathsInVolume(const std::vector<std::string>& all,
                                       const std::string& volume) {
  std::vector<std::string> paths;
  for (const std::string& each : all) {
    if (const auto path = docker::pathBelow(each, volume)) paths.push_back(*path);
  }
  return paths;
}

// `revision` is the stack's current one, which may be later than the task's.
void applyRevision(const Revision& revision, const StackSpecs& specs,
                   const services::DataVolume& volume, MergeJob& job) {
  const bool isCurrent = volumeTreesIn(specs)[volume.name].contains(volume.tree);
  job.hasOtherWriters = countWriters(specs, volume) > 1;
  job.isRollback = revision.rollbackTo != 0 || !isCurrent;
  // An earlier task returns while the revision is failing, possibly because of the added files.
  if (!isCurrent && revision.isUnderWay() && revision.rollbackTo == 0) job.removes = {""};
  // The choice holds only for the files with which it was made.
  if (!isCurrent) return;
  job.keepLive = pathsInVolume(revision.keepLive, volume.name);
  // A later merge is for a restored snapshot, whose files the user wants back.
  if (!revision.isUnderWay()) return;
  job.useLocal = pathsInVolume(revision.useLocal, volume.name);
  job.removes = pathsInVolume(revision.removes, volume.name);
}

}  // namespace

MountDelivery::MountDelivery(Site site, const Stacks& stacks, const StackAccess& access,
                             ContentCopies& copies)
    : site_(site),
      stacks_(stacks),
      access_(access),
      copies_(copies),
      runner_(site.context.nodeClient) {
  copies.handle("deliver", std::bind_front(&MountDelivery::deliverHere, this));
  copies.handle("merge", std::bind_front(&MountDelivery::mergeHere, this));
  site.services.fileDelivery.setTrees(*this);
}

bool MountDelivery::hasSubpaths(const cluster::NodeId& node) const {
  return std::ranges::none_of(site_.context.nodes.nodeViews(), [&](const cluster::NodeView& each) {
    return each.id == node && docker::isOlderVersion(each.record.apiVersion, firstApiWithSubpaths);
  });
}

// Every client can see the names of trees, and a member can put any of them into a spec.
void MountDelivery::requireReadable(const services::TaskTrees& task) const {
  Names wanted(task.trees.content.begin(), task.trees.content.end());
  for (const services::DataVolume& each : task.trees.data) wanted.insert(each.tree);
  if (!std::ranges::all_of(wanted, docker::isTreeName))
    throw base::ApiError(400, std::string("a mount of type content or the label ") +
                                  services::volumeTreesLabel +
                                  " is invalid; only \"docker drover stack deploy\" can set them");
  if (!task.isRestricted) return;
  const Stack stack = stacks_.copyOf(task.stack);
  for (auto each = stack.revisions.rbegin(); each != stack.revisions.rend(); ++each) {
    const Names trees = treesIn(stacks_.content(*each).specs);
    try {
      access_.requireAllowed(stack.name, *each);
    } catch (const base::ApiError&) {
      continue;
    }
    std::erase_if(wanted, [&trees](const std::string& name) { return trees.contains(name); });
    if (wanted.empty()) return;
  }
  throw base::ApiError(403,
                       "the task's mounted files are in no revision of its stack that members "
                       "may read; deploy the stack again");
}

base::Task<> MountDelivery::deliver(services::TaskTrees task, cluster::Node node) {
  requireReadable(task);
  std::vector<std::string> data;
  for (const services::DataVolume& volume : task.trees.data) {
    data.push_back(volume.tree);
    if (std::ranges::any_of(volume.mounted, [](const auto& each) { return !each.empty(); }) &&
        !hasSubpaths(node.id))
      throw base::ApiError(409, "the task mounts a part of volume " + volume.name +
                                    ", for which node " + node.name +
                                    " needs Docker Engine 26 or later");
  }
  JsonEdit request;
  request.setText("stack", task.stack).setText("task", task.task);
  request.setTexts("content", task.trees.content).setTexts("data", data);
  co_await copies_.call(std::move(node), "deliver", request.text());
}

base::Task<std::string> MountDelivery::deliverHere(std::string request) {
  const JsonEdit json(request);
  const std::string stack = plainText(json["stack"]), task = plainText(json["task"]);
  const std::vector<std::string> content = base::texts(json.json(), "content");
  if (!cluster::NodeId::parse(task) || !std::ranges::all_of(content, docker::isTreeName))
    throw base::ApiError(400, "invalid task or tree");
  auto checkOut = [files = copies_.store(stack), task, content] {
    for (size_t i = 0; i < content.size(); i++)
      files.checkOut(content[i], services::contentPathOf(task, i));
    return true;
  };
  const base::KeyedLock::Guard held = co_await copies_.lock(stack);
  // A merge fails by itself if it needs a chunk that is missing.
  co_await copies_.fetch(stack, namesAt(json.json(), "data"), ContentCopies::Depth::chunks);
  const Names missing =
      co_await copies_.fetch(stack, namesAt(json.json(), "content"), ContentCopies::Depth::chunks);
  if (!missing.empty())
    throw base::ApiError(503,
                         "no available node has the task's mounted files; start the nodes "
                         "that are down, or deploy stack " +
                             stack + " from its files again");
  co_await onDisk(site_.context.loop, std::move(checkOut));
  co_return "{}";
}

// "earlier" has the trees that may have been merged last, for a volume that has moved.
JsonEdit MountDelivery::requestFor(const std::string& stack, const MergeJob& job) const {
  Names earlier;
  for (const StackSpecs& each : stacks_.history(stacks_.copyOf(stack)))
    earlier.merge(volumeTreesIn(each)[job.volume]);
  JsonEdit request;
  request.setText("stack", stack).setText("volume", job.volume).setText("tree", job.tree);
  request.setTexts("earlier", {earlier.begin(), earlier.end()});
  request.setTexts("useLocal", job.useLocal).setTexts("probes", job.probes);
  request.setTexts("keepLive", job.keepLive).setTexts("removes", job.removes);
  request.setFlag("shared", job.hasOtherWriters).setFlag("rollback", job.isRollback);
  request.setTexts("mounted", job.mounted).setTexts("writable", job.writable);
  return request;
}

base::Task<bool> MountDelivery::merge(services::TaskTrees task, cluster::Node node,
                                      std::string container, bool isEarly) {
  requireReadable(task);
  bool isDone = true;
  for (const services::DataVolume& volume : task.trees.data) {
    MergeJob job{volume.name, "", volume.tree};
    job.mounted = volume.mounted;
    job.writable = volume.writable;
    if (const Stack* stack = stacks_.find(task.stack))
      applyRevision(stack->current(), stacks_.content(stack->current()).specs, volume, job);
    JsonEdit request = requestFor(task.stack, job);
    request.setText("container", container).setFlag("early", isEarly);
    const std::string response = co_await copies_.call(node, "merge", request.text());
    isDone = isDone && !JsonEdit(response)["deferred"].IsTrue();
  }
  co_return isDone;
}

base::Task<MergeReport> MountDelivery::examine(std::string stack, MergeJob job) {
  const std::string request = requestFor(stack, job).text();
  const std::vector<cluster::NodeId> holders =
      site_.context.objects.holders(docker::ObjectKind::volume, job.volume);
  const services::VolumeHomes::Home home = site_.services.volumeHomes.find(job.volume, nullptr, {});
  MergeReport report;
  for (const cluster::Node& node : site_.context.nodes.nodes()) {
    if (!std::ranges::contains(holders, node.id)) continue;
    // The former home of a volume that has failed over has only an outdated copy.
    if (home.isManaged && home.node != node.id.text()) continue;
    if (!node.up) throw base::ApiError(503, "node " + node.name + " is down");
    const std::string response = co_await copies_.call(node, "merge", request);
    const JsonEdit json(response);
    addUnescaped(report.conflicts, json.json(), "conflicts");
    addUnescaped(report.emptied, json.json(), "emptied");
    addUnescaped(report.removed, json.json(), "removed");
    addUnescaped(report.withData, json.json(), "withData");
  }
  co_return report;
}

// It writes only for a container.
base::Task<std::string> MountDelivery::mergeHere(std::string request) {
  const JsonEdit json(request);
  const std::string stack = plainText(json["stack"]), container = plainText(json["container"]);
  MergeJob job{plainText(json["volume"]),
               "",
               plainText(json["tree"]),
               !container.empty(),
               base::texts(json.json(), "useLocal"),
               base::texts(json.json(), "probes"),
               base::texts(json.json(), "mounted"),
               base::texts(json.json(), "writable")};
  job.isEarly = json["early"].IsTrue();
  job.hasOtherWriters = json["shared"].IsTrue();
  job.isRollback = json["rollback"].IsTrue();
  job.keepLive = base::texts(json.json(), "keepLive");
  job.removes = base::texts(json.json(), "removes");
  if (!job.volume.starts_with(stack + "_dir-") || job.volume.contains('/'))
    throw base::ApiError(400, "volume " + job.volume + " is not a directory of stack " + stack);
  if (!job.writable.empty()) {
    const std::optional<services::UserIds> ids = co_await runner_.userOf(container);
    // The engine fails to start a container with an unknown user, and says so.
    job.user = ids.value_or(services::UserIds()).user;
    job.group = ids.value_or(services::UserIds()).group;
  }
  Names trees = namesAt(json.json(), "earlier");
  if (!job.tree.empty()) trees.insert(job.tree);
  const ContentStore files = copies_.store(stack);
  const base::KeyedLock::Guard held = co_await copies_.lock(stack);
  co_await copies_.fetch(stack, trees, ContentCopies::Depth::trees);
  const MergeReport report = co_await runner_.run(files, job);
  if (job.writes && !report.isDeferred) {
    auto remember = [files, job] {
      files.setMerged(job.volume, job.tree);
      return true;
    };
    co_await onDisk(site_.context.loop, std::move(remember));
    for (const std::string& each : report.conflicts)
      site_.context.log.info("kept the application's version of a mounted file",
                             {{"volume", job.volume}, {"path", docker::escapeWord(each)}});
  }
  JsonEdit response;
  response.setFlag("deferred", report.isDeferred);
  response.setTexts("conflicts", escapedWords(report.conflicts));
  response.setTexts("emptied", escapedWords(report.emptied));
  response.setTexts("removed", escapedWords(report.removed));
  co_return response.setTexts("withData", escapedWords(report.withData)).text();
}

base::Task<> MountDelivery::restoreVolumes(std::string stack) {
  std::vector<base::Task<bool>> merges;
  auto all = stacks_.services(stack);
  for (const services::Service* service : all[stack]) {
    for (const auto& [id, task] : site_.services.directory.tasksOf(service->id)) {
      const JsonEdit taskTemplate(service->templateOf(task.revision));
      services::TaskTrees mounted{id, stack, service->isRestricted(task.revision),
                                  services::treesOf(taskTemplate["ContainerSpec"])};
      if (task.state != services::State::running || mounted.trees.data.empty()) continue;
      for (const cluster::Node& node : site_.context.nodes.nodes()) {
        if (node.up && node.id.text() == task.node)
          merges.push_back(merge(mounted, node, task.container, false));
      }
    }
  }
  for (base::Task<bool>& each : merges) {
    try {
      co_await each;
    } catch (const base::ApiError& error) {
      site_.context.log.warn("failed to restore the mounted files of a running task",
                             {{"stack", stack}, {"reason", error.what()}});
    }
  }
}

}  // namespace apps
