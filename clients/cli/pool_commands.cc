// docker drover pool.

#include <algorithm>
#include <cmath>
#include <ostream>

#include "base/size.h"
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

void writeInstallOptions(const Context& context, base::JsonWriter& json) {
  json.object("Install");
  for (const auto& [option, member] : {std::pair{"package", "Package"},
                                       {"sha256", "SHA256"},
                                       {"version", "Version"},
                                       {"advertise", "Advertise"}}) {
    if (context.has(option)) json.member(member, context.value(option));
  }
  if (context.has("set")) json.members("Settings", context.values("set"));
  if (context.has("no-docker")) json.member("NoDocker", true);
  if (context.has("container")) json.member("Container", true);
  json.endObject();
}

// Writes the members for the options that were given, and ends the object.
std::string poolBody(const Context& context, base::JsonWriter& json) {
  writeProviderOptions(context, json);
  json.object("Labels");
  for (const std::string& each : context.values("label-rm")) json.raw(each, "null");
  for (const std::string& each : context.values("label")) {
    const auto [key, value] = splitPair(each);
    json.member(key, value);
  }
  json.endObject();
  for (const auto& [option, member] : {std::pair{"min", "Min"}, {"max", "Max"}}) {
    if (context.has(option)) json.member(member, numberOption(context, option, 0));
  }
  if (context.has("cpu")) {
    std::string text = context.value("cpu");
    if (text.ends_with('%')) text.pop_back();
    const std::optional<int64_t> percent = parseInteger(text);
    if (!percent) throw UsageError("--cpu must be a percentage, such as 70");
    json.member("CPU", *percent);
  }
  if (context.has("cooldown")) json.member("Cooldown", context.value("cooldown"));
  if (context.has("node-cpus")) json.member("NodeNanoCPUs", nanoCpusOption(context));
  if (context.has("node-memory")) {
    const std::optional<int64_t> bytes = base::parseByteSize(context.value("node-memory"));
    if (!bytes) throw UsageError("--node-memory must be a size, such as 8g");
    json.member("NodeMemory", *bytes);
  }
  writeInstallOptions(context, json);
  return json.endObject().text();
}

int createPool(Context& context) {
  base::JsonWriter json;
  json.object().member("Name", context.operands[0]);
  context.client.post(poolRoute, poolBody(context, json));
  context.out << context.operands[0] << "\n";
  if (!context.has("package") && !context.has("version"))
    printWarnings(context, {"without --package, the hosts' image must have drover installed"});
  return exitSuccess;
}

int changePool(Context& context, const std::string& body) {
  for (const std::string& each : context.operands) {
    context.client.post(poolPath(each) + "/update", body);
    context.out << each << "\n";
  }
  return exitSuccess;
}

int updatePool(Context& context) {
  base::JsonWriter json;
  return changePool(context, poolBody(context, json.object()));
}

int listPools(Context& context) {
  const rapidjson::Document all = context.client.get(poolRoute);
  const auto nodes = [](const Json& each) {
    return textOf(each, "Ready") + "/" + textOf(each, "Size");
  };
  printList(context, base::elements(all),
            {{"NAME", field("Name")},
             {"PROVIDER", field("Provider")},
             {"NODES", nodes},
             {"MIN", field("Min")},
             {"MAX", field("Max")},
             {"STATE", field("State")},
             {"MESSAGE", field("Message"), 100}});
  return exitSuccess;
}

int inspectPool(Context& context) {
  const rapidjson::Document pool = context.client.get(poolPath(context.operands[0]));
  if (printedAsJson(context, pool)) return exitSuccess;
  const auto pairs = [&pool](const char* name) {
    Words all;
    for (const auto& [key, value] : base::textMap(pool, name))
      all.emplace_back(key).append("=").append(value);
    return joined(all);
  };
  Rows rows{{"Name:", textOf(pool, "Name")},
            {"State:", textOf(pool, "State")},
            {"Message:", textOf(pool, "Message")},
            {"Size:", textOf(pool, "Size") + " (min " + textOf(pool, "Min") + ", max " +
                          textOf(pool, "Max") + ")"},
            {"CPU:", base::number(pool, "CPU") > 0 ? textOf(pool, "CPU") + "%" : ""},
            {"Cooldown:", textOf(pool, "Cooldown")},
            {"Provider:", textOf(pool, "Provider")},
            {"Options:", pairs("Options")},
            {"Secret:", textOf(pool, "Secret")},
            {"Labels:", pairs("Labels")}};
  std::erase_if(rows, [](const Words& row) { return row[1].empty(); });
  for (Words& row : rows) row[1] = printable(row[1]);
  context.out << aligned(rows) << "\n";
  printList(context, base::elements(pool, "Instances"),
            {{"INSTANCE", field("Name")},
             {"STATE", field("State")},
             {"NODE", field("NodeName")},
             {"ADDRESS", field("Address")},
             {"MESSAGE", field("Message"), 200}});
  context.out << "\n";
  printList(context, base::elements(pool, "Decisions"),
            {{"TIME", [](const Json& each) { return dateOf(base::number(each, "Time")); }},
             {"ACTION", field("Action")},
             {"INSTANCE", field("Instance")},
             {"REASON", field("Reason"), 200}});
  return exitSuccess;
}

// Returns what the pool is doing, or an empty string if it has its size or is gone. Throws if it
// needs the user's help.
std::string poolProgress(Client& client, const std::string& name) {
  const rapidjson::Document all = client.get(poolRoute);
  for (const Json& pool : base::elements(all)) {
    if (base::text(pool, "Name") != name && base::text(pool, "ID") != name) continue;
    const std::string state = textOf(pool, "State"), message = textOf(pool, "Message");
    if (state == "ready") return {};
    // Earlier releases have only the message, and their wording cannot change.
    const bool isBlocked = base::member(pool, "Blocked") ? base::isTrue(pool, "Blocked")
                                                         : message.starts_with("cannot remove");
    if (state == "failing" || state == "paused" || isBlocked)
      throw std::runtime_error("pool " + name + (message.empty() ? " is paused" : ": " + message));
    const bool shrinks = base::elements(pool, "Instances").size() > base::number(pool, "Size");
    Words steps{shrinks ? "scaling in to " + textOf(pool, "Size")
                        : textOf(pool, "Ready") + " of " + textOf(pool, "Size") + " ready"};
    for (const Json& each : base::elements(pool, "Instances")) {
      if (base::text(each, "State") == "ready") continue;
      std::string& step = steps.emplace_back(textOf(each, "Name") + " " + textOf(each, "State"));
      if (!base::text(each, "Message").empty()) step += " (" + textOf(each, "Message") + ")";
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
  const rapidjson::Document pool =
      context.client.post(poolPath(name) + "/scale", R"({"Size":)" + wanted + "}");
  context.out << name << " scaled to " << wanted << "\n";
  if (static_cast<uint64_t>(size) > base::number(pool, "Min"))
    context.err << "Hosts above the minimum of " << textOf(pool, "Min")
                << " are deleted once idle for " << printable(textOf(pool, "Cooldown"))
                << ". To keep them: docker drover pool update " << name << " --min " << wanted
                << "\n";
  awaitPool(context, name);
  // A cancelled drain or pending tasks can have changed the size again.
  const std::string reached = textOf(context.client.get(poolPath(name)), "Size");
  if (reached != wanted)
    printWarnings(context, {"the pool's size is now " + reached +
                            "; for the reason, run: docker drover pool inspect " + name});
  return exitSuccess;
}

int removePool(Context& context) {
  const std::string& name = context.operands[0];
  const rapidjson::Document pool = context.client.get(poolPath(name));
  Words hosts;
  for (const Json& each : base::elements(pool, "Instances")) hosts.push_back(textOf(each, "Name"));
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
          {"pool pause",
           "POOL...",
           "Stop adding and removing hosts",
           {},
           [](Context& context) { return changePool(context, R"({"Paused":true})"); }},
          {"pool providers", "[NAME]", "List the providers of pools, or the options of one",
           listOptions(), [](Context& context) { return showProviders(context, "pool"); }},
          {"pool resume",
           "POOL...",
           "Resume a paused or failing pool",
           {},
           [](Context& context) { return changePool(context, R"({"Paused":false})"); }},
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
