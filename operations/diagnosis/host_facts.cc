#include "operations/diagnosis/host_facts.h"

#include <fcntl.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/carried_program.h"
#include "base/command.h"
#include "base/fd.h"
#include "base/json.h"
#include "base/offload.h"
#include "cluster/catalog/node_client.h"
#include "docker/heads.h"
#include "operations/diagnosis/nat_rules.h"
#include "overlay/kernel/nft_exceptions.h"
#include "storage/worker/worker_image.h"

namespace diagnosis {
namespace {

bool isOnPath(const std::string& program) {
  const char* path = std::getenv("PATH");
  std::istringstream directories(path ? path : "/bin:/usr/bin");
  for (std::string each; std::getline(directories, each, ':');) {
    if (::access(each.append("/").append(program).c_str(), X_OK) == 0) return true;
  }
  return false;
}

std::string kernelSetting(const std::string& name) {
  std::string value;
  std::ifstream("/proc/sys/" + name) >> value;
  return value;
}

// droverd creates its state directory, so before the first start the nearest parent counts.
std::filesystem::path nearestExisting(std::filesystem::path path) {
  while (::access(path.c_str(), F_OK) != 0 && path.has_relative_path()) path = path.parent_path();
  return path.empty() ? "." : path;
}

std::string writeError(const std::filesystem::path& directory) {
  std::string name = directory / ".doctor-XXXXXX";
  const base::Fd file(::mkostemp(name.data(), O_CLOEXEC));
  const bool isWritten = file && ::write(file.get(), "x", 1) == 1;
  std::string error = isWritten ? "" : std::strerror(errno);
  if (file) ::unlink(name.c_str());
  return error;
}

// In a container, the host's /etc is at /etc/host.
std::vector<std::string> savedRulesets() {
  namespace fs = std::filesystem;
  std::error_code ignored;
  const fs::path etc = fs::exists("/etc/host/passwd", ignored) ? "/etc/host" : "/etc";
  std::vector<fs::path> files{etc / "nftables.conf", etc / "sysconfig/nftables.conf"};
  for (const char* directory : {"nftables", "nftables.d"}) {
    for (const fs::directory_entry& each : fs::directory_iterator(etc / directory, ignored))
      files.push_back(each.path());
  }
  std::vector<std::string> found;
  for (const fs::path& each : files) {
    if (!fs::is_regular_file(each, ignored)) continue;
    std::ifstream file(each);
    std::string line;
    while (std::getline(file, line) && !line.starts_with("table netdev drover")) continue;
    if (file) found.push_back("/etc" / each.lexically_relative(etc));
  }
  return found;
}

std::vector<std::string> tablesThatListClients() {
  std::vector<std::string> names;
  if (!isOnPath("nft")) return names;
  for (const overlay::NftTableName& each :
       overlay::filteringTables(base::runCommand({"nft", "--json", "list", "chains"}).out)) {
    const base::CommandResult table =
        base::runCommand({"nft", "--json", "--terse", "list", "table", each.family, each.name});
    if (overlay::listsClients(overlay::parseNftTable(table.out)))
      names.push_back(each.family + " " + each.name);
  }
  return names;
}

std::string natRules() {
  return isOnPath("iptables") ? base::runCommand({"iptables", "-w", "2", "-t", "nat", "-S"}).out
                              : "";
}

base::Task<std::vector<std::string>> findNetworksWithoutNat(docker::Engine& engine) {
  catalog::NodeReply reply;
  base::HttpCall call = base::httpGet("/networks", catalog::lookupTimeout, catalog::maxAnswer);
  co_await catalog::receive(reply, engine.call(std::move(call)));
  const std::string rules = co_await base::offload(engine.loop(), natRules);
  co_return networksWithoutNat(reply.body, rules);
}

// The engine deletes the rules of a network before it stops listing it.
base::Task<std::vector<std::string>> confirmNetworksWithoutNat(docker::Engine& engine) {
  std::vector<std::string> first = co_await findNetworksWithoutNat(engine);
  if (first.empty()) co_return first;
  co_await base::sleepFor(engine.loop(), base::milliseconds(1'000));
  const std::vector<std::string> second = co_await findNetworksWithoutNat(engine);
  std::erase_if(first,
                [&second](const auto& each) { return !std::ranges::contains(second, each); });
  co_return first;
}

HostFacts withSystemFacts(HostFacts facts, const std::string& engineDir,
                          const std::string& restic) {
  for (const char* each :
       {"nft", "wg", "wireguard-go", "haproxy", "dehydrated", "curl", "git", "ssh"}) {
    if (isOnPath(each)) facts.programs.insert(each);
  }
  if (base::carriedProgram("wireguard-go")) facts.programs.insert("wireguard-go");
  if (storage::findRestic(restic)) facts.programs.insert("restic");
  facts.tablesThatListClients = tablesThatListClients();
  facts.savedRulesets = savedRulesets();
  facts.forwardsPackets = kernelSetting("net/ipv4/ip_forward") == "1";
  facts.hasIpv6 = kernelSetting("net/ipv6/conf/default/disable_ipv6") == "0";
  facts.hasWireguardModule = ::access("/sys/module/wireguard", F_OK) == 0;
  facts.hasTunDevice = ::access("/dev/net/tun", F_OK) == 0;
  const std::filesystem::path stateDir = nearestExisting(facts.stateDir);
  facts.stateError = writeError(stateDir);
  for (const std::string& path : {stateDir.string(), engineDir}) {
    struct statvfs usage {};
    if (::statvfs(path.c_str(), &usage) != 0) continue;
    facts.disks.push_back({path, usage.f_bavail * usage.f_frsize, usage.f_blocks * usage.f_frsize,
                           usage.f_favail, usage.f_files});
  }
  return facts;
}

}  // namespace

base::Task<HostFacts> measureHost(docker::Engine& engine, std::string stateDir, Settings settings) {
  catalog::NodeReply reply;
  base::HttpCall call = base::httpGet("/info", catalog::lookupTimeout, catalog::maxAnswer);
  call.isProbe = true;
  co_await catalog::receive(reply, engine.call(std::move(call)));
  const rapidjson::Document info = base::parseJson(reply.body);
  const std::string_view swarm = base::text(base::child(info, "Swarm"), "LocalNodeState");
  HostFacts facts;
  facts.stateDir = std::move(stateDir);
  if (!reply.done) facts.engineError = reply.why();
  facts.engineVersion = base::text(info, "ServerVersion");
  facts.isEngineInSwarmMode = !swarm.empty() && swarm != "inactive";
  if (reply.done && !base::text(base::child(info, "FirewallBackend"), "Driver").starts_with("nft"))
    facts.networksWithoutNat = co_await confirmNetworksWithoutNat(engine);
  auto work = [facts, engineDir = std::string(base::text(info, "DockerRootDir")),
               restic = settings["storage_restic"]] {
    return withSystemFacts(facts, engineDir, restic);
  };
  co_return co_await base::offload(engine.loop(), std::move(work));
}

}  // namespace diagnosis
