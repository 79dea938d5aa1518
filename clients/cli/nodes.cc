#include "clients/cli/nodes.h"

#include <algorithm>
#include <filesystem>

#include "base/digest.h"

namespace cli {
namespace {

constexpr size_t maxPackage = 512 * 1024 * 1024;  // bytes
constexpr size_t maxJoinAddresses = 3;

}  // namespace

std::vector<NodeEntry> listNodes(Client& client, const std::string& user) {
  const rapidjson::Document list = client.get("/nodes");
  std::vector<NodeEntry> nodes;
  for (const Json& each : base::elements(list)) {
    const Json& status = base::child(each, "Status");
    NodeEntry node{textOf(each, "ID"), textOf(base::child(each, "Description"), "Hostname"),
                   textOf(status, "Addr"),
                   textOf(base::child(base::child(each, "Spec"), "Labels"), sshLabel),
                   base::text(status, "State") == "ready"};
    if (node.destination.empty())
      node.destination = (user.empty() ? "" : user + "@") + node.address;
    nodes.push_back(std::move(node));
  }
  std::ranges::sort(nodes, {}, &NodeEntry::name);
  return nodes;
}

NodeEntry nodeNamed(const std::vector<NodeEntry>& nodes, const std::string& name) {
  std::vector<NodeEntry> found;
  std::ranges::copy_if(nodes, std::back_inserter(found),
                       [&](const NodeEntry& each) { return each.id == name || each.name == name; });
  if (found.empty())
    throw std::runtime_error("node " + name + " not found; see \"docker node ls\"");
  if (found.size() > 1) throw std::runtime_error("several nodes are named " + name + "; use an ID");
  return found.front();
}

std::vector<Option> installOptions(std::initializer_list<Option> more) {
  std::vector<Option> options{
      {"--advertise", "ADDRESS", "IP address or interface on which the other nodes reach the host"},
      containerOption,
      {"--label", "KEY=VALUE", "Add a label to the node", true},
      {"--no-docker", "", "Install neither Docker Engine nor Compose"},
      {"--open-ports", "SUBNET", "Open the cluster's ports to this subnet in ufw or firewalld",
       true},
      packageOption,
      {"--set", "KEY=VALUE", "Write a setting to /etc/drover/droverd.yml", true},
      checksumOption,
      versionOption};
  options.insert(options.end(), more);
  std::ranges::sort(options, {}, &Option::name);
  return options;
}

Package packageOf(const Context& context) {
  const std::string named = context.value("package");
  std::string checksum = context.value("sha256");
  Package package;
  if (context.has("version")) package.arguments = {"--version", context.value("version")};
  if (context.has("container")) package.arguments.emplace_back("--container");
  if (named.starts_with("http://") || named.starts_with("https://")) {
    package.arguments.insert(package.arguments.end(), {"--package", named});
  } else if (std::filesystem::is_directory(named)) {
    package.path = named;
  } else if (!named.empty()) {
    package.path = named;
    // Without a published checksum, the file's own still shows that the upload is complete.
    const std::string own = base::sha256(readInput(named, maxPackage));
    const bool isPublished = ::access((named + ".sha256").c_str(), F_OK) == 0;
    if (checksum.empty())
      checksum = isPublished ? readInput(named + ".sha256", 4096).substr(0, own.size()) : own;
  }
  if (!checksum.empty()) package.arguments.insert(package.arguments.end(), {"--sha256", checksum});
  return package;
}

Words installerArguments(const Context& context) {
  Words arguments;
  if (context.has("advertise")) arguments = {"--advertise", context.value("advertise")};
  for (const std::string option : {"set", "open-ports"}) {
    for (const std::string& each : context.values(option))
      arguments.insert(arguments.end(), {"--" + option, each});
  }
  if (context.has("container")) arguments.emplace_back("--container");
  if (context.has("no-docker")) arguments.emplace_back("--no-docker");
  return arguments;
}

api::IssuedJoinToken createJoinToken(Client& client, const std::string& validFor, uint64_t uses,
                                     const Words& labels) {
  api::NewJoinToken asked{validFor, uses, {}};
  for (const std::string& each : labels) asked.labels.insert(splitPair(each));
  return client.post<api::IssuedJoinToken>("/drover/join-tokens", base::encodeRequest(asked));
}

Words joinArguments(const api::IssuedJoinToken& token) {
  Words arguments;
  for (const std::string& each : token.addresses) {
    if (arguments.size() < 2 * maxJoinAddresses)
      arguments.insert(arguments.end(), {"--join", each});
  }
  return arguments;
}

}  // namespace cli
