#include "proxy/api/kept_log_calls.h"

#include "base/fault.h"
#include "base/url.h"
#include "cluster/agent/environments.h"
#include "proxy/merge/log_selection.h"

namespace proxy {
namespace {

constexpr const char* keptListRoute = "/drover/v1/kept-logs/list";
constexpr const char* keptReadRoute = "/drover/v1/kept-logs/read";

// Whether the label names a stack or a Compose project.
bool namesGroup(std::string_view key) {
  return key == "com.docker.stack.namespace" || key == "com.docker.compose.project";
}

// Returns it with only the labels that the requesting node needs.
logs::KeptLog summaryOf(logs::KeptLog log) {
  std::erase_if(log.labels, [](const auto& each) {
    const std::string& key = each.first;
    return !key.starts_with("com.docker.swarm.") && !namesGroup(key) &&
           key != "io.drover.service.revision";
  });
  return log;
}

}  // namespace

void keepLatestTasks(std::vector<KeptSource>& sources) {
  constexpr size_t tasksPerSlot = 5;
  // A task's container is named SERVICE.SLOT.TASK.
  const auto slotOf = [](const KeptSource& each) {
    return each.log.name.substr(0, each.log.name.rfind('.'));
  };
  std::map<std::string, size_t> left;
  for (const KeptSource& each : sources) left[slotOf(each)]++;
  std::erase_if(sources,
                [&](const KeptSource& each) { return left[slotOf(each)]-- > tasksPerSlot; });
}

KeptLogCalls::KeptLogCalls(catalog::Context& context, logs::Store& store)
    : context_(context), store_(store) {
  context.routes.addForNodes("POST", keptListRoute, [this](const auto& request) {
    return listHere(request.query.value("filters"));
  });
  context.routes.addForNodes("POST", keptReadRoute,
                             [this](const auto& request) { return readHere(request.query); });
}

base::Task<std::string> KeptLogCalls::listHere(std::string filters) {
  const auto query = docker::parseFilteredQuery("filters=" + base::encodeQueryValue(filters));
  if (!query) throw base::ApiError(400, "invalid filters");
  const base::Result<LogSelection> selection = LogSelection::parse(*query);
  selection.status().throwIfFailed();
  const logs::KeptLogs* all = co_await store_.all();
  const std::optional<cluster::Node> self = context_.locator.node(context_.nodes.self());
  std::vector<logs::KeptLog> selected;
  for (const auto& [id, log] : *all) {
    catalog::ContainerFacts facts;
    facts.names = {log.name};
    facts.labels.assign(log.labels.begin(), log.labels.end());
    if (self && selection.value().includes(id, facts, self->id.text(), self->name))
      selected.push_back(summaryOf(log));
  }
  co_return base::encodeJson(selected);
}

base::Task<std::string> KeptLogCalls::readHere(docker::Query query) {
  logs::LineSelection selection{logs::LogPattern(query.value("grep")), query.flag("stdout"),
                                query.flag("stderr")};
  selection.since =
      std::clamp<int64_t>(std::strtoll(query.value("since").c_str(), nullptr, 10), 0, UINT32_MAX);
  if (const auto tail = query.number("tail"); tail && query.has("tail") && *tail >= 0)
    selection.tail = static_cast<uint64_t>(*tail);
  return store_.read(query.value("id"), std::move(selection));
}

base::Task<> KeptLogCalls::listOn(cluster::Node node, std::string filters, Found& found) {
  catalog::NodeReply reply;
  if (node.self) {
    reply.body = co_await listHere(filters);
  } else {
    const std::string target =
        std::string(keptListRoute) + "?filters=" + base::encodeQueryValue(filters);
    if (node.up)
      reply = co_await catalog::postToPeer(context_.causality, node, target, "{}",
                                           catalog::listTimeout);
    if (!reply.done) {
      found.silent.insert(node.name);
      co_return;
    }
  }
  for (logs::KeptLog& each :
       base::decodeJson<std::vector<logs::KeptLog>>(base::parseJson(reply.body)))
    found.sources.push_back({std::move(each), node});
}

base::Task<bool> KeptLogCalls::isForMembers(logs::KeptLog log,
                                            std::map<std::string, bool>& byGroup) {
  using Kind = allowlist::Reference::Kind;
  catalog::ProtectedObjects* objects = context_.restrictions.protectedObjects;
  if (!objects || log.environment != cluster::ownEnvironmentName(context_.agent)) co_return false;
  std::erase_if(log.labels, [](const auto& each) {
    return !namesGroup(each.first) && each.first != "com.docker.swarm.service.name";
  });
  for (const auto& each : log.labels) {
    const std::string key = each.first + "=" + each.second;
    if (!byGroup.contains(key)) {
      const allowlist::Reference service{Kind::service, each.second, ""};
      base::Task<std::string> check = each.first.ends_with(".service.name")
                                          ? objects->whyProtected(service)
                                          : objects->whyGroupProtected(each.second);
      const std::string why = co_await std::move(check);
      byGroup[key] = why.empty();
    }
    if (!byGroup[key]) co_return false;
  }
  co_return true;
}

base::Task<KeptLogCalls::Found> KeptLogCalls::find(std::string filters, bool isAdmin) {
  Found found;
  base::Scope lists(base::tellFaults(context_.log, "kept logs"));
  for (const cluster::Node& node : context_.nodes.nodes())
    lists.spawn(listOn(node, filters, found));
  while (!lists.empty()) co_await lists.taskEnded().wait();
  std::vector<KeptSource> all = std::exchange(found.sources, {});
  std::map<std::string, bool> byGroup;
  for (KeptSource& each : all) {
    // The removal may have failed.
    bool isShown = !context_.index.find(each.log.id).entry;
    if (isShown && !isAdmin) isShown = co_await isForMembers(each.log, byGroup);
    if (isShown) found.sources.push_back(std::move(each));
  }
  std::ranges::stable_sort(found.sources, {}, [](const KeptSource& each) {
    return std::pair(each.log.createdAt, each.log.removedAt);
  });
  co_return found;
}

base::Task<std::string> KeptLogCalls::read(KeptSource source, docker::Query query) {
  docker::Query asked;
  asked.add("id", source.log.id);
  for (const char* each : {"stdout", "stderr", "since", "tail", "grep"}) {
    if (query.has(each)) asked.add(each, query.value(each));
  }
  if (source.node.self) co_return co_await readHere(std::move(asked));
  const std::string target = std::string(keptReadRoute) + "?" + asked.text();
  catalog::NodeReply reply = co_await catalog::postToPeer(context_.causality, source.node, target,
                                                          "{}", catalog::askTimeout);
  reply.outcome().throwIfFailed();
  co_return std::move(reply.body);
}

}  // namespace proxy
