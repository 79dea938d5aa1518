#include "diagnosis/host_facts.h"

#include <fcntl.h>
#include <sys/statvfs.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/fd.h"
#include "base/json.h"
#include "base/offload.h"
#include "catalog/node_client.h"
#include "docker/heads.h"
#include "overlay/kernel/kernel_plan.h"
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

HostFacts withSystemFacts(HostFacts facts, const std::string& engineDir,
                          const std::string& restic) {
  for (const char* each :
       {"nft", "wg", "wireguard-go", "haproxy", "dehydrated", "curl", "git", "ssh"}) {
    if (isOnPath(each)) facts.programs.insert(each);
  }
  if (overlay::bundledWireguardGo()) facts.programs.insert("wireguard-go");
  if (storage::findRestic(restic)) facts.programs.insert("restic");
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
  auto work = [facts, engineDir = std::string(base::text(info, "DockerRootDir")),
               restic = settings["storage_restic"]] {
    return withSystemFacts(facts, engineDir, restic);
  };
  co_return co_await base::offload(engine.loop(), std::move(work));
}

}  // namespace diagnosis
