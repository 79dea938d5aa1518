#include "ingress/haproxy/haproxy.h"

#include <pwd.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <optional>
#include <stdexcept>
#include <thread>
#include <utility>

#include "base/command.h"
#include "base/digest.h"
#include "base/hash.h"
#include "base/private_file.h"
#include "ingress/haproxy/guard_script.h"
#include "ingress/haproxy/haproxy_socket.h"
#include "ingress/ports/host_ports.h"

namespace ingress {
namespace {

using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

constexpr milliseconds reloadsWithin(10'000), reloadAgain(3'000), askEvery(5);

struct Files {
  explicit Files(const std::string& directory)
      : config(directory + "/haproxy.cfg"),
        candidate(directory + "/candidate.cfg"),
        socket(directory + "/haproxy.sock"),
        master(directory + "/master.sock"),
        challenge(directory + "/challenge.pem"),
        certificates(directory + "/certificates"),
        script(directory + "/guard.lua") {}
  std::string config, candidate, socket, master, challenge, certificates, script;
};

// What it does by now: the structure of its configuration. Nothing if it does not run.
std::optional<std::string> runningStructure(const Files& files) {
  std::optional<std::string> info = askHaproxy(files.socket, "show info");
  if (!info) return std::nullopt;
  constexpr std::string_view key = "description: ";
  size_t begin = info->find(key);
  if (begin == info->npos) return "";
  begin += key.size();
  return info->substr(begin, info->find('\n', begin) - begin);
}

// The ports that a structure names.
std::set<uint16_t> portsIn(const std::string& structure) {
  std::set<uint16_t> ports;
  for (size_t at = structure.find(' '); at != structure.npos; at = structure.find(' ', at + 1)) {
    uint16_t port = 0;
    std::from_chars(structure.data() + at + 1, structure.data() + structure.size(), port);
    ports.insert(port);
  }
  return ports;
}

// Leaves out entries whose ports somebody else has. `ours` are open already.
std::set<uint16_t> leaveTaken(BalancePlan& plan, const std::set<uint16_t>& ours) {
  std::set<uint16_t> taken = plan.ports();
  std::erase_if(taken, [&](uint16_t port) { return ours.contains(port); });
  if (taken.empty()) return taken;
  const HostPorts listening = hostPorts();
  std::erase_if(taken, [&](uint16_t port) { return !listening.contains({"tcp", port}); });
  auto isTaken = [&](const Entry& each) { return taken.contains(each.port); };
  for (Route& route : plan.routes) std::erase_if(route.entries, isTaken);
  std::erase_if(plan.opened, isTaken);
  return taken;
}

HaproxySettings settingsOf(const HaproxyOrder& order, const Files& files) {
  HaproxySettings settings;
  settings.socket = files.socket;
  const char* user = "haproxy";
  if (::geteuid() == 0 && ::getpwnam(user)) settings.user = user;
  settings.certificates = files.certificates;
  settings.innerKey = base::sha256("haproxy " + order.certificates.authority.key);
  settings.thumbprint = order.thumbprint;
  settings.webhooks = order.webhooks;
  settings.trusted = order.trusted;
  settings.accessLog = order.accessLog;
  settings.cookieKey = order.cookieKey;
  settings.script = files.script;
  settings.hasIpv6 = std::filesystem::exists("/proc/self/net/if_inet6");
  return settings;
}

// The line of which it complains: "... [candidate.cfg:12] : ..."; nothing if it names none.
std::optional<size_t> lineIn(const std::string& complaint, const std::string& file) {
  size_t at = complaint.find("[" + file + ":");
  if (at == complaint.npos) return std::nullopt;
  size_t line = 0;
  const char* begin = complaint.data() + at + file.size() + 2;
  std::from_chars(begin, complaint.data() + complaint.size(), line);
  return line == 0 ? std::nullopt : std::optional<size_t>(line - 1);
}

std::string firstAlert(const std::string& complaint) {
  size_t begin = complaint.find("[ALERT]");
  if (begin == complaint.npos) begin = 0;
  return complaint.substr(begin, complaint.find('\n', begin) - begin);
}

// Answers 503 for it. If HAProxy does not even take its rule it is as if there was none.
void refuse(Route& route, const std::string& why) {
  if (!route.problem.empty()) route.router.any.clear();
  route.problem = why;
}

void refuseAgain(BalancePlan& plan, const HaproxyDone& before, HaproxyDone& done) {
  for (Route& route : plan.routes) {
    auto known = before.refused.find(route.id);
    if (known == before.refused.end()) continue;
    const RefusedRoute& last = known->second;
    bool isSame =
        last.router == route.router && last.service == route.service && last.steps == route.steps;
    if (!isSame) continue;
    done.refused[route.id] = last;
    refuse(route, last.why);
  }
}

// The configuration without what HAProxy does not take: one bad label is in nobody else's way.
HaproxyConfig soundConfig(BalancePlan& plan, const AllSlots& slots, const HaproxySettings& settings,
                          const Files& files, HaproxyDone& done) {
  for (;;) {
    HaproxyConfig config = haproxyConfig(plan, slots, settings);
    base::writePrivateFile(files.candidate, config.text);
    base::CommandResult checked = base::runCommand({"haproxy", "-c", "-f", files.candidate});
    if (checked.status == 0) return config;
    std::string why = firstAlert(checked.err + checked.out);
    std::optional<size_t> line = lineIn(why, files.candidate);
    std::string id = line && *line < config.routeOfLine.size() ? config.routeOfLine[*line] : "";
    auto bad = std::find_if(plan.routes.begin(), plan.routes.end(), [&](const Route& each) {
      return each.id == id && !each.router.any.empty();
    });
    if (bad == plan.routes.end())
      throw std::runtime_error("HAProxy rejected its configuration: " + why);
    done.refused.try_emplace(id, RefusedRoute{bad->router, bad->service, bad->steps, why});
    refuse(*bad, why);
  }
}

// Whether it does so before `until`.
bool takesOver(const Files& files, const std::string& structure, Clock::time_point until) {
  while (runningStructure(files) != structure) {
    if (Clock::now() >= until) return false;
    std::this_thread::sleep_for(askEvery);
  }
  return true;
}

void start(const Files& files, const std::string& structure) {
  base::runOrThrow({"haproxy", "-D", "-W", "-S", files.master, "-f", files.config});
  if (!takesOver(files, structure, Clock::now() + reloadsWithin))
    throw std::runtime_error("HAProxy failed to start");
}

// Its master hears nobody for a moment after the reload before.
void reload(const Files& files, const std::string& structure) {
  for (Clock::time_point until = Clock::now() + reloadsWithin; Clock::now() < until;) {
    bool isAsked = askHaproxy(files.master, "reload").has_value();
    if (isAsked && takesOver(files, structure, Clock::now() + reloadAgain)) return;
    std::this_thread::sleep_for(askEvery);
  }
  throw std::runtime_error("HAProxy failed to load its new configuration");
}

// Waits for its end: a container may be waiting for its ports. Its master, the first process that
// it tells of, hears nobody for a moment after a reload.
void stop(const Files& files) {
  for (Clock::time_point until = Clock::now() + reloadsWithin; runningStructure(files);) {
    if (Clock::now() >= until) throw std::runtime_error("HAProxy failed to stop");
    const std::string processes = askHaproxy(files.master, "show proc").value_or("");
    pid_t master = 0;
    if (size_t line = processes.find('\n'); line != processes.npos)
      std::from_chars(processes.data() + line + 1, processes.data() + processes.size(), master);
    if (master > 1) ::kill(master, SIGTERM);
    std::this_thread::sleep_for(askEvery);
  }
}

// Its former worker lets go of them a moment after the next one has taken over.
void awaitClosed(const std::set<uint16_t>& before, const std::set<uint16_t>& kept) {
  const Clock::time_point until = Clock::now() + reloadAgain;
  for (uint16_t port : before) {
    while (!kept.contains(port) && hostPorts().contains({"tcp", port}) && Clock::now() < until)
      std::this_thread::sleep_for(askEvery);
  }
}

void keepFile(const std::string& path, std::string_view content) {
  if (fileContent(path) != content) base::writePrivateFile(path, content);
}

bool usesTls(const BalancePlan& plan) {
  auto hasOne = [](const std::vector<Entry>& entries) {
    return std::any_of(entries.begin(), entries.end(),
                       [](const Entry& each) { return each.kind == Entry::Kind::tls; });
  };
  return hasOne(plan.opened) ||
         std::any_of(plan.routes.begin(), plan.routes.end(),
                     [&](const Route& each) { return each.router.isTls || hasOne(each.entries); });
}

// The directory is droverd's own, and HAProxy's user has nothing to read there.
void writeCertificates(const HaproxyOrder& order, const Files& files, HaproxySettings& settings,
                       HaproxyDone& done) {
  done.certificates = collectCertificates(order.certificates, order.directory, done.certificates);
  if (!usesTls(order.plan)) return;
  const std::string list = certificateList(
      order.plan, done.certificates, order.certificates.authority, order.directory, done.problems);
  keepFile(files.certificates, list);
  settings.certificateState = base::hashOf(list + order.challenge);
  if (order.challenge.empty()) return;
  keepFile(files.challenge, order.challenge);
  settings.challenge = files.challenge;
}

void apply(HaproxyOrder& order, const HaproxyDone& before, HaproxyDone& done) {
  const Clock::time_point began = Clock::now();
  const Files files(order.directory);
  if (std::filesystem::create_directories(order.directory))
    std::filesystem::permissions(order.directory, std::filesystem::perms::owner_all);
  HaproxySettings settings = settingsOf(order, files);
  writeCertificates(order, files, settings, done);
  if (order.plan.hasGuards) keepFile(files.script, guardScript);
  std::optional<std::string> running = runningStructure(files);
  BalancePlan& plan = order.plan;
  done.taken = leaveTaken(plan, running ? portsIn(*running) : std::set<uint16_t>());
  if (plan.ports().empty()) {
    stop(files);
    if (running) awaitClosed(portsIn(*running), {});
    done.isRunning = false;
    return;
  }
  refuseAgain(plan, before, done);
  done.slots = placeServers(plan.routes, before.slots);
  auto setServers = [&](const AllSlots* known) {
    std::string complaint = tellHaproxy(files.socket, slotCommands(known, done.slots));
    if (!complaint.empty()) throw std::runtime_error("HAProxy: " + complaint);
    done.took = Clock::now() - began;
  };
  // Servers first: with thousands of them the text takes longer than all else.
  const bool isKnown = running == before.structure && order.hasSameRoutes &&
                       haveSamePlaces(before.slots, done.slots);
  if (isKnown) setServers(&before.slots);
  HaproxyConfig config = haproxyConfig(plan, done.slots, settings);
  if (running == config.structure) {
    // What is there after a restart of ours may be in other places.
    if (!isKnown) setServers(nullptr);
    if (!isKnown || before.slots != done.slots) base::writePrivateFile(files.config, config.text);
  } else {
    config = soundConfig(plan, done.slots, settings, files, done);
    base::writePrivateFile(files.config, config.text);
    (running ? reload : start)(files, config.structure);
    if (running) awaitClosed(portsIn(*running), plan.ports());
    done.reloads++;
    done.took = Clock::now() - began;
  }
  done.structure = config.structure;
  done.isRunning = true;
}

HaproxyDone carryOutOrder(HaproxyOrder order, HaproxyDone before) {
  HaproxyDone done;
  done.certificates = before.certificates;
  done.reloads = before.reloads;
  try {
    apply(order, before, done);
  } catch (const std::exception& failed) {
    done.fault = failed.what();
    done.structure.clear();
  }
  return done;
}

}  // namespace

std::string haproxyStatistics(const std::string& directory) {
  return askHaproxy(Files(directory).socket, "show stat").value_or("");
}

HaproxyControl hostHaproxy() {
  return carryOutOrder;
}

}  // namespace ingress
