#include "workloads/apps/deployer.h"

#include <algorithm>

#include "base/wall_clock.h"
#include "workloads/apps/model/data_changes.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/apps/sources.h"
#include "workloads/services/plan/unplaced.h"

namespace apps {
namespace {

constexpr base::milliseconds convergencePoll(200), applyAgainAfter(1000);
constexpr int applyAttempts = 3;
// A deploy stores its content before the revision that refers to it.
constexpr std::chrono::minutes orphansStayFor(10);

// No user watches a revision of the image watch. A job may have migrated data that the earlier
// images cannot read, so only the user can choose a rollback after one.
bool needsRollback(const Site& site, const Stacks& stacks, const Stack& stack) {
  const Revision& failed = stack.current();
  if (failed.rollbackTo || !stack.lastGood()) return false;
  const auto runsOnce = [&](const std::string& name) {
    const services::Service* service = stacks.service(name);
    if (!service || !service->asked.isStep)
      return service && !service->asked.isScheduled && services::isJob(service->asked.mode);
    // A worker with `restart: on-failure` is a step too, but never completes.
    return std::ranges::any_of(site.services.directory.tasksOf(service->id), [](const auto& each) {
      return each.second.state == services::State::complete;
    });
  };
  const auto canBeUndone = [&](const Revision& each) {
    return each.number <= stack.lastGood()->number ||
           (each.author == imageWatchAuthor && std::ranges::none_of(each.changed, runsOnce));
  };
  return failed.rollsBackOnFailure || std::ranges::all_of(stack.revisions, canBeUndone);
}

}  // namespace

Deployer::Deployer(Site site, Stacks& stacks, PortProbes& portProbes, StackEdits& edits,
                   MountDelivery& delivery, ReportFailure reportFailure)
    : site_(site),
      stacks_(stacks),
      portProbes_(portProbes),
      edits_(edits),
      delivery_(delivery),
      reportFailure_(std::move(reportFailure)),
      controller_(
          site.context, {.name = "stacks", .runsOn = catalog::RunsOn::leader},
          [this] { reconcile(); }, [this] { lastReady_.clear(); }),
      collector_(
          site.context,
          {.name = "stack-revisions",
           .runsOn = catalog::RunsOn::leader,
           .resync = orphansStayFor,
           .wakesOnNodes = false},
          [this] { return collectContent(); }, [this] { orphans_.clear(); }) {
  stacks.onChange([this] { controller_.wake(); });
}

// The services that the revision drops are removed when the others are ready, and stay if it fails.
std::optional<Deployer::Step> Deployer::stepWhileConverging(const Stack& stack) {
  const std::optional<Content> content =
      site_.context.store.get(contentKind, stack.current().content);
  if (!content) return std::nullopt;
  std::vector<const services::Service*> kept;
  std::vector<std::string> dropped;
  bool freesResources = false;
  auto all = stacks_.services(stack.name);
  for (const services::Service* each : all[stack.name]) {
    if (content->specs.services.contains(each->asked.name)) {
      kept.push_back(each);
    } else {
      dropped.push_back(each->asked.name);
      freesResources |= each->asked.reserve != labels::Resources();
    }
  }
  if (kept.empty()) return Step{{true, servicesRemovedError}};
  // A new leader does not know when a service was last ready, so the deadlines start again.
  Stacks::ReadyTimes& lastReady = lastReady_[stack.name];
  for (const services::Service* each : kept)
    lastReady.try_emplace(each->asked.name, base::wallTime());
  std::vector<ServiceProgress> progress = stacks_.progress(stack.name, kept, lastReady);
  // The watch would otherwise undo a good image because of another service that is failing.
  if (const Revision& now = stack.current(); now.author == imageWatchAuthor && !now.changed.empty())
    std::erase_if(progress, [&now](const ServiceProgress& each) {
      return !std::ranges::contains(now.changed, each.name);
    });
  for (const ServiceProgress& each : progress) {
    if (each.state == ServiceProgress::State::ready) lastReady[each.name] = base::wallTime();
  }
  const Verdict verdict = verdictOf(progress);
  const auto lacksResources = [](const ServiceProgress& each) {
    return each.state == ServiceProgress::State::blocked &&
           each.message.contains(services::insufficientResources);
  };
  const bool isRelieved =
      verdict.isFinal || (freesResources && std::ranges::any_of(progress, lacksResources));
  if (!dropped.empty() && verdict.error.empty() && isRelieved) return Step{{}, std::move(dropped)};
  return verdict.isFinal ? std::optional(Step{verdict}) : std::nullopt;
}

void Deployer::reconcile() {
  if (!controller_.hasTasks()) busy_.clear();  // leaving the cluster cancels them
  const bool hasQuorum = site_.context.leadership.hasQuorum();
  std::erase_if(lastReady_, [&](const auto& each) {
    const Stack* stack = stacks_.find(each.first);
    return !hasQuorum || !stack || stack->current().state != Revision::State::converging;
  });
  if (!hasQuorum) return;
  for (const auto& [name, stack] : stacks_.all()) {
    if (!stack.current().isUnderWay()) continue;
    controller_.wakeAfter(convergencePoll);
    if (busy_.contains(name)) continue;
    std::optional<Step> step =
        stack.current().state == Revision::State::converging ? stepWhileConverging(stack) : Step();
    if (!step) continue;
    busy_.insert(name);
    controller_.spawn(work(stack, std::move(*step)));
  }
}

base::Task<> Deployer::removeServices(std::vector<std::string> names) {
  for (const std::string& each : names) co_await site_.services.edits.removeService(each);
}

base::Task<> Deployer::work(Stack stack, Step step) {
  co_await base::sleepFor(site_.context.loop, base::milliseconds(0));  // after the pass
  base::Task<> next = !step.removals.empty() ? removeServices(step.removals)
                      : step.verdict.isFinal ? finish(stack, step.verdict.error)
                                             : apply(stack);
  const base::Status done = co_await base::statusOf(std::move(next));
  if (!done.ok()) {
    site_.context.log.warn("failed to continue the deploy of a stack, retrying",
                           {{"stack", stack.name}, {"reason", done.why()}});
    co_await base::sleepFor(site_.context.loop, applyAgainAfter);
  }
  busy_.erase(stack.name);
  controller_.wake();
}

base::Task<> Deployer::storeServedPorts(const Stack& stack) {
  base::Task<std::set<uint16_t>> probes =
      portProbes_.findServedPorts(stacks_.services(stack.name)[stack.name]);
  std::set<uint16_t> servedPorts = co_await std::move(probes);
  // A revision that did not succeed may have closed a port already.
  const Revision* before = stack.find(stack.version() - 1);
  std::set<uint16_t> earlierPorts;
  if (before && before->state != Revision::State::deployed) earlierPorts = before->servedPorts;
  servedPorts.insert(earlierPorts.begin(), earlierPorts.end());
  if (servedPorts.empty()) co_return;
  if (stack.lastGood()) {
    earlierPorts = publishedPorts(stacks_.content(*stack.lastGood()).specs);
  } else if (earlierPorts.empty()) {
    earlierPorts = publishedPorts(stacks_.live(stack.name).specs);
  }
  std::set<uint16_t> successors;
  if (!stack.current().rollbackTo)
    successors = successorPorts(servedPorts, earlierPorts,
                                publishedPorts(stacks_.content(stack.current()).specs));
  const std::function<bool(Stack&)> remember = [&](Stack& now) {
    if (now.version() != stack.version()) return false;
    now.revisions.back().servedPorts.insert(servedPorts.begin(), servedPorts.end());
    now.revisions.back().successorPorts.insert(successors.begin(), successors.end());
    return true;
  };
  co_await stacks_.update(stack.id, remember);
}

base::Task<> Deployer::apply(const Stack& stack) {
  const std::function<bool()> isWanted = [this, &stack] {
    const Stack* now = stacks_.find(stack.name);
    return site_.context.leadership.isLeader() && now && now->id == stack.id &&
           now->version() == stack.version() && now->current().state == Revision::State::applying;
  };
  co_await storeServedPorts(stack);
  if (!isWanted()) co_return;
  const std::string dataError = co_await data_.prepare(stack, isWanted);
  if (!isWanted()) co_return;
  if (!dataError.empty()) co_return co_await finish(stack, dataError);
  // A conflict with a client or with the former leader passes.
  for (int attempt = 1;; attempt++) {
    base::Task<> edits = edits_.apply(stack, isWanted);
    const base::Status applied = co_await base::statusOf(std::move(edits));
    if (!isWanted()) co_return;
    if (applied.ok()) break;
    if (applied.code() == 503) applied.throwIfFailed();
    if (attempt == applyAttempts || applied.code() == jobFailedStatus || applied.code() == 403)
      co_return co_await finish(stack, applied.why());
    co_await base::sleepFor(site_.context.loop, applyAgainAfter);
  }
  const std::function<bool(Stack&)> change = [&](Stack& now) {
    if (now.version() != stack.version() || now.current().state != Revision::State::applying)
      return false;
    now.revisions.back().state = Revision::State::converging;
    now.revisions.back().appliedAt = base::wallTime().count();
    return true;
  };
  co_await stacks_.update(stack.id, change);
}

std::map<std::string, std::string> Deployer::portWarnings(const Revision& revision) {
  std::map<std::string, std::string> warnings;
  for (const std::string& name : revision.changed) {
    const services::Service* service = stacks_.service(name);
    std::string warning = service ? portWarning(portProbes_.statesOf(*service)) : "";
    if (!warning.empty()) warnings[name] = std::move(warning);
  }
  return warnings;
}

base::Task<> Deployer::finish(const Stack& stack, std::string error) {
  const Revision& revision = stack.current();
  std::map<std::string, std::string> warnings;
  if (error.empty()) {
    warnings = portWarnings(revision);
    co_await edits_.prune(stack);
  } else {
    error = redactionFor(revision, stacks_.content(revision).source).apply(std::move(error));
  }
  const Revision* before = stack.find(revision.number - 1);
  if (!error.empty() || (before && before->state != Revision::State::deployed))
    co_await delivery_.restoreVolumes(stack.name);
  const bool hasServices = !stacks_.services(stack.name).empty();
  const auto volumes = volumeTreesIn(stacks_.content(revision).specs);
  bool isStored = false;
  const std::function<bool(Stack&)> change = [&](Stack& now) {
    isStored = now.version() == revision.number && now.current().isUnderWay();
    if (!isStored) return false;
    now.revisions.back().state =
        error.empty() ? Revision::State::deployed : Revision::State::failed;
    now.revisions.back().error = error;
    now.revisions.back().warnings = warnings;
    if (error.empty() || !hasServices || !needsRollback(site_, stacks_, now)) return true;
    // The rollback hides the revision's error, and the commit is not deployed again.
    if (now.git && revision.commit != now.lastGood()->commit &&
        revision.commit.ends_with("@" + now.git->commit))
      now.git->error = GitLink::errorPrefix(now.git->commit) + error;
    Revision back = rollbackTo(*now.lastGood());
    back.author = revision.author;
    back.isRestricted = revision.isRestricted;
    back.message = "revision " + std::to_string(revision.number) + " failed";
    back.rollsBackOnFailure = revision.rollsBackOnFailure;
    back.takesSnapshots = revision.takesSnapshots;
    // The files of the failed revision may be why it has failed.
    for (const auto& each : volumes) back.removes.push_back(each.first);
    now.add(std::move(back));
    return true;
  };
  co_await stacks_.update(stack.id, change);
  if (isStored && !error.empty()) reportFailure_(stack.name, error);
  if (isStored && error.empty())
    site_.context.log.info("stack deployed",
                           {{"stack", stack.name}, {"revision", revision.number}});
}

base::Task<> Deployer::collectContent() {
  std::set<std::string> unused;
  site_.context.view.eachObject(std::string(contentKind.prefix),
                                [&](const std::string& key, const auto&) {
                                  unused.insert(key.substr(contentKind.prefix.size()));
                                });
  for (const auto& each : stacks_.all()) {
    for (const Revision& revision : each.second.revisions) unused.erase(revision.content);
  }
  if (site_.context.leadership.isDegraded()) unused.clear();  // a silent node may have the revision
  std::erase_if(orphans_, [&](const auto& each) { return !unused.contains(each.first); });
  const base::Time now = site_.context.loop.now();
  for (const std::string& each : unused) {
    if (now - orphans_.try_emplace(each, now).first->second >= orphansStayFor)
      co_await site_.context.store.erase(contentKind, each, catalog::Wait::quorum, "");
  }
}

}  // namespace apps
