#include "operations/pools/worker.h"

#include "base/fault.h"
#include "base/wall_clock.h"
#include "clients/cli/installer.h"
#include "cluster/agent/environments.h"
#include "cluster/catalog/join_tokens.h"
#include "operations/pools/listing.h"
#include "operations/pools/survey.h"

namespace pools {
namespace {

constexpr std::chrono::minutes createTimeout(15), deleteTimeout(5);
// Covers the wait for other calls, the call, and the join. Each attempt renews it.
constexpr int64_t tokenSeconds = 4 * 3600;
constexpr size_t maxStateBytes = 256 * 1024, maxJoinAddresses = 5;
// Between two starts of a job that has ended without changing its instance.
constexpr std::chrono::seconds restartDelay(2);

void writeCreate(base::JsonWriter& json, const Site& site, const Pool& pool,
                 const Instance& instance, const Secrets& secrets) {
  std::vector<std::string> addresses = catalog::joinAddresses(site.c.agent);
  addresses.resize(std::min(addresses.size(), maxJoinAddresses));
  std::vector<std::string> arguments = installerArguments(pool.spec.install);
  for (const std::string& each : addresses) arguments.insert(arguments.end(), {"--join", each});
  json.member("Name", instance.name).member("State", secrets.state);
  json.member("UserData", cli::joinUserData(arguments, secrets.token));
  json.member("Script", cli::joinScript(arguments, secrets.token));
  json.object("Join").member("Token", secrets.token).members("Addresses", addresses).endObject();
}

}  // namespace

Worker::Worker(Site& site) : site_(site), writes_(base::tellFaults(site.c.log, "pools")) {}

void Worker::reconcile() {
  const base::Time now = site_.c.loop.now();
  std::map<std::string, Job> earlier = std::exchange(jobs_, {});
  std::vector<std::pair<base::Scope*, base::Task<>>> starting;
  // Without a quorum, the other nodes may have given the instance to another worker.
  if (!site_.c.leadership.hasQuorum()) return;
  for (const auto& [id, pool] : site_.pools) {
    for (const Instance& each : pool.instances) {
      if ((each.phase != Phase::creating && each.phase != Phase::deleting) ||
          each.worker != site_.c.nodes.self().text())
        continue;
      auto job = earlier.extract(each.name);
      if (job && job.mapped().phase == each.phase &&
          (!job.mapped().scope->empty() || now < job.mapped().startedAt + restartDelay)) {
        jobs_.insert(std::move(job));
      } else if (base::unixTime() >= each.retryAt) {
        auto scope = std::make_unique<base::Scope>(base::tellFaults(site_.c.log, "pools"));
        starting.emplace_back(scope.get(), run(pool, each));
        jobs_.emplace(each.name, Job{each.phase, now, std::move(scope)});
      }
    }
  }
  // A job can change the pools before it first waits.
  for (auto& [scope, task] : starting) scope->spawn(std::move(task));
}

base::Task<> Worker::run(Pool pool, Instance instance) {
  Outcome outcome;
  try {
    if (instance.phase == Phase::creating) {
      outcome = co_await create(pool, instance);
    } else {
      if (!releaseNode(pool, instance)) co_return;
      co_await destroy(pool, instance);
    }
  } catch (const providers::ProviderError& error) {
    outcome = {error.isThrottled ? Outcome::Kind::throttled : Outcome::Kind::failed, error.what()};
  }
  // The delete that follows a failed create needs the state.
  while (!states_.empty()) {
    std::string token = states_.begin()->first;
    co_await storeState(std::move(token));
  }
  std::function<void(Pool&)> record = [&](Pool& stored) {
    applyOutcome(stored, instance.name, instance.phase, outcome, base::unixTime());
  };
  co_await site_.update(pool.id, std::move(record));
}

// Returns the ID of the instance's token, which is stored and valid.
base::Task<std::string> Worker::prepareToken(Pool pool, Instance instance) {
  catalog::Context& c = site_.c;
  cluster::LimitedToken token{base::unixTime() + tokenSeconds, 1, pool.spec.labels};
  if (!instance.token.empty()) {
    const auto renew = [&token](std::optional<cluster::LimitedToken>& stored) {
      if (stored) stored->expires = token.expires;
      return stored.has_value();
    };
    co_await c.whole.store.update(catalog::joinTokenKind, instance.token, renew);
    co_return instance.token;
  }
  token.labels[poolLabel] = pool.spec.name;
  token.labels[instanceLabel] = instance.name;
  if (const std::string name = cluster::ownEnvironmentName(c.agent);
      name != cluster::defaultEnvironment)
    token.labels[std::string(cluster::environmentLabel)] = name;
  const catalog::IssuedToken issued = co_await catalog::issueJoinToken(c, token);
  const Secrets secrets{issued.text, ""};
  co_await c.store.create(secretsKind, issued.id, secrets);
  std::function<void(Pool&)> attach = [&](Pool& stored) {
    Instance* current = stored.find(instance.name);
    if (!current || current->phase != Phase::creating || !current->token.empty())
      throw base::ApiError(409, "another node has taken over instance " + instance.name);
    current->token = issued.id;
  };
  co_await site_.update(pool.id, std::move(attach));
  co_return issued.id;
}

base::Task<Outcome> Worker::create(Pool pool, Instance instance) {
  std::string token = co_await prepareToken(pool, instance);
  instance.token = token;
  const Secrets secrets = site_.secretsOf(instance);
  if (secrets.token.empty())
    throw base::ApiError(503, "the join token of instance " + instance.name + " has not arrived");
  providers::Call call = Site::callOf(pool, "create", createTimeout, [&](base::JsonWriter& json) {
    writeCreate(json, site_, pool, instance, secrets);
  });
  call.hidden = {secrets.token};
  call.onState = [this, token](const std::string& state) {
    states_[token] = state;
    writes_.spawn(storeState(token));
  };
  const rapidjson::Document response = co_await site_.providers.programs.run(std::move(call));
  Outcome outcome{.providerId = shortText(response, "ID"),
                  .address = shortText(response, "Address")};
  const std::string_view state = base::text(response, "State");
  if (outcome.providerId.empty() || state.size() > maxStateBytes)
    throw providers::ProviderError("provider " + pool.spec.account.provider +
                                   ": its response to create has no valid ID, or too much State");
  if (!state.empty()) states_[token] = state;
  co_return outcome;
}

base::Task<> Worker::storeState(std::string token) {
  std::optional<std::string> written;
  const auto change = [&](std::optional<Secrets>& stored) {
    if (!states_.contains(token)) return false;
    written = states_[token];
    return stored && std::exchange(stored->state, *written) != *written;
  };
  co_await site_.c.store.update(secretsKind, token, change, catalog::Wait::quorum);
  if (states_.contains(token) && states_[token] == written) states_.erase(token);
}

// Removes the instance's node from the cluster before its host disappears, so that it never counts
// against the quorum. This is the last check for data. Returns false if the node must stay.
bool Worker::releaseNode(const Pool& pool, const Instance& instance) {
  const std::optional<cluster::NodeView> node = site_.memberOf(instance);
  if (!node) return true;
  if (isLive(*node) && !survey(site_).canSpareNode()) return false;
  if (!pool.isForced && (!isLive(*node) || !contentsOf(site_, instance.node, 0).pin.empty()))
    return false;
  site_.c.agent.removeNode(node->id, true);
  return true;
}

base::Task<> Worker::destroy(Pool pool, Instance instance) {
  if (instance.token.empty()) co_return;  // the provider was never called
  // Until the token is revoked or expired, the host can still join. One that just did is left to
  // the planner, which finds its node by the used token.
  bool isUsed = false;
  const auto revoke = [&isUsed](std::optional<cluster::LimitedToken>& stored) {
    isUsed = stored && stored->usesLeft == 0;
    return stored && std::exchange(stored->expires, base::unixTime() - 1) >= base::unixTime();
  };
  co_await site_.c.whole.store.update(catalog::joinTokenKind, instance.token, revoke);
  if (isUsed && instance.node.empty() && base::unixTime() < instance.since + 60)
    throw providers::ProviderError("waiting for its node, which is joining", true);
  providers::Call call = Site::callOf(pool, "delete", deleteTimeout, [&](base::JsonWriter& json) {
    json.member("Name", instance.name).member("ID", instance.providerId);
    json.member("State", site_.secretsOf(instance).state);
  });
  co_await site_.providers.programs.run(std::move(call));
}

}  // namespace pools
