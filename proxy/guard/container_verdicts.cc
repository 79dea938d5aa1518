#include "proxy/guard/container_verdicts.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "access/allowlist/containers.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/container_spec.h"
#include "docker/asked_image.h"
#include "docker/heads.h"
#include "docker/protection.h"
#include "workloads/orchestrator/names/node_name.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/task.h"

namespace proxy {
namespace {

using LabelMap = std::map<std::string, std::string>;

bool areSameRules(const allowlist::Rules& one, const allowlist::Rules& other) {
  return std::tie(one.exceptions, one.reservedPorts) ==
         std::tie(other.exceptions, other.reservedPorts);
}

[[noreturn]] void throwReply(const catalog::NodeReply& reply) {
  throw base::ApiError(catalog::refusalOf(reply).code(), reply.why());
}

// The classic builder creates its containers by an image's ID and without a log. Those that droverd
// creates for a client in that way have one of its labels.
bool isBuildStep(const rapidjson::Value& inspection) {
  const rapidjson::Value& config = base::child(inspection, "Config");
  const rapidjson::Value& log = base::child(base::child(inspection, "HostConfig"), "LogConfig");
  if (base::text(log, "Type") != "none" || !base::text(config, "Image").starts_with("sha256:"))
    return false;
  LabelMap labels = base::textMap(config, "Labels");
  return labels[std::string(docker::askedImageLabel)].empty() &&
         labels[docker::authorLabel].empty();
}

// Moves the networks out of the dependencies, and adds those that the labels state.
void completeJudged(ContainerVerdicts::Judged& judged, const LabelMap& labels,
                    const allowlist::Rules& rules) {
  std::vector<Dependency>& dependencies = judged.finding.dependencies;
  for (const Dependency& each : dependencies) {
    if (each.kind == Dependency::Kind::network) judged.networks.push_back(each.name);
  }
  std::erase_if(dependencies,
                [](const auto& each) { return each.kind == Dependency::Kind::network; });
  for (const auto& [key, value] : labels) {
    if (key == services::label::serviceId)
      dependencies.push_back({Dependency::Kind::service, value});
    if (key == services::sidekickOfLabel)
      dependencies.push_back({Dependency::Kind::container, value});
    // The mark of a lock is blanked by the handler, together with the placement labels.
    const bool isOurs = key.starts_with("io.drover.") || key.starts_with("com.docker.swarm.");
    if (isOurs && !allowlist::checkLabels({{key, value}}, "", rules).isAllowed())
      judged.bookkeeping.push_back(key);
  }
}

}  // namespace

void Finding::add(const std::string& subject, const allowlist::Verdict& verdict,
                  const LabelMap& labels) {
  using Kind = Dependency::Kind;
  constexpr Kind kinds[] = {Kind::container, Kind::network, Kind::volume, Kind::secret,
                            Kind::config,    Kind::service, Kind::group};
  if (why.empty() && !verdict.isAllowed()) {
    const std::string& field = verdict.refusedFields.front();
    const bool isMount =
        field.starts_with("HostConfig.Binds") || field.starts_with("HostConfig.Mounts");
    why = subject + " has " + (isMount ? "a mount, " + field : field) +
          ", which is not on the allow-list";
  }
  for (const allowlist::Reference& each : verdict.references)
    dependencies.push_back({kinds[static_cast<size_t>(each.kind)], each.name});
  for (std::string& each : allowlist::groupsOf(labels))
    dependencies.push_back({Kind::group, std::move(each)});
}

ContainerVerdicts::ContainerVerdicts(catalog::Context& c,
                                     const orchestrator::Successors& successors)
    : c_(c), successors_(successors), rules_(c.restrictions.rules) {
  c.restrictions.listeners.emplace_back([this] {
    if (areSameRules(rules_, c_.restrictions.rules)) return;
    rules_ = c_.restrictions.rules;
    rulesRevision_++;
    judged_.clear();
    refusedSpecs_.clear();
  });
  auto changed = [this](const catalog::FedRecord<catalog::ContainerFacts>& record) {
    if (groupsOf_.contains(record.name)) return;
    std::vector<Dependency> groups;
    for (std::string& each :
         allowlist::groupsOf({record.value.labels.begin(), record.value.labels.end()}))
      groups.push_back({Dependency::Kind::group, std::move(each)});
    for (const std::string& each : record.value.volumes)
      groups.push_back({Dependency::Kind::volume, each});
    for (const Dependency& each : groups) members_[each].insert(record.name);
    if (!groups.empty()) groupsOf_.emplace(record.name, std::move(groups));
  };
  auto erased = [this](const cluster::NodeId&, const std::string& id) { forget(id); };
  c.feed.on(catalog::containerKind, {changed, erased});
  c.feed.onMembership({nullptr, [this] {
                         judged_.clear();
                         refusedSpecs_.clear();
                         members_.clear();
                         groupsOf_.clear();
                       }});
}

void ContainerVerdicts::forget(const std::string& id) {
  // A host that has joined again publishes the same containers as another node.
  if (c_.index.find(id).entry) return;
  judged_.erase(id);
  refusedSpecs_.erase(id);
  const auto groups = groupsOf_.extract(id);
  if (!groups) return;
  for (const Dependency& each : groups.mapped()) {
    members_[each].erase(id);
    if (members_[each].empty()) members_.erase(each);
  }
}

std::vector<std::string> ContainerVerdicts::containersOf(const Dependency& object) const {
  const auto found = members_.find(object);
  if (found == members_.end()) return {};
  return {found->second.begin(), found->second.end()};
}

const ContainerVerdicts::Judged* ContainerVerdicts::cached(const std::string& id,
                                                           bool mustBeCurrent) const {
  const auto found = judged_.find(id);
  const catalog::ContainerIndex::Entry* entry = c_.index.find(id).entry;
  if (found == judged_.end() || !entry) return nullptr;
  return mustBeCurrent && found->second.version != entry->second.version ? nullptr : &found->second;
}

base::Task<ContainerVerdicts::Judged> ContainerVerdicts::resolve(std::string name) {
  if (const Judged* known = cached(name, true)) co_return *known;
  std::optional<cluster::Node> node;
  if (!c_.index.find(name).entry) {
    name = successors_.find(name).value_or(name);
    if (std::optional<orchestrator::NodeName> named = orchestrator::parseNodeName(c_.nodes, name)) {
      node = std::move(named->node);
      name = std::move(named->name);
    }
  }
  catalog::Located located;
  if (!node) {
    // An engine's ID and name have no characters that need encoding, and the index takes them so.
    std::string object = c_.index.find(name).entry ? name : base::encodeQueryValue(name);
    located = co_await c_.locator.find(catalog::Kind::container, std::move(object));
    if (!located.node) throw base::ApiError(located.status, docker::errorMessage(located.body));
    node = std::move(located.node);
  }
  if (located.body.empty()) {
    // Only the engine knows which container has the name now.
    catalog::NodeReply reply = co_await c_.nodeClient.inspect(*node, name, catalog::inspectTimeout);
    if (!reply.done) throwReply(reply);
    located.body = std::move(reply.body);
  }
  const std::optional<docker::JsonObject> container = docker::JsonObject::parse(located.body);
  const std::string id(docker::insideQuotes(container ? container->find("Id") : "").value_or(""));
  if (const Judged* known = cached(id, true)) co_return *known;
  co_return co_await judge(std::move(*node), std::move(located.body));
}

base::Task<std::vector<std::string>> ContainerVerdicts::readings(std::string name) {
  const bool isOnlyName = name.starts_with('/');
  std::vector<std::string> names{name.substr(isOnlyName ? 1 : 0)}, ids;
  if (isOnlyName && names[0].find_first_not_of("0123456789abcdef") == std::string::npos) {
    for (const auto* entry : c_.index.named(names[0])) ids.push_back(entry->first);
    co_return ids;
  }
  if (std::optional<orchestrator::NodeName> named = orchestrator::parseNodeName(c_.nodes, names[0]))
    names.push_back(std::move(named->name));
  for (const std::string& each : names) {
    if (each.empty()) continue;
    if (const auto* entry = c_.index.find(each).entry) ids.push_back(entry->first);
    for (const auto* entry : c_.index.named(each)) ids.push_back(entry->first);
    if (std::optional<std::string> next = successors_.find(each)) ids.push_back(std::move(*next));
    if (each.find_first_not_of("0123456789abcdef") != each.npos) continue;
    for (const cluster::Node& node : c_.nodes.nodes()) {
      const catalog::ContainerIndex::Owned& owned = c_.index.of(node.id);
      for (auto at = owned.lower_bound(each); at != owned.end() && at->first.starts_with(each);
           ++at)
        ids.emplace_back(at->first);
    }
  }
  if (catalog::isContainerId(name) && !ids.empty()) co_return ids;
  // The records can be behind an engine, which has just created or renamed a container.
  try {
    Judged current = co_await resolve(names[0]);
    ids.push_back(std::move(current.id));
  } catch (const base::ApiError& error) {
    if (error.status() != 404 && ids.empty()) throw;
  }
  co_return ids;
}

base::Task<ContainerVerdicts::Judged> ContainerVerdicts::byId(std::string id) {
  if (const Judged* known = cached(id, true)) co_return *known;
  const catalog::ContainerIndex::Entry* entry = c_.index.find(id).entry;
  const std::optional<cluster::Node> node =
      entry ? c_.locator.node(entry->second.owner) : std::nullopt;
  if (entry && (!node || !node->up)) {
    const Judged* earlier = cached(id, false);
    co_return earlier ? *earlier : judgeBySpec(*entry);
  }
  try {
    co_return co_await resolve(id);
  } catch (const base::ApiError& error) {
    if (error.status() == 404) co_return Judged();
    const Judged* earlier = cached(id, false);
    if (!earlier) throw;
    co_return *earlier;
  }
}

bool ContainerVerdicts::specIsRefused(const std::string& id) {
  if (const auto known = refusedSpecs_.find(id); known != refusedSpecs_.end()) return known->second;
  const catalog::ContainerIndex::Entry* entry = c_.index.find(id).entry;
  if (!entry || !c_.records.find(entry->second.owner, catalog::specRecordOf(id))) return false;
  return refusedSpecs_[id] = !judgeBySpec(*entry).finding.why.empty();
}

ContainerVerdicts::Judged ContainerVerdicts::judgeBySpec(
    const catalog::ContainerIndex::Entry& entry) const {
  const catalog::ContainerIndex::Container& facts = entry.second;
  const std::string subject = "container " + (facts.names.empty() ? entry.first : facts.names[0]);
  const cluster::Record* spec = c_.records.find(facts.owner, catalog::specRecordOf(entry.first));
  if (!spec)
    throw base::ApiError(503, "cannot tell whether " + subject + " is protected: its node is down");
  // The engine's defaults are unknown, and the container cannot be entered while its node is down.
  const rapidjson::Document json = base::parseJson(spec->value);
  const rapidjson::Value& host = base::child(json, "HostConfig");
  const allowlist::EngineDefaults engine{
      std::string(base::text(host, "Runtime")),
      std::string(base::text(base::child(host, "LogConfig"), "Type"))};
  const LabelMap labels = base::textMap(json, "Labels");
  Judged judged;
  judged.id = entry.first;
  judged.finding.add(
      subject, allowlist::judgeCreateRequest(spec->value, c_.restrictions.rules, engine), labels);
  completeJudged(judged, labels, c_.restrictions.rules);
  return judged;
}

base::Task<allowlist::Verdict> ContainerVerdicts::judgeOn(cluster::Node node,
                                                          const std::string& inspection) {
  const allowlist::Rules& rules = c_.restrictions.rules;
  allowlist::Verdict verdict = allowlist::judgeContainer(inspection, rules, defaults_[node.id]);
  const auto mayBeDefault = [](const std::string& field) {
    return field == "HostConfig.Runtime" || field == "HostConfig.LogConfig.Type";
  };
  if (verdict.isAllowed() || !std::ranges::all_of(verdict.refusedFields, mayBeDefault))
    co_return verdict;
  const catalog::NodeReply reply = co_await c_.nodeClient.get(node, "/info");
  if (!reply.done) throwReply(reply);
  const rapidjson::Document info = base::parseJson(reply.body);
  allowlist::EngineDefaults& engine = defaults_[node.id];
  engine.runtime = base::text(info, "DefaultRuntime");
  engine.logDriver = base::text(info, "LoggingDriver");
  co_return allowlist::judgeContainer(inspection, rules, engine);
}

base::Task<> ContainerVerdicts::addVolume(cluster::Node node, std::string name, Finding& finding) {
  std::string target = "/volumes/" + base::encodeQueryValue(name);
  const catalog::NodeReply reply = co_await c_.nodeClient.get(std::move(node), std::move(target));
  if (reply.status == 404) co_return;  // removed with the container
  if (!reply.done) throwReply(reply);
  finding.add("volume " + name, allowlist::judgeVolume(reply.body, c_.restrictions.rules),
              base::textMap(base::parseJson(reply.body), "Labels"));
}

base::Task<ContainerVerdicts::Judged> ContainerVerdicts::judge(cluster::Node node,
                                                               std::string inspection) {
  const rapidjson::Document json = base::parseJson(inspection);
  const uint64_t revision = rulesRevision_;
  Judged judged;
  judged.id = base::text(json, "Id");
  if (!catalog::isContainerId(judged.id))
    throw base::ApiError(502, "node " + node.name + " sent an invalid inspection of a container");
  if (const auto* entry = c_.index.find(judged.id).entry) judged.version = entry->second.version;
  const allowlist::Verdict verdict = co_await judgeOn(node, inspection);
  const LabelMap labels = base::textMap(base::child(json, "Config"), "Labels");
  const std::string_view name = base::text(json, "Name");
  judged.finding.add("container " + std::string(name.substr(name.empty() ? 0 : 1)), verdict,
                     labels);
  if (judged.finding.why.empty() && isBuildStep(json))
    judged.finding.why = "it runs a step of an image's build";
  completeJudged(judged, labels, c_.restrictions.rules);
  // A volume cannot be replaced while a container has it, so it is inspected once.
  const Judged* before = cached(judged.id, false);
  if (before && verdict.isAllowed()) {
    const Finding fresh = std::exchange(judged.finding, before->finding);
    // An engine that restarts resolves the names of links again.
    for (const Dependency& each : fresh.dependencies) {
      if (each.kind == Dependency::Kind::container &&
          !std::ranges::contains(judged.finding.dependencies, each))
        judged.finding.dependencies.push_back(each);
    }
  }
  for (size_t i = 0; i < judged.finding.dependencies.size() && judged.finding.why.empty(); i++) {
    Dependency& each = judged.finding.dependencies[i];
    if (each.kind != Dependency::Kind::volume) continue;
    each.kind = Dependency::Kind::mountedVolume;
    co_await addVolume(node, each.name, judged.finding);
  }
  // A container that is only expected has no record whose removal would end the entry.
  if (revision == rulesRevision_ && judged.version != 0 && c_.index.find(judged.id).entry)
    judged_[judged.id] = judged;
  co_return judged;
}

}  // namespace proxy
