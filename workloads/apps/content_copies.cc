#include "workloads/apps/content_copies.h"

#include <algorithm>

#include "base/digest.h"
#include "cluster/wire_version.h"
#include "workloads/apps/model/data_changes.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/services/spec/task_files.h"

namespace apps {
namespace {

constexpr size_t holdersPerStack = 2, namesPerRequest = 2000;
constexpr std::chrono::minutes treesLeasedFor(10), copiesCheckedEvery(10), operationTimeout(15);
// An object that was never seen in use may belong to a cluster that is about to be restored.
constexpr std::chrono::minutes unknownObjectsStayFor(60);
constexpr std::chrono::seconds packTimeout(60), copyAgainAfter(15);

std::string namesRequest(const std::string& stack, const std::vector<std::string>& names) {
  return JsonEdit().setText("stack", stack).setTexts("names", names).text();
}

}  // namespace

ContentCopies::ContentCopies(Site site, Stacks& stacks, const std::string& stateDir)
    : site_(site),
      stacks_(stacks),
      root_(std::filesystem::absolute(stateDir) / "stack-files"),
      controller_(
          site.context, {.name = "stack-files", .delay = std::chrono::seconds(1)},
          [this] { return reconcile(); }, [this] { kept_.clear(); }) {
  catalog::Context& context = site.context;
  stacks.onChange([this] {
    noteRemovals();
    controller_.wake();
  });
  context.feed.onMembership({[&context](const cluster::Endpoint&) {
                               context.records.put(std::string(cluster::stackFilesRecord), "{}");
                             },
                             nullptr});
  context.warnings.emplace_back([this] { return warnings(); });
  context.routes.addForNodes("POST", "/drover/v1/stack-files/{operation}",
                             [this](const catalog::ApiRequest& request) {
                               return dispatch(request.object, request.body);
                             });
  handle("objects", std::bind_front(&ContentCopies::serveObjects, this));
  handle("hold", std::bind_front(&ContentCopies::hold, this));
}

// ---- nodes

// The order changes little when a node comes or goes (rendezvous hashing).
std::vector<cluster::Node> ContentCopies::ranked(const std::string& stack) const {
  std::map<std::string, cluster::Node> byRank;
  for (cluster::Node& each : site_.context.nodes.nodes()) {
    if (!each.up) continue;
    std::string rank = base::sha256(std::string(each.id.text()) + stack);
    byRank.emplace(std::move(rank), std::move(each));
  }
  std::vector<cluster::Node> nodes;
  nodes.reserve(byRank.size());
  for (auto& each : byRank) nodes.push_back(std::move(each.second));
  return nodes;
}

base::Task<std::string> ContentCopies::dispatch(std::string operation, std::string request) {
  if (!handlers_.contains(operation)) throw base::ApiError(404, "page not found");
  try {
    co_return co_await handlers_.at(operation)(std::move(request));
  } catch (const std::system_error& error) {
    throw base::ApiError(500, error.what());
  }
}

base::Task<std::string> ContentCopies::call(cluster::Node node, std::string operation,
                                            std::string request) {
  if (node.self) co_return co_await dispatch(std::move(operation), std::move(request));
  base::HttpCall post =
      catalog::changeCall("POST", "/drover/v1/stack-files/" + operation, std::move(request),
                          operation == "objects" ? packTimeout : operationTimeout);
  post.headers += cluster::seenLine(site_.context.causality);
  post.maxAnswer = docker::maxPackBytes;
  catalog::NodeReply reply = co_await site_.context.nodeClient.call(node, std::move(post));
  if (reply.done) co_return std::move(reply.body);
  throw base::ApiError(catalog::refusalOf(reply).code(), "node " + node.name + ": " + reply.why());
}

base::Task<base::KeyedLock::Guard> ContentCopies::lock(std::string stack) {
  return locks_.acquire("stack", std::move(stack));
}

// ---- copying

base::Task<std::string> ContentCopies::serveObjects(std::string request) {
  const JsonEdit json(request);
  auto read = [files = store(plainText(json["stack"])), names = base::texts(json.json(), "names")] {
    return files.pack(names);
  };
  return onDisk(site_.context.loop, std::move(read));
}

// Removes what it has copied from `names`, which must outlive the task.
base::Task<> ContentCopies::copyFrom(cluster::Node node, std::string stack, Names& names) {
  for (auto next = names.begin(); next != names.end();) {
    std::vector<std::string> batch;
    while (next != names.end() && batch.size() < namesPerRequest) batch.push_back(*next++);
    while (!batch.empty()) {
      std::string pack = co_await call(node, "objects", namesRequest(stack, batch));
      auto keep = [files = store(stack), pack = std::move(pack)] {
        const docker::Objects objects = docker::unpack(pack).value_or(docker::Objects());
        files.put(objects);
        Names received;
        for (const auto& each : objects) received.insert(each.first);
        return received;
      };
      const Names received = co_await onDisk(site_.context.loop, std::move(keep));
      const auto isReceived = [&](const std::string& name) {
        return received.contains(name) && names.erase(name) > 0;
      };
      if (std::erase_if(batch, isReceived) == 0) break;
    }
  }
}

// A revision has its small files itself, so that a backup of the cluster restores them.
docker::Objects ContentCopies::objectsInRevisions(const std::string& stack) const {
  docker::Objects objects;
  for (const Revision& each : stacks_.copyOf(stack).revisions) {
    std::optional<Content> content = site_.context.store.get(contentKind, each.content);
    if (!content) continue;
    objects.merge(content->mounts.texts);
    for (auto& file : content->source.files) {
      std::string name = base::sha256(file.second);
      objects.emplace(std::move(name), std::move(file.second));
    }
  }
  return objects;
}

// Returns the names that it has not found.
base::Task<Names> ContentCopies::findObjects(std::string stack, Names names) {
  for (const cluster::Node& each : ranked(stack)) {
    if (each.self || names.empty()) continue;
    base::Task<> copy = copyFrom(each, stack, names);
    const base::Status copied = co_await base::statusOf(std::move(copy));
    if (!copied.ok())
      site_.context.log.warn("failed to copy the mounted files of a stack",
                             {{"stack", stack}, {"node", each.name}, {"reason", copied.why()}});
  }
  if (names.empty()) co_return names;
  docker::Objects found = objectsInRevisions(stack);
  std::erase_if(found, [&names](const auto& each) { return names.erase(each.first) == 0; });
  auto keep = [files = store(stack), found = std::move(found)] {
    files.put(found);
    return true;
  };
  co_await onDisk(site_.context.loop, std::move(keep));
  co_return names;
}

base::Task<Names> ContentCopies::copyHere(std::string stack, Names trees, Depth depth) {
  auto lacksTrees = [files = store(stack), trees] { return files.missing(trees); };
  Names missing = co_await onDisk(site_.context.loop, std::move(lacksTrees));
  missing = co_await findObjects(stack, std::move(missing));
  if (depth == Depth::trees) co_return missing;
  for (const std::string& each : missing) trees.erase(each);
  auto lacksChunks = [files = store(stack), trees] {
    return files.missing(files.withChunks(trees));
  };
  Names chunks = co_await onDisk(site_.context.loop, std::move(lacksChunks));
  chunks = co_await findObjects(stack, std::move(chunks));
  missing.merge(chunks);
  co_return missing;
}

void ContentCopies::lease(const std::string& stack, const Names& trees) {
  store(stack);  // checks the name
  kept_[stack].exists = stacks_.find(stack) != nullptr;
  const Names needed = treesOfRevisions(stack);
  for (const std::string& each : trees) {
    if (!needed.contains(each))
      kept_[stack].leases[each] = site_.context.loop.now() + treesLeasedFor;
  }
}

base::Task<Names> ContentCopies::fetch(std::string stack, Names trees, Depth depth) {
  lease(stack, trees);
  return copyHere(std::move(stack), std::move(trees), depth);
}

base::Task<Names> ContentCopies::receive(std::string stack, Names trees, std::string pack) {
  lease(stack, trees);
  const base::KeyedLock::Guard held = co_await lock(stack);
  if (pack.empty()) co_return co_await copyHere(stack, trees, Depth::chunks);
  auto keep = [files = store(stack), trees, pack = std::move(pack)] {
    const std::optional<docker::Objects> objects = docker::unpack(pack);
    if (!objects) throw base::ApiError(400, "the body is not a pack of objects under their hashes");
    files.put(*objects);
    return files.missing(files.withChunks(trees));
  };
  co_return co_await onDisk(site_.context.loop, std::move(keep));
}

base::Task<std::string> ContentCopies::hold(std::string request) {
  const JsonEdit json(request);
  const std::string stack = plainText(json["stack"]);
  const std::vector<std::string> names = base::texts(json.json(), "names");
  const base::KeyedLock::Guard held = co_await lock(stack);
  const Names missing = co_await fetch(stack, Names(names.begin(), names.end()), Depth::chunks);
  if (missing.empty()) co_return "{}";
  throw base::ApiError(503, "no available node has all mounted files of stack " + stack +
                                "; start the nodes that are down, or deploy the files again");
}

base::Task<> ContentCopies::secure(std::string stack, Names trees) {
  const std::string request = namesRequest(stack, {trees.begin(), trees.end()});
  co_await dispatch("hold", request);
  std::string why;
  for (const cluster::Node& each : ranked(stack)) {
    if (each.self) continue;
    try {
      co_await call(each, "hold", request);
      co_return;
    } catch (const base::ApiError& error) {
      why = error.what();
    }
  }
  if (!why.empty())
    throw base::ApiError(
        503, "cannot store the mounted files of stack " + stack + " on a second node: " + why);
}

// ---- what is needed

Names ContentCopies::treesOfRevisions(const std::string& stack) {
  Names trees;
  for (const Revision& each : stacks_.copyOf(stack).revisions) {
    if (!treesOfContent_.contains(each.content)) {
      const Content content = stacks_.content(each);
      Names& names = treesOfContent_[each.content] = treesIn(content.specs);
      for (const auto& listing : content.mounts.listings) names.insert(listing.second);
      names.erase("");
    }
    trees.insert(treesOfContent_[each.content].begin(), treesOfContent_[each.content].end());
  }
  return trees;
}

// A service can run, or roll back to, a spec whose revision is no longer kept.
Names ContentCopies::treesOfTasks(const std::string& stack) const {
  Names trees;
  auto all = stacks_.services(stack);
  for (const services::Service* service : all[stack]) {
    Names revisions{service->revision};
    for (const auto& each : site_.services.directory.tasksOf(service->id)) {
      if (!isOver(each.second.state)) revisions.insert(each.second.revision);
    }
    for (const std::string& each : revisions)
      trees.merge(treesInTemplate(service->templateOf(each)));
    trees.merge(treesInTemplate(jsonText(JsonEdit(service->previous)["TaskTemplate"])));
  }
  return trees;
}

// The files of a removed stack may be secret, so none of them waits for its time to end.
void ContentCopies::noteRemovals() {
  for (auto& [stack, kept] : kept_) {
    const bool exists = stacks_.find(stack) != nullptr;
    if (!std::exchange(kept.exists, exists) || exists) continue;
    kept.wasRemoved = true;
    kept.leases.clear();
    kept.due = {};
  }
}

base::Task<> ContentCopies::reconcile() {
  Names all = ContentStore::stacksIn(root_), contents;
  for (const auto& [name, stack] : stacks_.all()) {
    all.insert(name);
    for (const Revision& each : stack.revisions) contents.insert(each.content);
  }
  std::erase_if(treesOfContent_, [&](const auto& each) { return !contents.contains(each.first); });
  std::erase_if(kept_, [&](const auto& each) {
    return !all.contains(each.first) && !locks_.isHeld("stack", each.first);
  });
  for (const std::string& each : all) {
    base::Task<> pass = reconcileStack(each);
    const base::Status done = co_await base::statusOf(std::move(pass));
    if (done.ok()) continue;
    site_.context.log.warn("failed to update the copy of a stack's mounted files, retrying",
                           {{"stack", each}, {"reason", done.why()}});
    controller_.wakeAfter(copyAgainAfter);
  }
}

base::Task<> ContentCopies::reconcileStack(std::string stack) {
  if (treesOfRevisions(stack).empty() && !std::filesystem::exists(store(stack).directory()))
    co_return;
  const base::KeyedLock::Guard held = co_await lock(stack);
  const base::Time now = site_.context.loop.now();
  Names needed = treesOfRevisions(stack), checkedOut = treesOfTasks(stack);
  needed.insert(checkedOut.begin(), checkedOut.end());
  for (const std::string& each : linkedTrees(services::taskDirectories)) {
    if (std::filesystem::exists(store(stack).directory() / "trees" / each)) checkedOut.insert(each);
  }
  std::erase_if(kept_[stack].leases, [&](const auto& each) {
    return each.second <= now || needed.contains(each.first);
  });
  kept_[stack].exists = stacks_.find(stack) != nullptr;
  Names trees = needed;
  for (const auto& each : kept_[stack].leases) trees.insert(each.first);
  std::vector<cluster::Node> holders = ranked(stack);
  holders.resize(std::min(holders.size(), holdersPerStack));
  const bool isHolder = std::ranges::any_of(holders, &cluster::Node::self);
  // The containers of a removed stack take a moment to go.
  if (needed.empty() && !checkedOut.empty()) controller_.wakeAfter(std::chrono::seconds(2));
  if (const Kept& last = kept_[stack]; now < last.due && last.trees == trees &&
                                       last.checkedOut == checkedOut && last.isHolder == isHolder) {
    controller_.wakeAt(last.due);
    co_return;
  }
  Names missing;
  if (isHolder) missing = co_await copyHere(stack, needed, Depth::chunks);
  if (site_.context.leadership.hasQuorum()) co_await collect(stack, trees, checkedOut);
  Kept& kept = kept_[stack];
  kept.trees = std::move(trees);
  kept.checkedOut = std::move(checkedOut);
  kept.isHolder = isHolder;
  kept.isIncomplete = !missing.empty();
  kept.due = now + (missing.empty() ? copiesCheckedEvery : copyAgainAfter);
  controller_.wakeAt(kept.due);
}

// An object goes as soon as the last tree that had it is no longer needed.
base::Task<> ContentCopies::collect(std::string stack, Names trees, Names checkedOut) {
  const ContentStore files = store(stack);
  const bool wasRemoved = std::exchange(kept_[stack].wasRemoved, false);
  Names merged, removedVolumes;
  for (const auto& [volume, tree] : files.merged()) {
    const auto nodes = site_.context.objects.holders(docker::ObjectKind::volume, volume);
    // A later deploy compares the volume with this tree, also after the stack was removed.
    const bool exists = std::ranges::contains(nodes, site_.context.nodes.self());
    if (exists || !trees.empty()) merged.insert(tree);
    if (!exists && trees.empty()) removedVolumes.insert(volume);
  }
  auto survey = [files, trees] { return std::pair(files.objects(), files.withChunks(trees)); };
  const std::pair<Names, Names> found = co_await onDisk(site_.context.loop, std::move(survey));
  const base::Time now = site_.context.loop.now();
  std::map<std::string, base::Time> before = std::exchange(kept_[stack].expiries, {});
  Names unused;
  for (const std::string& name : found.first) {
    const bool isNeeded = found.second.contains(name) || merged.contains(name);
    const base::Time expiry =
        isNeeded ? now : before.try_emplace(name, now + unknownObjectsStayFor).first->second;
    if (!isNeeded && (expiry <= now || wasRemoved)) {
      unused.insert(name);
    } else {
      kept_[stack].expiries[name] = expiry;
    }
  }
  auto remove = [files, unused, checkedOut, removedVolumes] {
    for (const std::string& each : removedVolumes) files.setMerged(each, "");
    files.collect(unused, checkedOut);
    return true;
  };
  co_await onDisk(site_.context.loop, std::move(remove));
}

std::vector<std::string> ContentCopies::warnings() const {
  std::vector<std::string> found;
  for (const auto& [stack, kept] : kept_) {
    if (kept.isIncomplete)
      found.push_back("no available node has all mounted files of the revisions of stack " + stack +
                      "; start the nodes that are down, or deploy the files again");
  }
  return found;
}

}  // namespace apps
