// node init, add, join-command and token, and the table of all node commands.

#include <algorithm>
#include <future>
#include <list>
#include <ostream>

#include "base/command.h"
#include "clients/api/nodes.h"
#include "clients/cli/installer.h"
#include "clients/cli/nodes.h"

namespace cli {
namespace {

constexpr const char* droverSocket = "/run/drover/docker.sock";

Words argumentsFor(const Context& context, const SshHost& host) {
  Words arguments = installerArguments(context);
  for (const std::string& each : context.values("label"))
    arguments.insert(arguments.end(), {"--label", each});
  arguments.insert(arguments.end(), {"--label", std::string(sshLabel) + "=" + host.destination()});
  return arguments;
}

base::CommandResult runDocker(const Context& context, const Words& arguments) {
  Words command = context.client.endpoint().docker;
  command.insert(command.end(), arguments.begin(), arguments.end());
  return base::runCommand(command);
}

std::string sshUrl(const std::string& destination) {
  return destination.starts_with("ssh://") ? destination : "ssh://" + destination;
}

// Returns whether the context exists. Throws if it leads elsewhere.
bool hasContext(const Context& context, const std::string& name, const std::string& url) {
  const base::CommandResult found = runDocker(
      context, {"context", "inspect", "--format", "{{.Endpoints.docker.Host}}", "--", name});
  if (found.status != 0) return false;
  if (found.out == url + "\n" || found.out == url + droverSocket + "\n") return true;
  throw std::runtime_error("the Docker context " + name +
                           " exists and leads to another host; choose a name with --name");
}

int initNode(Context& context) {
  const Package package = packageOf(context);
  const std::string name = context.value("name", "drover"), url = sshUrl(context.operands[0]);
  const bool exists = hasContext(context, name, url);
  SshHost host(context.operands[0]);
  Words arguments = argumentsFor(context, host);
  arguments.emplace_back("--init");
  if (context.has("no-web")) arguments.emplace_back("--no-web");
  // A host with several interfaces cannot choose by itself, but this address is known to work.
  const bool isLoopback = host.address().starts_with("127.") || host.address() == "::1";
  if (!context.has("advertise") && !host.address().empty() && !isLoopback)
    arguments.insert(arguments.end(), {"--advertise", host.address()});
  host.upload(package);
  host.install(arguments);

  // Docker CLI 20.10 takes no socket in the URL. It uses the host's context, which is drover too.
  base::CommandResult created;
  for (const std::string& each : {url + droverSocket, url}) {
    if (exists) break;
    created = runDocker(context, {"context", "create", "--docker", "host=" + each, "--", name});
    if (created.status == 0) break;
  }
  if (created.status != 0)
    throw std::runtime_error("cannot create the Docker context: " + created.err);
  context.out << name << "\n";
  context.err << "The cluster is ready. To use it, run: docker context use " << name << "\n";
  return exitSuccess;
}

std::string nodeNameOf(const Context& context, const SshHost& host) {
  for (const std::string& each : context.values("set")) {
    if (each.starts_with("name=")) return splitPair(each).second;
  }
  return host.hostname();
}

// A name that is taken is fine only if this very host is that node already.
void checkNames(Context& context, std::list<SshHost>& hosts) {
  const std::vector<NodeEntry> nodes = listNodes(context.client);
  Words names;
  for (SshHost& host : hosts) {
    const std::string name = nodeNameOf(context, host);
    const auto taken = std::ranges::find(nodes, name, &NodeEntry::name);
    const Words readId{"sh", "-c", "docker -H unix://$0 info --format {{.Swarm.NodeID}} || true",
                       droverSocket};
    if (std::ranges::contains(names, name) ||
        (taken != nodes.end() && host.runAsRoot(readId).find(taken->id) == std::string::npos))
      throw std::runtime_error("cannot add " + host.destination() + ": another node is named " +
                               printable(name) +
                               "; change the host name, pass --set name=NAME, or remove that node");
    names.push_back(name);
  }
}

// Waits for all hosts, and then throws the first error.
void inParallel(std::list<SshHost>& hosts, const std::function<void(SshHost&)>& work) {
  std::vector<std::future<void>> results;
  for (SshHost& host : hosts)
    results.push_back(std::async(std::launch::async, work, std::ref(host)));
  for (std::future<void>& each : results) each.get();
}

int addNodes(Context& context) {
  const Package package = packageOf(context);
  listNodes(context.client);  // fails early without a cluster
  std::list<SshHost> hosts;
  for (const std::string& each : context.operands) hosts.emplace_back(each);
  checkNames(context, hosts);

  const api::IssuedJoinToken token =
      createJoinToken(context.client, "1h", hosts.size(), context.values("label"));
  auto install = [&](SshHost& host, const Words& more) {
    Words arguments = argumentsFor(context, host);
    for (const Words& each : {joinArguments(token), more})
      arguments.insert(arguments.end(), each.begin(), each.end());
    host.install(arguments, {{"--token-file", token.token}});
  };
  auto revoke = [&] {
    context.client.disconnect();  // it may have been idle for longer than droverd allows
    context.client.send({"DELETE", "/drover/join-tokens/" + token.id});
  };
  try {
    // No host is changed until all of them have passed the checks.
    inParallel(hosts, [&](SshHost& host) {
      host.upload(package);
      if (hosts.size() > 1) install(host, {"--dry-run"});
    });
    inParallel(hosts, [&](SshHost& host) { install(host, {}); });
  } catch (const std::exception&) {
    revoke();
    throw;
  }
  revoke();
  for (const SshHost& host : hosts) context.out << printable(nodeNameOf(context, host)) << "\n";
  return exitSuccess;
}

int printJoinCommand(Context& context) {
  const std::string format = context.value("format", "sh");
  if (format != "sh" && format != "cloud-init")
    throw UsageError("--format must be sh or cloud-init");
  Words arguments = installerArguments(context);
  for (const char* option : {"package", "sha256", "version"}) {
    if (context.has(option))
      arguments.insert(arguments.end(), {std::string("--") + option, context.value(option)});
  }
  const api::IssuedJoinToken token =
      createJoinToken(context.client, context.value("valid-for", "1h"),
                      givenCount(context, "uses").value_or(1), context.values("label"));
  for (std::string& each : joinArguments(token)) arguments.push_back(std::move(each));
  const std::string text =
      format == "sh" ? joinScript(arguments, token.token) : joinUserData(arguments, token.token);
  context.out << text;
  if (format != "sh" && text.size() > 16 * 1024)
    context.err << "Warning: some providers accept only 16 KiB of user data. If yours does, "
                   "compress it with gzip, which cloud-init reads too.\n";
  context.err << "The join token in this output expires at " << dateOf(token.expires) << ".\n";
  return exitSuccess;
}

int listTokens(Context& context) {
  const auto tokens = context.client.get<std::vector<api::JoinToken>>("/drover/join-tokens");
  printList(context, tokens.items(),
            {{"ID", &api::JoinToken::id},
             {"EXPIRES", [](const api::JoinToken& token) { return dateOf(token.expires); }},
             {"USES", &api::JoinToken::usesLeft},
             {"LABELS", &api::JoinToken::labels}});
  return exitSuccess;
}

int revokeTokens(Context& context) {
  for (const std::string& each : context.operands) {
    context.client.call({"DELETE", "/drover/join-tokens/" + escaped(each)});
    context.out << each << "\n";
  }
  return exitSuccess;
}

int setAddress(Context& context) {
  const api::AddressChange change{context.operands.empty() ? "" : context.operands[0],
                                  context.value("data-path-addr"), context.values("peer"),
                                  context.has("force")};
  const auto set =
      context.client.post<api::NodeAddresses>("/drover/node/address", base::encodeRequest(change));
  context.out << set.address << "\n";
  if (!set.dataPath.empty()) context.err << "Container traffic uses " << set.dataPath << "\n";
  for (const NodeEntry& each : listNodes(context.client)) {
    if (!each.isReady)
      context.err << "Warning: node " << printable(each.name) << " is not reachable at "
                  << each.address << "; if it has moved, pass its new address with --peer\n";
  }
  return exitSuccess;
}

}  // namespace

Commands nodeCommands() {
  return {{"node init", "HOST",
           "Install drover on [USER@]HOST over ssh, create a cluster there, and create a Docker "
           "context for it",
           installOptions({{"--name", "NAME", "Name of the Docker context (default drover)"},
                           {"--no-web", "", "Leave the web listener off, and create no user"}}),
           initNode},
          {"node add", "HOST...",
           "Install drover on each [USER@]HOST over ssh, and join it to the cluster",
           installOptions(), addNodes},
          {"node join-command", "",
           "Print a script or cloud-init user data that joins a host with a limited token",
           installOptions({{"--format", "KIND", "sh (default) or cloud-init"},
                           {"--uses", "NUMBER", "Number of hosts that may join (default 1)"},
                           {"--valid-for", "DURATION", "Lifetime of the token (default 1h)"}}),
           printJoinCommand},
          {"node remove",
           "NODE",
           "Drain a node, make it leave over ssh, and remove it",
           {forceOption,
            {"--timeout", "SECONDS", "How long to wait for the drain (default 300)"},
            sshUserOption},
           removeNode},
          {"node upgrade",
           "[NODE...]",
           "Upgrade drover over ssh, one node at a time, while containers keep running",
           {containerOption, packageOption, checksumOption, sshUserOption, versionOption},
           upgradeNodes},
          {"node set-address",
           "[ADDRESS]",
           "Change the IP address or interface of the node that receives the command",
           {{"--data-path-addr", "ADDRESS", "Also change the address for container traffic"},
            {"--force", "", "Do not test whether the other nodes reach the address"},
            {"--peer", "ADDRESS", "The new address of another node that has moved too", true}},
           setAddress},
          {"node token ls", "", "List limited join tokens", listOptions(), listTokens},
          {"node token rm", "ID...", "Revoke limited join tokens", {}, revokeTokens}};
}

}  // namespace cli
