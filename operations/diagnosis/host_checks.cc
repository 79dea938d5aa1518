#include "operations/diagnosis/host_checks.h"

#include "docker/version.h"

namespace diagnosis {
namespace {

constexpr uint64_t mebibyte = 1024 * 1024;
constexpr int64_t secondsPerDay = 24 * 3600;

bool isEnabled(const Settings& settings, const char* name) {
  const auto found = settings.find(name);
  return found != settings.end() && !found->second.empty() && found->second != "off";
}

// Adds the line for a check that has found nothing.
Findings orPassed(Findings found, const char* check, const char* message) {
  if (found.empty()) found.push_back(ok(check, message));
  return found;
}

Finding checkEngine(const HostFacts& facts) {
  if (!facts.engineError.empty())
    return failure("engine", "Docker Engine does not respond: " + facts.engineError,
                   "run \"systemctl restart docker\", and read \"journalctl -u docker\"");
  const std::string engine = "Docker Engine " + facts.engineVersion;
  if (facts.isEngineInSwarmMode)
    return failure("engine", engine + " is in swarm mode, which drover replaces",
                   "run \"docker -H unix:///var/run/docker.sock swarm leave --force\" on the host");
  if (docker::isOlderVersion(facts.engineVersion, "20.10"))
    return failure("engine", engine + " is older than 20.10", "upgrade Docker Engine");
  return ok("engine", engine + " responds");
}

Findings checkPrograms(const HostFacts& facts, const Settings& settings) {
  const bool overlays = isEnabled(settings, "overlay_networks");
  const struct {
    const char *program, *package, *purpose;
    bool isNeeded;
    Severity severity;
  } needs[] = {
      {"nft", "nftables", "overlay networks and published ports", overlays, Severity::failure},
      {"wg", "wireguard-tools", "encrypted networks",
       overlays && isEnabled(settings, "network_encryption"), Severity::failure},
      {"haproxy", "haproxy", "HTTP routes", overlays && isEnabled(settings, "lb_entrypoints"),
       Severity::warning},
      {"dehydrated", "dehydrated", "ACME certificates", isEnabled(settings, "acme_server"),
       Severity::failure},
      {"restic", "restic, version 0.17.1 or later", "snapshots, replicas and backups", true,
       Severity::warning},
      {"git", "git", "stacks from Git", true, Severity::warning},
      {"ssh", "openssh-client", "SFTP backup targets and Git over ssh", true, Severity::warning},
      {"curl", "curl", "notifications and registry checks", true, Severity::warning}};
  Findings found;
  for (const auto& each : needs) {
    if (!each.isNeeded || facts.programs.contains(each.program)) continue;
    found.push_back(
        {"programs", each.severity,
         std::string(each.program) + " is not installed, but " + each.purpose + " need it",
         std::string("install the package ") + each.package});
  }
  return orPassed(std::move(found), "programs", "all required programs are installed");
}

Findings checkKernel(const HostFacts& facts, const Settings& settings) {
  Findings found;
  if (!isEnabled(settings, "overlay_networks")) return found;
  if (!facts.forwardsPackets)
    found.push_back(
        failure("kernel", "IPv4 forwarding is off, so containers are unreachable",
                "run \"sysctl -w net.ipv4.ip_forward=1\", and keep it in /etc/sysctl.d"));
  if (!facts.hasIpv6)
    found.push_back(failure("kernel", "IPv6 is disabled, but the mesh uses it inside its tunnels",
                            "run \"sysctl -w net.ipv6.conf.default.disable_ipv6=0\", remove "
                            "ipv6.disable=1 from the boot options, and restart droverd"));
  const bool hasFallback = facts.hasTunDevice && facts.programs.contains("wireguard-go");
  if (isEnabled(settings, "network_encryption") && !facts.hasWireguardModule && !hasFallback)
    found.push_back(
        warning("kernel", "the WireGuard module is not loaded, and wireguard-go cannot run",
                "run \"modprobe wireguard\", or provide wireguard-go and /dev/net/tun"));
  return orPassed(std::move(found), "kernel", "forwarding, IPv6 and tunnels are available");
}

Findings checkFirewall(const HostFacts& facts) {
  Findings found;
  std::string names;
  for (const std::string& each : facts.networksWithoutNat)
    names.append(names.empty() ? "" : ", ").append(each);
  if (!names.empty())
    found.push_back(failure("firewall",
                            "another program has deleted the NAT rules of these networks, so their "
                            "containers cannot reach other machines: " +
                                names,
                            "run \"systemctl restart docker\", and do not restore saved iptables "
                            "rules while Docker runs"));
  for (const std::string& each : facts.tablesThatListClients)
    found.push_back(ok("firewall", "table " + each +
                                       " lists the clients of published ports in its rules for "
                                       "translated connections, so droverd admits "
                                       "no others to any of them"));
  for (const std::string& each : facts.savedRulesets)
    found.push_back(warning("firewall",
                            each + " has a copy of drover's tables, which cannot load at boot, so "
                                   "the host will start without its firewall",
                            "keep only your own tables in that file"));
  return found;
}

// A share alone would flag a large disk that still has room for many images.
Findings checkDisks(const HostFacts& facts) {
  Findings found;
  for (const DiskUsage& disk : facts.disks) {
    const std::string remedy = "free space on the file system of " + disk.path +
                               ", for example with \"docker system prune\"";
    if (disk.freeBytes < 100 * mebibyte ||
        (disk.freeBytes < disk.bytes / 10 && disk.freeBytes < 10'240 * mebibyte))
      found.push_back(
          {"disk", disk.freeBytes < 100 * mebibyte ? Severity::failure : Severity::warning,
           disk.path + " has " + std::to_string(disk.freeBytes / mebibyte) + " MiB free", remedy});
    if (disk.inodes > 0 && disk.freeInodes < std::max<uint64_t>(disk.inodes / 20, 1000))
      found.push_back({"disk", disk.freeInodes < 1000 ? Severity::failure : Severity::warning,
                       disk.path + " has " + std::to_string(disk.freeInodes) + " free inodes",
                       remedy});
  }
  return orPassed(std::move(found), "disk", "enough space and inodes are free");
}

Finding checkState(const HostFacts& facts) {
  if (facts.stateError.empty()) return ok("state", "the state directory is writable");
  return failure("state", "cannot write to " + facts.stateDir + ": " + facts.stateError,
                 "free space there, or make the directory writable for droverd");
}

}  // namespace

Findings checkHost(const HostFacts& facts, const Settings& settings) {
  Findings all{checkEngine(facts)};
  append(all, checkPrograms(facts, settings));
  append(all, checkKernel(facts, settings));
  append(all, checkFirewall(facts));
  append(all, checkDisks(facts));
  all.push_back(checkState(facts));
  return all;
}

Findings checkCertificates(int64_t nodeCertificateEnd, const std::map<std::string, int64_t>& ends,
                           int64_t now) {
  Findings found;
  if (nodeCertificateEnd <= now)
    found.push_back(failure("certificates", "the node's certificate has expired",
                            "correct the host's clock, and restart droverd to renew it"));
  for (const auto& [name, end] : ends) {
    const std::string remedy =
        "replace it with \"docker drover cert add\", or read the ACME state in \"docker drover "
        "cert ls\"";
    if (end <= now) {
      found.push_back(failure("certificates", "certificate " + name + " has expired", remedy));
    } else if (end < now + 14 * secondsPerDay) {
      found.push_back(warning("certificates",
                              "certificate " + name + " expires in less than " +
                                  std::to_string((end - now) / secondsPerDay + 1) + " days",
                              remedy));
    }
  }
  return orPassed(std::move(found), "certificates", "no certificate is about to expire");
}

Findings checkSubnets(const std::vector<std::pair<overlay::Subnet, std::string>>& subnets,
                      const std::vector<overlay::MeshFacts::Route>& routes) {
  Findings found;
  for (const auto& [subnet, network] : subnets) {
    for (const overlay::MeshFacts::Route& route : routes) {
      if (!subnet.overlaps(route.to)) continue;
      found.push_back(
          failure("subnets",
                  "network " + network + " (" + subnet.text() + ") overlaps the route to " +
                      route.to.text() + " on " + route.interface,
                  "recreate the network with another --subnet, or change network_pool"));
    }
  }
  return orPassed(std::move(found), "subnets", "no network overlaps a route of the host");
}

}  // namespace diagnosis
