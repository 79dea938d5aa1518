#include "ingress/policy/directory.h"

#include <algorithm>

namespace policy {
namespace {

constexpr const char* sidekickOfLabel = "io.drover.service.sidekick-of";
constexpr const char* sidekicksLabel = "io.drover.task.sidekicks";
constexpr const char* servicesKey = "services";  // among the IDs of what has a label

// A clone answers in place of its original, so the rules that name the original apply to it.
void addOriginals(Snapshot& snapshot, const ingress::ServiceAnswerers& answerers) {
  for (const auto& [original, services] : answerers) {
    SharedWorkload task;  // the original's newest
    for (const SharedWorkload& each : snapshot.workloads) {
      if (each->service == original &&
          (!task || std::pair(each->runs, each->created) > std::pair(task->runs, task->created)))
        task = each;
    }
    if (!task) continue;
    const Selector selector = selectorOf(task->subject);
    for (SharedWorkload& each : snapshot.workloads) {
      if (!services.contains(each->service) || each->matches(selector)) continue;
      Workload clone = *each;
      clone.selectors.insert(std::ranges::lower_bound(clone.selectors, selector), selector);
      if (!clone.allow && clone.ports.empty()) clone.allow = task->allow;
      if (!clone.from && task->from) {
        clone.from = task->from;
        for (Endpoint& endpoint : clone.endpoints) endpoint.from = task->from;
      }
      each = std::make_shared<const Workload>(std::move(clone));
    }
  }
}

}  // namespace

Directory::Directory(catalog::Context& context, overlay::Module& overlay,
                     const ingress::PortService& ports, std::function<void()> changed)
    : context_(context),
      dataPath_(overlay.dataPath),
      ports_(ports),
      changed_(std::move(changed)),
      settings_(overlay.settings),
      defaultAllow_(defaultAllowList(overlay.settings.publishAllow)) {
  if (!overlay.isOn) return;
  context.feed.on(catalog::containerKind,
                  {[this](const auto& record) { containerChanged(record.owner, record.name); },
                   std::bind_front(&Directory::containerChanged, this)});
  context.feed.on(overlay::meshKind, {[this](const auto&) {
                    if (isInUse()) changed_();
                  }});
  context.feed.onMembership({[](const cluster::Endpoint&) {},
                             [this] {
                               labeled_.clear();
                               networks_.clear();
                               workloads_.clear();
                               policed_.clear();
                             }});
  overlay.networks.onChange(std::bind_front(&Directory::networkChanged, this));
}

void Directory::setLabeled(const std::string& id, bool isLabeled) {
  const bool wasInUse = isInUse();
  if (isLabeled) labeled_.insert(id);
  if (!isLabeled) labeled_.erase(id);
  if (isInUse() != wasInUse) rebuild();
}

void Directory::settingsChanged() {
  defaultAllow_ = defaultAllowList(settings_.publishAllow);
  rebuild();
}

void Directory::rebuild() {
  workloads_.clear();
  policed_.clear();
  if (context_.nodes.clustered()) updateAll([](const Entry&) { return true; });
  changed_();
}

void Directory::containerChanged(const cluster::NodeId& owner, const std::string& id) {
  const Entry* entry = context_.index.find(id).entry;
  setLabeled(id, entry && !overlay::policyLabelIn(entry->second.labels).empty());
  if (const auto known = expected_.find(id); known != expected_.end() && entry) {
    known->second.starts = known->second.starts && !entry->second.running;
    for (const catalog::Endpoint& recorded : entry->second.endpoints)
      std::erase_if(known->second.endpoints,
                    [&recorded](const auto& each) { return each.network == recorded.network; });
  }
  update(id);
  if (!entry || !isInUse() || !catalog::findLabel(entry->second.labels, sidekicksLabel)) return;
  for (const auto& [other, each] : context_.index.of(owner)) {
    if (catalog::findLabel(each->second.labels, sidekickOfLabel)) update(each->first);
  }
}

void Directory::networkChanged(const overlay::Network& network, bool isGone) {
  const bool isKept = !isGone && networks_.contains(network.id);
  networks_.erase(network.id);
  if (!isGone) networks_[network.id] = std::make_shared<const Network>(network);
  setLabeled(network.id, !isGone && !overlay::policyLabelIn(network.labels).empty());
  if (!isGone && former_.erase(network.id) > 0) changed_();
  if (!isInUse()) return workloads_.clear();
  if (!isKept) {
    updateAll([&network](const Entry& each) {
      return std::ranges::contains(each.second.endpoints, network.name,
                                   &catalog::Endpoint::network);
    });
  }
  changed_();
}

SharedWorkload Directory::workloadFor(const Entry& entry) const {
  const catalog::ContainerFacts* facts = &entry.second;
  catalog::ContainerFacts joining;
  if (const auto known = expected_.find(entry.first);
      known != expected_.end() && context_.loop.now() < known->second.until) {
    joining = *facts;
    std::ranges::copy(known->second.endpoints, std::back_inserter(joining.endpoints));
    facts = &joining;
  }
  const std::string* task = catalog::findLabel(facts->labels, sidekickOfLabel);
  // An image could claim the label, but not a task's name as the start of the container's.
  const bool isSidekick =
      task && !facts->names.empty() && facts->names.front().starts_with(*task + ".");
  const Entry* main = isSidekick ? context_.index.find(*task).entry : nullptr;
  Networks withFormer;
  if (!former_.empty() && entry.second.owner == context_.nodes.self()) {
    withFormer = former_;
    withFormer.insert(networks_.begin(), networks_.end());
  }
  return std::make_shared<const Workload>(workloadOf(entry.first, entry.second.owner, *facts,
                                                     main ? main->second : *facts,
                                                     withFormer.empty() ? networks_ : withFormer));
}

void Directory::update(const std::string& id) {
  if (!isInUse()) return;
  const Entry* entry = context_.index.find(id).entry;
  const SharedWorkload before = find(id);
  const SharedWorkload now = entry && entry->second.version > 0 ? workloadFor(*entry) : nullptr;
  if (before == now || (before && now && haveSameRules(*before, *now))) return;
  if (before && before->hasPolicy()) {
    for (const Endpoint& each : before->endpoints) {
      if (--policed_[each.network] == 0) policed_.erase(each.network);
    }
  }
  if (now && now->hasPolicy()) {
    for (const Endpoint& each : now->endpoints) policed_[each.network]++;
  }
  workloads_.erase(id);
  if (now) workloads_[id] = now;
  changed_();
}

void Directory::updateAll(const std::function<bool(const Entry&)>& isAffected) {
  for (const cluster::Node& node : context_.nodes.nodes()) {
    for (const auto& [id, entry] : context_.index.of(node.id)) {
      if (isAffected(*entry)) update(entry->first);
    }
  }
}

const Network* Directory::formerNetwork(const std::string& id) const {
  const auto known = former_.find(id);
  return known == former_.end() ? nullptr : known->second.get();
}

SharedWorkload Directory::find(const std::string& id) const {
  const auto known = workloads_.find(id);
  return known == workloads_.end() ? nullptr : known->second;
}

bool Directory::hasPolicyOn(const overlay::Network& network) const {
  return policed_.contains(network.id);
}

void Directory::comparePorts() {
  setLabeled(servicesKey, std::ranges::any_of(ports_.services().ports, [](const auto& each) {
               return !each.second.empty() && each.second.front().allow.has_value();
             }));
  const auto now =
      std::tie(ports_.services().ports, ports_.services().answerers, ports_.routedPorts());
  if (!isInUse() || meshPorts_ == now) return;
  meshPorts_ = now;
  changed_();
}

Directory::Expected& Directory::expected(const std::string& id) {
  const base::Time now = context_.loop.now();
  std::erase_if(expected_, [now](const auto& each) { return each.second.until <= now; });
  Expected& known = expected_[id];
  known.until = now + std::chrono::minutes(1);
  return known;
}

uint64_t Directory::expectStart(const std::string& id) {
  Expected& known = expected(id);
  known.starts = true;
  changed_();
  return ++known.attempt;
}

bool Directory::isStarting(const std::string& id, uint64_t attempt) const {
  const auto known = expected_.find(id);
  return known != expected_.end() && known->second.starts && known->second.attempt == attempt &&
         context_.loop.now() < known->second.until;
}

void Directory::cancelStart(const std::string& id) {
  expected(id).starts = false;
  changed_();
}

void Directory::expectEndpoint(const std::string& id, catalog::Endpoint endpoint) {
  expected(id).endpoints.push_back(std::move(endpoint));
  update(id);
}

void Directory::addServices(Snapshot& snapshot) const {
  const ingress::ServiceWorld& services = ports_.services();
  for (const auto& [service, ports] : services.ports) {
    for (const auto& [answerer, share] : ingress::answerersOf(services.answerers, service)) {
      for (const ingress::ServicePort& each : ports) {
        if (each.port.bits == 32 && (share > 0 || answerer == service))
          snapshot.servicePorts[answerer].push_back(
              {{each.port.protocol, each.port.number},
               each.target,
               {},
               each.allow ? allowListOf(*each.allow) : nullptr});
      }
    }
  }
  addOriginals(snapshot, services.answerers);
  for (const auto& [port, targets] : ports_.routedPorts()) snapshot.balancedPorts.insert(port);
}

Snapshot Directory::snapshot() const {
  Snapshot snapshot;
  snapshot.self = context_.nodes.self();
  snapshot.networks = networks_;
  for (const auto& each : former_) {
    if (policed_.contains(each.first)) snapshot.networks.insert(each);
  }
  snapshot.defaultAllow = defaultAllow_;
  snapshot.workloads.reserve(workloads_.size());
  for (const auto& [id, each] : workloads_) snapshot.workloads.push_back(each);
  for (const auto& [id, each] : expected_) {
    if (each.starts && context_.loop.now() < each.until) snapshot.starting.insert(id);
  }
  for (const cluster::Node& node : context_.nodes.nodes()) {
    if (!node.up) snapshot.downNodes.insert(node.id);
    std::set<overlay::Address>& addresses = snapshot.nodeAddresses[node.id];
    if (const auto facts = dataPath_.hosts().find(node.id); facts != dataPath_.hosts().end()) {
      addresses = facts->second.clients.addresses;
      if (node.self) snapshot.localBridges = facts->second.clients.bridges;
    }
    if (const auto advertised = overlay::Address::parse(node.address))
      addresses.insert(*advertised);
    if (isInUse()) continue;
    for (const auto& [id, entry] : context_.index.of(node.id))
      snapshot.workloads.push_back(workloadFor(*entry));
  }
  for (const cluster::Node& node : context_.agent.nodes()) {
    if (const auto advertised = overlay::Address::parse(node.address))
      snapshot.otherNodes.insert(*advertised);
  }
  addServices(snapshot);
  return snapshot;
}

}  // namespace policy
