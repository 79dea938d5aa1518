// docker drover pool.

#include <algorithm>
#include <cmath>
#include <ostream>

#include "base/size.h"
#include "clients/api/providers.h"
#include "clients/cli/provider_options.h"

namespace cli {
namespace {

constexpr const char* poolRoute = "/drover/pools";
// Longer than a create and a join can take together.
constexpr std::chrono::hours longestPoolWait(1);

std::string poolPath(const std::string& name) {
  return poolRoute + ("/" + escaped(name));
}

uint64_t nanoCpusOption(const Context& context) {
  const std::string text = context.value("node-cpus");
  char* end = nullptr;
  const double cpus = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || !std::isfinite(cpus) || cpus < 0 || cpus > 1e6)
    throw UsageError("--node-cpus must be a number of CPUs, such as 4");
  return static_cast<uint64_t>(std::llround(cpus * 1e9));
}

api::InstallOptionsChange installOptionsOf(const Context& context) {
  api::InstallOptionsChange install;
  install.package = givenText(context, "package");
  install.sha256 = givenText(context, "sha256");
  install.version = givenText(context, "version");
  install.advertise = givenText(context, "advertise");
  if (context.has("set")) install.settings = context.values("set");
  if (context.has("no-docker")) install.noDocker = true;
  if (context.has("container")) install.container = true;
  return install;
}

// Has the members for the options that were given.
api::PoolSpec poolSpec(const Context& context) {
  api::PoolSpec spec;
  static_cast<api::ProviderAccountChange&>(spec) = providerOptions(context);
  spec.labels = mapChanges(context, "label", "label-rm");
  spec.min = givenCount(context, "min");
  spec.max = givenCount(context, "max");
  if (context.has("cpu")) {
    std::string text = context.value("cpu");
    if (text.ends_with('%')) text.pop_back();
    const std::optional<int64_t> percent = parseInteger(text);
    if (!percent || *percent < 0) throw UsageError("--cpu must be a percentage, such as 70");
    spec.cpu = *percent;
  }
  spec.cooldown = givenText(context, "cooldown");
  if (context.has("node-cpus")) spec.nodeNanoCpus = nanoCpusOption(context);
  if (context.has("node-memory")) {
    const std::optional<int64_t> bytes = base::parseByteSize(context.value("node-memory"));
    if (!bytes) throw UsageError("--node-memory must be a size, such as 8g");
    spec.nodeMemory = *bytes;
  }
  spec.install = installOptionsOf(context);
  return spec;
}

int createPool(Context& context) {
  api::PoolSpec spec = poolSpec(context);
  spec.name = context.operands[0];
  context.client.post(poolRoute, base::encodeRequest(spec));
  context.out << context.operands[0] << "\n";
  if (!context.has("package") && !context.has("version"))
    printWarnings(context, {"without --package, the hosts' image must have drover installed"});
  return exitSuccess;
}

int changePool(Context& context, const api::PoolSpec& change) {
  for (const std::string& each : context.operands) {
    context.client.post(poolPath(each) + "/update", base::encodeRequest(change));
    context.out << each << "\n";
  }
  return exitSuccess;
}

int updatePool(Context& context) {
  return changePool(context, poolSpec(context));
}

template <bool isPaused>
int setPoolsPaused(Context& context) {
  api::PoolSpec change;
  change.isPaused = isPaused;
  return changePool(context, change);
}

int listPools(Context& context) {
  const auto all = context.client.get<std::vector<api::Pool>>(poolRoute);
  const auto nodes = [](const api::Pool& each) {
    return cellText(each.ready) + "/" + cellText(each.size);
  };
  printList(context, all.items(),
            {{"NAME", &api::Pool::name},
             {"PROVIDER", &api::Pool::provider},
             {"NODES", nodes},
             {"MIN", &api::Pool::min},
             {"MAX", &api::Pool::max},
             {"STATE", &api::Pool::state},
             {"MESSAGE", &api::Pool::message, 100}});
  return exitSuccess;
}

int inspectPool(Context& context) {
  const auto pool = context.client.get<api::Pool>(poolPath(context.operands[0]));
  if (printedAsJson(context, pool.sent)) return exitSuccess;
  const std::string range = " (min " + cellText(pool.min) + ", max " + cellText(pool.max) + ")";
  context.out << detailsText({{"Name", pool.name},
                              {"State", pool.state},
                              {"Message", pool.message},
                              {"Size", cellText(pool.size) + range},
                              {"CPU", pool.cpu > 0 ? cellText(pool.cpu) + "%" : ""},
                              {"Cooldown", pool.cooldown},
                              {"Provider", pool.provider},
                              {"Options", cellText(pool.options)},
                              {"Secret", pool.secret},
                              {"Labels", cellText(pool.labels)}})
              << "\n";
  using Instance = api::PoolInstance;
  printList(context, pool.items(pool.instances),
            {{"INSTANCE", &Instance::name},
             {"STATE", &Instance::state},
             {"NODE", &Instance::nodeName},
             {"ADDRESS", &Instance::address},
             {"MESSAGE", &Instance::message, 200}});
  context.out << "\n";
  using Decision = api::PoolDecision;
  printList(context, pool.items(pool.decisions),
            {{"TIME", [](const Decision& each) { return dateOf(each.time); }},
             {"ACTION", &Decision::action},
             {"INSTANCE", &Decision::instance},
             {"REASON", &Decision::reason, 200}});
  return exitSuccess;
}

// Returns what the pool is doing, or an empty string if it has its size or is gone. Throws if it
// needs the user's help.
std::string poolProgress(Client& client, const std::string& name) {
  const auto all = client.get<std::vector<api::Pool>>(poolRoute);
  for (const api::Pool& pool : all) {
    if (pool.name != name && pool.id != name) continue;
    const std::string state = pool.state, message = pool.message;
    if (state == "ready") return {};
    if (state == "failing" || state == "paused" || pool.isBlocked)
      throw std::runtime_error("pool " + name + (message.empty() ? " is paused" : ": " + message));
    const bool shrinks = pool.instances.size() > pool.size;
    Words steps{shrinks ? "scaling in to " + cellText(pool.size)
                        : cellText(pool.ready) + " of " + cellText(pool.size) + " ready"};
    for (const api::PoolInstance& each : pool.instances) {
      if (each.state == "ready") continue;
      std::string& step = steps.emplace_back(each.name + " " + each.state);
      if (!each.message.empty()) step += " (" + each.message + ")";
    }
    if (!message.empty()) steps.push_back(message);
    return printable(joined(steps, "; "));
  }
  return {};
}

void awaitPool(Context& context, const std::string& name) {
  if (!context.has("detach"))
    waitUntil(context, longestPoolWait, [&] { return poolProgress(context.client, name); });
}

int scalePool(Context& context) {
  const std::string& operand = context.operands[0];
  const size_t equals = operand.find('=');
  const int64_t size =
      equals == operand.npos ? -1 : parseInteger(operand.substr(equals + 1)).value_or(-1);
  if (size < 0) throw UsageError("name a pool and its size, such as workers=3");
  const std::string name = operand.substr(0, equals), wanted = std::to_string(size);
  const auto pool = context.client.post<api::Pool>(poolPath(name) + "/scale",
                                                   base::encodeRequest(api::PoolSize{size}));
  context.out << name << " scaled to " << wanted << "\n";
  if (static_cast<uint64_t>(size) > pool.min)
    context.err << "Hosts above the minimum of " << cellText(pool.min)
                << " are deleted once idle for " << printable(pool.cooldown)
                << ". To keep them: docker drover pool update " << name << " --min " << wanted
                << "\n";
  awaitPool(context, name);
  // A cancelled drain or pending tasks can have changed the size again.
  const std::string reached = cellText(context.client.get<api::Pool>(poolPath(name)).size);
  if (reached != wanted)
    printWarnings(context, {"the pool's size is now " + reached +
                            "; for the reason, run: docker drover pool inspect " + name});
  return exitSuccess;
}

int removePool(Context& context) {
  const std::string& name = context.operands[0];
  const auto pool = context.client.get<api::Pool>(poolPath(name));
  Words hosts;
  for (const api::PoolInstance& each : pool.instances) hosts.push_back(each.name);
  const bool abandons = context.has("abandon");
  const char* query = abandons ? "?abandon=1" : context.has("force") ? "?force=1" : "";
  context.client.call({"DELETE", poolPath(name) + query});
  if (abandons && !hosts.empty())
    printWarnings(context, {"these hosts stay at the provider: " + joined(hosts)});
  awaitPool(context, name);
  context.out << name << "\n";
  return exitSuccess;
}

std::vector<Option> poolOptions(std::initializer_list<Option> more) {
  std::vector<Option> options{
      {"--advertise", "INTERFACE", "Interface on which the other nodes reach a new host"},
      {"--container", "", "Run droverd as a container on new hosts"},
      {"--cooldown", "DURATION", "How long a node is idle before it is removed (default 10m)"},
      {"--cpu", "PERCENT", "Add a host when CPU use stays above this for five minutes"},
      {"--label", "KEY=VALUE", "Add a label to new nodes", true},
      {"--max", "NUMBER", "Maximum number of hosts (default 10)"},
      {"--min", "NUMBER", "Minimum number of hosts (default 0)"},
      {"--no-docker", "", "Install neither Docker Engine nor Compose"},
      {"--node-cpus", "NUMBER", "CPUs of a host, for use until the first one has joined"},
      {"--node-memory", "SIZE", "Memory of a host, for use until the first one has joined"},
      providerOptOption,
      {"--package", "URL", "The package of drover that new hosts download"},
      providerSecretOption,
      {"--set", "KEY=VALUE", "Write a setting to /etc/drover/droverd.yml on new hosts", true},
      {"--sha256", "HEX", "The package's checksum (default: the one in URL.sha256)"},
      {"--version", "VERSION", "Download this version instead of --package"}};
  options.insert(options.end(), more);
  std::ranges::sort(options, {}, &Option::name);
  return options;
}

}  // namespace

Commands poolCommands() {
  constexpr Option detach{"-d,--detach", "", "Do not wait for the hosts"};
  return {{"pool create", "NAME", "Create a node pool", poolOptions({providerOption}), createPool},
          {"pool inspect",
           "POOL",
           "Show a pool, its instances and its last decisions",
           {formatOption},
           inspectPool},
          {"pool ls", "", "List node pools", listOptions(), listPools},
          {"pool pause", "POOL...", "Stop adding and removing hosts", {}, setPoolsPaused<true>},
          {"pool providers", "[NAME]", "List the providers of pools, or the options of one",
           listOptions(), [](Context& context) { return showProviders(context, "pool"); }},
          {"pool resume", "POOL...", "Resume a paused or failing pool", {}, setPoolsPaused<false>},
          {"pool rm",
           "POOL",
           "Drain and delete a pool's hosts, and remove the pool",
           {{"--abandon", "", "Keep the hosts, and remove only the pool"},
            detach,
            {"-f,--force", "", "Also delete hosts that have volumes or immovable containers"}},
           removePool},
          {"pool scale", "POOL=NUMBER", "Set the number of a pool's hosts", {detach}, scalePool},
          {"pool update", "POOL", "Change a pool; existing hosts stay as they are",
           poolOptions({{"--label-rm", "KEY", "Remove a label", true}, providerOptRemoveOption}),
           updatePool}};
}

}  // namespace cli
