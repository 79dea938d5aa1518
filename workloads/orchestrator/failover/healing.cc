#include "workloads/orchestrator/failover/healing.h"

#include <algorithm>
#include <utility>

#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/held_claim.h"
#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/offline_lists.h"
#include "cluster/catalog/repo_digest.h"
#include "cluster/catalog/witnesses.h"
#include "docker/asked_image.h"
#include "docker/image_reference.h"
#include "docker/short_id.h"
#include "labels/decode.h"
#include "labels/update_labels.h"
#include "workloads/orchestrator/failover/fencing.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/orchestrator/model/stopped_records.h"

namespace orchestrator {
namespace {

using base::milliseconds;
using Verdict = cluster::ClaimResult::Verdict;

// While a node is down, or a rescheduled container is not cleaned up.
constexpr milliseconds failoverPoll(500);
// When something was done the next may have waited for it.
constexpr milliseconds lookAfterWork(20);
// Of what was made, until it has come.
constexpr milliseconds toldWithin(2'000);
// So many at a time: each goes where there is most room when its turn comes.
constexpr size_t healedAtOnce = 8;

const std::string& holderOf(const Healed& healed, const std::string& lost) {
  return healed.holder.empty() ? lost : healed.holder;
}

// Returns the registry's name, with a digest, for the image of a container that watches its tag, or
// an empty string. The tag may mean an image that has failed, or that only the lost node has.
std::string watchedImageOf(const cluster::Records& records,
                           const catalog::ContainerIndex::Container& container,
                           const std::string& asked) {
  if (!catalog::findLabel(container.labels, labels::imageWatchLabel)) return {};
  if (std::string known = catalog::repoDigestOf(records, container.owner, container.imageId, asked);
      !known.empty())
    return known;
  // The containerd store drops the name of an image whose tag has moved, and its ID is its digest.
  return docker::imageRepository(docker::listedImageName(asked)) + "@" + container.imageId;
}

bool waitsForName(const catalog::ContainerIndex::Container& container) {
  return !container.names.empty() && catalog::parseMovingName(container.names.front()).has_value();
}

}  // namespace

Healing::Healing(Parts parts)
    : parts_(parts),
      rules_({parts.nodes, parts.records, parts.index, parts.locator, parts.scheduler,
              parts.settings}),
      controller_(
          parts_, {.name = "failover"}, [this] { reconcile(); }, [this] { reset(); }) {
  parts_.store.watch(healedKind, std::bind_front(&Healing::learn, this));
  parts_.hosts.onSilence([this] { controller_.wake(); });
}

void Healing::reset() {
  parts_.hosts.clear();
  busy_.clear();
  troubles_.clear();
  stopped_.clear();
}

// The lost one is not to be found any more, whatever its node's records say.
void Healing::learn(const std::string& lost, const std::optional<Healed>& healed) {
  if (!healed) return;
  parts_.names.removed(healed->from, lost, {});
  parts_.scheduler.containerReplaced(lost);
  controller_.wakeAfter(failoverPoll);
}

void Healing::reconcile() {
  const std::vector<cluster::Node> nodes = parts_.nodes.nodes();
  const catalog::Leadership& leadership = parts_.leadership;
  parts_.hosts.followMajority();
  const bool leads = leadership.isLeader() && leadership.hasQuorum() && !hasJustBooted();
  std::set<cluster::NodeId> healedFrom;
  for (const auto& each : parts_.store.list(healedKind)) {
    const auto& [id, healed] = each;
    healedFrom.insert(healed.from);
    bool wasOurs = healed.from == parts_.nodes.self();
    if (wasOurs && isReplaced(healed)) {
      begin(id, [this, each] { return removeOwn(each.first, each.second); });
    } else if (wasOurs && runs(healed.successor) && !stopped_.contains(id)) {
      begin(id, [this, each] { return stopOwn(each.first); });
    } else if (leads && parts_.nodes.wasRemoved(healed.from)) {
      begin(id, [this, each] { return forget(each.first); });
    } else if (leads && !isComplete(healed)) {
      begin(id, [this, each] { return complete(each.first, each.second); });
    }
  }
  // Suspects' hosts are asked by all: the leader's may be among them.
  for (const cluster::Node& each : nodes) {
    if ((each.up || leads) && parts_.hosts.isLost(each)) healAll(each);
    if (!leads || !each.up || !healedFrom.contains(each.id)) continue;
    for (const std::string& container : leftBehind(each.id)) healInTurn(container, each);
  }
  retractReasons(leads);
  if (leadership.isDegraded() || !healedFrom.empty()) controller_.wakeAfter(failoverPoll);
}

// Of containers that are elsewhere by now, whose host is back, or that another node sees to.
void Healing::retractReasons(bool leads) {
  std::vector<std::string> over;
  parts_.records.eachOfOurs(catalog::unhealedRecords, [&](const std::string& key, const auto&) {
    const catalog::ContainerIndex::Entry* entry =
        parts_.index.find(key.substr(catalog::unhealedRecords.size())).entry;
    std::optional<cluster::Node> home =
        entry ? parts_.locator.node(entry->second.owner) : std::nullopt;
    if (!leads || !home || home->up) over.push_back(key);
  });
  for (const std::string& each : over) parts_.records.erase(each);
}

// The oldest first: what others use was made before them.
void Healing::healAll(const cluster::Node& lost) {
  bool areFencedStopped = parts_.hosts.downFor(lost.id) >= fencedWithin(parts_.settings);
  std::vector<std::pair<int64_t, std::string>> asking;
  for (const auto& [id, entry] : parts_.index.of(lost.id)) {
    bool isCopy = parts_.index.globals().contains(id);
    bool isHealed = parts_.store.get(healedKind, entry->first).has_value();
    if (isFenced(entry->second.labels) && !areFencedStopped) continue;
    if (!isCopy && !isHealed && rules_.asks(*entry) && placeOf(*entry))
      asking.emplace_back(entry->second.created, entry->first);
  }
  std::sort(asking.begin(), asking.end());
  for (const auto& each : asking) healInTurn(each.second, lost);
}

// One of a unit at a time, so that the next one knows where to follow.
void Healing::healInTurn(const std::string& container, const cluster::Node& from) {
  if (busy_.size() >= healedAtOnce) return;
  std::vector<const scheduler::Container*> unit = parts_.scheduler.restOfUnit(container);
  auto isBusy = [this](const scheduler::Container* other) { return busy_.contains(other->id); };
  if (std::none_of(unit.begin(), unit.end(), isBusy))
    begin(container, [this, container, from] { return heal(container, from); });
}

// The rest of units that had begun to leave when their host came back.
std::vector<std::string> Healing::leftBehind(const cluster::NodeId& node) const {
  std::map<std::string, Healed> gone = parts_.store.list(healedKind);
  std::erase_if(gone,
                [&](const auto& each) { return each.second.from != node || each.second.isMove; });
  return gone.empty() ? std::vector<std::string>() : rules_.leftBehind(node, gone);
}

void Healing::begin(const std::string& container, std::function<base::Task<base::Status>()> work) {
  auto trouble = troubles_.find(container);
  bool mustWait =
      trouble != troubles_.end() && parts_.loop.now() < trouble->second.backoff.retryAt();
  if (mustWait || !busy_.insert(container).second) return;
  controller_.spawn(carryOut(container, std::move(work)));
}

// What is in the way for a moment is not worth a word.
base::Task<> Healing::carryOut(std::string container,
                               std::function<base::Task<base::Status>()> work) {
  base::Status done;
  try {
    done = co_await work();
  } catch (const std::exception& failed) {
    done = base::Status::failed(failed.what());
  }
  busy_.erase(container);
  controller_.wakeAfter(lookAfterWork);
  if (done.ok()) {
    troubles_.erase(container);
    co_return;
  }
  Trouble& trouble = troubles_[container];
  bool isNew = trouble.why != done.why();
  if (!isNew && !trouble.isTold)
    parts_.log.warn("cannot reschedule a container of a lost node yet",
                    {{"container", container}, {"reason", done.why()}});
  // It may quote the container's spec, so it is as confidential.
  if (!isNew && parts_.index.find(container).entry)
    parts_.records.put(std::string(catalog::unhealedRecords) + container, done.why(), true);
  trouble.isTold = !isNew;
  trouble.why = done.why();
  trouble.backoff.fail(parts_.loop.now());
}

api::FailoverPlan Healing::forecast(const std::optional<cluster::NodeId>& node) const {
  return rules_.forecast(node);
}

base::Task<base::Result<std::string>> Healing::followVolume(std::string container, bool ran) {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(container).entry;
  const std::optional<cluster::Node> from =
      entry ? parts_.locator.node(entry->second.owner) : std::nullopt;
  base::Status created = base::Status::failed("it no longer exists");
  if (from) created = co_await heal(container, *from, ran);
  if (std::optional<std::string> successor = successorOf(container))
    co_return std::move(*successor);
  co_return base::Status(entry ? 500 : 404, created.why());
}

std::optional<std::string> Healing::successorOf(const std::string& container) const {
  if (std::optional<Healed> healed = parts_.store.get(healedKind, container))
    return std::move(healed->successor);
  return parts_.successors.find(container);
}

// With `ran`, the container follows its volume to this node.
base::Task<base::Status> Healing::heal(std::string container, cluster::Node from,
                                       std::optional<bool> ran) {
  std::string why = ran ? "" : rules_.tied(container, from.id);
  if (!why.empty()) co_return base::Status::failed(std::move(why));
  std::string claim = cluster::leaseOf("heal/" + container);
  std::string holder(parts_.nodes.self().text());
  cluster::ClaimResult granted = co_await parts_.claims.claim(claim, holder);
  if (granted.verdict == Verdict::held)
    co_return base::Status::failed("node " + granted.holder + " is already rescheduling it");
  if (granted.verdict != Verdict::granted) co_return base::Status::failed("no quorum");
  catalog::HeldClaim held(parts_.loop, parts_.nodes, parts_.claims, parts_.log);
  held.granted(claim, holder);
  // By whoever had the claim before.
  if (parts_.store.get(healedKind, container)) co_return base::Status();

  base::Result<Healed> made = co_await makeAgain(container, from, ran.has_value());
  if (!made.ok()) co_return made.status();
  Healed healed = std::move(made.value());
  healed.ran = ran.value_or(healed.ran);
  healed.isMove = ran && from.up;
  std::optional<cluster::Node> to = parts_.locator.node(healed.to);
  if (!to) co_return base::Status::failed("the node it was created on has left the cluster");
  // Should that node and ours be lost now, others have to know what there was.
  const std::string record = catalog::specRecordOf(healed.successor);
  std::function<bool()> isKnown = [&] { return parts_.records.find(healed.to, record) != nullptr; };
  bool cameInTime = co_await parts_.causality.untilRecords(std::move(isKnown), toldWithin);
  if (!cameInTime) co_return base::Status::failed("its node has not reported it");
  co_await catalog::awaitWitnesses(parts_.nodeClient.engine(), parts_.nodes, parts_.causality);
  parts_.successors.inheritRestarts(container, healed.successor);

  // Making it took its time. Now or never. The name is claimed as that of the lost one, for as long
  // as its record stands for it.
  granted = co_await parts_.claims.claim(claim, holder);
  base::Status kept = co_await parts_.names.keep(healed.name, holderOf(healed, container));
  std::optional<cluster::Node> now = parts_.locator.node(from.id);
  // What was made then waits for a name that it will not get: ContainerMove::settle() removes it.
  if (!now) co_return base::Status();
  if (now->up && !ran) {
    const std::vector<std::string> left = leftBehind(from.id);
    if (std::find(left.begin(), left.end(), container) == left.end()) co_return base::Status();
  }
  if (granted.verdict != Verdict::granted) co_return base::Status::failed("no quorum");
  if (!kept.ok()) co_return kept;
  co_await parts_.store.create(healedKind, container, healed, catalog::Wait::quorum);
  parts_.log.info(healed.isMove ? "container moved with its volume"
                                : "container rescheduled after the loss of its node",
                  {{"container", container},
                   {"name", healed.name},
                   {"from", from.name},
                   {"to", to->name},
                   {"successor", healed.successor}});
  co_return co_await complete(std::move(container), std::move(healed));
}

// Nothing if another one has it, or will: it was to replace one that is still there, or has itself
// been replaced.
std::optional<Healing::Place> Healing::placeOf(const catalog::ContainerIndex::Entry& lost) const {
  const auto& [id, facts] = lost;
  if (facts.names.empty()) return std::nullopt;
  std::optional<catalog::MovingName> moving = catalog::parseMovingName(facts.names.front());
  if (!moving) {
    // The image watch stops a container for as long as its successor is on trial.
    const bool wasOnHold =
        !parts_.index.named(catalog::movingName(facts.names.front(), id)).empty();
    const bool wasStoppedBySnapshot =
        parts_.records.find(facts.owner, std::string(stoppedRecords) + id) != nullptr;
    return Place{facts.names.front(), {}, facts.running || wasOnHold || wasStoppedBySnapshot};
  }
  for (const auto& [earlier, healed] : parts_.store.list(healedKind, moving->shortId)) {
    if (healed.successor != id) return std::nullopt;
    return Place{healed.name, holderOf(healed, earlier), healed.ran};
  }
  bool isNeeded =
      !parts_.index.find(moving->shortId).entry && parts_.index.named(moving->name).empty();
  if (!isNeeded) return std::nullopt;
  return Place{std::move(moving->name), {}, facts.running};
}

// What one before us made in its place, which has its name or still waits for it, if that is on a
// node that is up.
const catalog::ContainerIndex::Entry* Healing::leftFor(const catalog::ContainerIndex::Entry& lost,
                                                       const std::string& name) const {
  const catalog::MovingName waiting{name, std::string(docker::shortId(lost.first))};
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    if (!node.up || node.id == lost.second.owner) continue;
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      if (entry->second.names.empty()) continue;
      const std::string& called = entry->second.names.front();
      bool isNamed = called == name && entry->second.labels == lost.second.labels;
      if (isNamed || catalog::parseMovingName(called) == waiting) return entry;
    }
  }
  return nullptr;
}

// On the best node, under a name that says whose place it is to take. Not started.
base::Task<base::Result<Healed>> Healing::makeAgain(std::string container, cluster::Node from,
                                                    bool followsVolume) {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(container).entry;
  const cluster::Record* spec = parts_.records.find(from.id, catalog::specRecordOf(container));
  std::optional<Place> place = entry ? placeOf(*entry) : std::nullopt;
  if (!place || !spec) co_return base::Status::failed("its spec is not available");
  Healed healed;
  healed.name = std::move(place->name);
  healed.holder = std::move(place->holder);
  healed.from = from.id;
  healed.ran = place->ran;
  if (const catalog::ContainerIndex::Entry* left = leftFor(*entry, healed.name)) {
    healed.successor = left->first;
    healed.to = left->second.owner;
    co_return healed;
  }
  // What one before us made may be on a host that is away as well, and keeps its name.
  const cluster::NodeId self = parts_.nodes.self();
  std::string waiting =
      catalog::movingName(healed.name, container, self.text().substr(0, catalog::makerSize));

  docker::CreateRequest request(spec->value);
  request.dropPublishAddresses(parts_.scheduler.publishAddresses(std::string(from.id.text())));
  std::map<std::string, std::string> successors;
  for (const auto& [id, each] : parts_.store.list(healedKind)) successors[id] = each.successor;
  // Whose host was lost, too, after the first one's.
  for (auto& [lost, successor] : successors) {
    auto next = successors.find(successor);
    if (next != successors.end()) successor = next->second;
  }
  // In a move, the old node is up, so a container that has moved first is forgotten at once.
  for (const std::string& each : request.containers()) {
    if (std::optional<std::string> successor = parts_.successors.find(each))
      successors.try_emplace(each, std::move(*successor));
  }
  request.replaceContainers(successors);
  for (const std::string& each : rules_.before(container, request)) {
    const catalog::ContainerIndex::Entry* used = parts_.index.find(each).entry;
    if (used && used->second.owner == from.id)
      co_return base::Status::failed("it uses container " + each + ", which is on that node");
  }
  labels::Decoded asked = labels::decode(request);
  if (asked.problem) co_return base::Status::failed(asked.problem->message());
  asked.policy.replaces = container;
  if (followsVolume) asked.policy.node = self.text();
  // If the registry no longer has the container's own image, the tag's is better than none.
  std::vector<std::string> images{asked.policy.image};
  const std::string own = watchedImageOf(parts_.records, entry->second, request.image());
  if (!own.empty() && !asked.policy.pullAlways) images.insert(images.begin(), own);
  scheduler::Placement placement = parts_.scheduler.place(asked.policy, waiting);
  std::string why = placement.why, body = request.body();
  for (const scheduler::Candidate& each : placement.candidates) {
    std::optional<cluster::NodeId> id = cluster::NodeId::parse(each.id);
    std::optional<cluster::Node> node = id ? parts_.locator.node(*id) : std::nullopt;
    if (!node || !node->up || node->id == from.id) continue;
    std::string reason = "rescheduled after the loss of node " + from.name + "; " + each.reason;
    if (followsVolume) reason = "followed its volume from node " + from.name;
    for (const std::string& image : images) {
      docker::CreateRequest again(body);
      labels::Policy policy = asked.policy;
      if (image != policy.image) docker::useImageId(again, image);
      policy.image = image;
      base::Result<std::string> made = co_await parts_.creation.createInternal(
          std::move(policy), std::move(again), waiting, *node, reason);
      if (made.ok()) {
        healed.successor = std::move(made.value());
        healed.to = node->id;
        co_return healed;
      }
      why = made.why();
    }
  }
  co_return base::Status::failed(std::move(why));
}

// Whether the new one has its name and was started.
bool Healing::isComplete(const Healed& healed) const {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(healed.successor).entry;
  return !entry ||
         (!waitsForName(entry->second) && !(healed.ran && entry->second.state == "created"));
}

base::Task<base::Status> Healing::complete(std::string container, Healed healed) {
  std::optional<cluster::Node> to = parts_.locator.node(healed.to);
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(healed.successor).entry;
  if (!to || !to->up || !entry) co_return base::Status();
  const bool waits = waitsForName(entry->second);
  // Its host may be back by now. If that cannot be asked, it stops its copy when it hears of ours.
  std::optional<cluster::Node> from = parts_.locator.node(healed.from);
  if (healed.ran && from && from->up) co_await parts_.nodeClient.stop(*from, container);
  base::Status named;
  if (waits) {
    ContainerMove::Pair pair{healed.name, holderOf(healed, container), {}, healed.successor, *to};
    pair.from.id = healed.from;
    named = co_await parts_.moves.handName(std::move(pair));
  }
  if (healed.ran) {
    catalog::NodeReply started = co_await parts_.nodeClient.start(*to, healed.successor);
    if (!started.done) co_return started.outcome();
  }
  co_return named;
}

// Whether another one is in its place, or was: then it is gone for good. As long as that is not
// known, ours stays.
bool Healing::isReplaced(const Healed& healed) const {
  if (parts_.store.get(healedKind, healed.successor)) return true;
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(healed.successor).entry;
  if (entry) return !waitsForName(entry->second);
  std::optional<cluster::Node> node = parts_.locator.node(healed.to);
  return !node || node->complete;
}

bool Healing::runs(const std::string& container) const {
  const catalog::ContainerIndex::Entry* entry = parts_.index.find(container).entry;
  return entry && entry->second.running;
}

// A successor runs before it has its name if too few nodes answer. Ours stays until then, stopped.
base::Task<base::Status> Healing::stopOwn(std::string container) {
  const cluster::Node here = catalog::NodeClient::here();
  catalog::NodeReply stopped = co_await parts_.nodeClient.stop(here, container);
  if (stopped.status != 404 && !stopped.done) co_return stopped.outcome();
  stopped_.insert(std::move(container));
  co_return base::Status();
}

// This host is back. Its volumes stay.
base::Task<base::Status> Healing::removeOwn(std::string id, Healed healed) {
  cluster::Node here = catalog::NodeClient::here();
  base::Status stopped = co_await stopOwn(id);
  if (!stopped.ok()) co_return stopped;
  catalog::NodeReply removed = co_await parts_.nodeClient.remove(here, id);
  if (!removed.done) co_return removed.outcome();
  stopped_.erase(id);
  if (removed.status != 404 && !healed.isMove)
    parts_.log.info("container removed: it was rescheduled while this node was down",
                    {{"container", id}, {"name", healed.name}, {"successor", healed.successor}});
  // By the object the healer knows that they have to follow.
  if (!healed.isMove && !rules_.leftBehind(healed.from, {{id, healed}}).empty())
    co_return base::Status::failed(
        "the containers that must run with it have not been rescheduled yet");
  // The new node may have failed before it wrote this, and needs it to finish a volume's handover.
  co_await parts_.successors.save(id, healed.successor);
  co_return co_await forget(std::move(id));
}

base::Task<base::Status> Healing::forget(std::string container) {
  return base::statusOf(parts_.store.erase(healedKind, container, catalog::Wait::quorum));
}

}  // namespace orchestrator
