#include "ingress/haproxy/haproxy.h"

#include <netinet/in.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <optional>
#include <stdexcept>
#include <thread>
#include <utility>

#include "base/carried_program.h"
#include "base/command.h"
#include "base/digest.h"
#include "base/fd.h"
#include "base/private_file.h"
#include "base/program_version.h"
#include "ingress/haproxy/guard_script.h"
#include "ingress/haproxy/haproxy_socket.h"
#include "ingress/haproxy/old_workers.h"
#include "ingress/haproxy/orphans.h"
#include "ingress/haproxy/postgres_script.h"
#include "ingress/haproxy/runtime_updates.h"
#include "ingress/ports/host_ports.h"

namespace ingress {
namespace {

using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

constexpr milliseconds reloadsWithin(10'000), reloadAgain(3'000), askEvery(5);
// Old workers keep their threads, which count against the TasksMax of droverd's unit.
constexpr int maxThreads = 8;
constexpr std::string_view showBackends = "show stat -1 2 -1", showServers = "show stat -1 4 -1";

struct Files {
  explicit Files(const std::string& directory)
      : config(directory + "/haproxy.cfg"),
        candidate(directory + "/candidate.cfg"),
        socket(directory + "/haproxy.sock"),
        master(directory + "/master.sock"),
        challenge(directory + "/challenge.pem"),
        certificates(directory + "/certificates"),
        script(directory + "/guard.lua"),
        layout(directory + "/layout.json"),
        tables(directory + "/tables") {}
  std::string config, candidate, socket, master, challenge, certificates, script, layout, tables;
};

// What it does by now: the structure of its configuration. Nothing if it does not respond.
std::optional<std::string> runningStructure(const Files& files) {
  std::optional<std::string> info = askHaproxy(files.socket, "show info");
  if (!info || info->empty()) return std::nullopt;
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

// A socket that does not listen, such as an outgoing connection, can hold a port too. HAProxy
// pauses all of its listeners while it retries such a port.
bool isPortBound(uint16_t port) {
  const base::Fd trial(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int on = 1;
  ::setsockopt(trial.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  return ::bind(trial.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
         errno == EADDRINUSE;
}

// Leaves out entries whose ports somebody else has. `ours` are open already.
std::set<uint16_t> leaveTaken(BalancePlan& plan, const std::set<uint16_t>& ours) {
  std::set<uint16_t> taken = plan.ports();
  std::erase_if(taken, [&](uint16_t port) { return ours.contains(port); });
  if (taken.empty()) return taken;
  const HostPorts listening = hostPorts();
  std::erase_if(taken, [&](uint16_t port) {
    return !listening.contains({"tcp", port}) && !isPortBound(port);
  });
  auto isTaken = [&](const Entry& each) { return taken.contains(each.port); };
  for (Route& route : plan.routes) std::erase_if(route.entries, isTaken);
  std::erase_if(plan.opened, isTaken);
  return taken;
}

// The configuration needs HAProxy 2.6, and Ubuntu 22.04 and early releases of RHEL 9 have 2.4. A
// later one of the host is preferred, because it gets the distribution's updates.
std::string haproxyProgram() {
  const std::optional<std::string> carried = base::carriedProgram("haproxy");
  return carried && base::programVersion({"haproxy", "-v"}) < std::array{2, 6, 0} ? *carried
                                                                                  : "haproxy";
}

unsigned workerThreads() {
  cpu_set_t usable;
  if (::sched_getaffinity(0, sizeof usable, &usable) != 0) return maxThreads;
  return static_cast<unsigned>(std::min(CPU_COUNT(&usable), maxThreads));
}

void keepFile(const std::string& path, std::string_view content) {
  if (fileContent(path) != content) base::writePrivateFile(path, content);
}

void writeTables(const Files& files, const RouteTables& tables) {
  std::filesystem::create_directories(files.tables);
  for (const auto& [name, rows] : tables) keepFile(files.tables + "/" + name, rows);
  for (const auto& each : std::filesystem::directory_iterator(files.tables)) {
    if (!tables.contains(each.path().filename())) std::filesystem::remove(each.path());
  }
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
  settings.challenge = files.challenge;
  settings.tables = files.tables;
  settings.threads = workerThreads();
  settings.maxConnections = order.maxConnections;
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
    if (last.isRuleRefused) route.router.any.clear();
  }
}

AllSlots slotsIn(const Layout& layout, const BalancePlan& plan, const AllSlots& before) {
  std::optional<AllSlots> slots = placeServers(plan.routes, layout, before);
  if (!slots) throw std::logic_error("HAProxy's layout lacks a backend");
  return std::move(*slots);
}

// The configuration without what HAProxy does not take: one bad label is in nobody else's way.
HaproxyConfig soundConfig(HaproxyOrder& order, const Layout& before,
                          const HaproxySettings& settings, const Files& files, HaproxyDone& done) {
  BalancePlan& plan = order.plan;
  for (;;) {
    const LayoutNeeds needs = needsOf(plan, order.cookieKey, !done.challenge.empty());
    done.layout = newLayout(needs, before);
    done.slots = slotsIn(done.layout, plan, {});
    done.tables = routeTables(plan, needs, done.layout);
    writeTables(files, done.tables);
    HaproxyConfig config = haproxyConfig(plan, done.layout, done.slots, settings);
    base::writePrivateFile(files.candidate, config.text);
    base::CommandResult checked = base::runCommand({haproxyProgram(), "-c", "-f", files.candidate});
    if (checked.status == 0) return config;
    std::string why = firstAlert(checked.err + checked.out);
    std::optional<size_t> line = lineIn(why, files.candidate);
    std::string id = line ? config.routeOfLine(*line) : "";
    auto bad = std::find_if(plan.routes.begin(), plan.routes.end(), [&](const Route& each) {
      return each.id == id && !each.router.any.empty();
    });
    if (bad == plan.routes.end())
      throw std::runtime_error("HAProxy rejected its configuration: " + why);
    done.refused.try_emplace(id, RefusedRoute{bad->router, bad->service, bad->steps, why});
    refuse(*bad, why);
    done.refused.at(id).isRuleRefused = bad->router.any.empty();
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
  base::runOrThrow({haproxyProgram(), "-D", "-W", "-S", files.master, "-f", files.config});
  if (!takesOver(files, structure, Clock::now() + reloadsWithin))
    throw std::runtime_error("HAProxy failed to start");
}

// Its master hears nobody for a moment after the reload before.
void reload(const Files& files, const std::string& structure) {
  for (Clock::time_point until = Clock::now() + reloadsWithin; Clock::now() < until;) {
    bool isAsked = askHaproxy(files.master, "reload").has_value();
    if (isAsked && takesOver(files, structure, Clock::now() + reloadAgain)) return;
    // The master does not respond while it reads a large configuration. A second request would
    // leave a further worker of that size behind.
    while (isAsked && askHaproxy(files.master, "show proc").value_or("").empty() &&
           Clock::now() < until)
      std::this_thread::sleep_for(askEvery);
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

bool usesTls(const BalancePlan& plan) {
  auto hasOne = [](const std::vector<Entry>& entries) {
    return std::any_of(entries.begin(), entries.end(),
                       [](const Entry& each) { return each.kind == Entry::Kind::tls; });
  };
  return hasOne(plan.opened) ||
         std::any_of(plan.routes.begin(), plan.routes.end(), [&](const Route& each) {
           return (each.router.isTls && !each.entries.empty()) || hasOne(each.entries);
         });
}

// The directory is droverd's own, and HAProxy's user has nothing to read there.
void writeCertificates(const HaproxyOrder& order, const Files& files, HaproxySettings& settings,
                       HaproxyDone& done) {
  done.certificates = collectCertificates(order.certificates, order.directory, done.certificates);
  if (!usesTls(order.plan)) return;
  done.served = certificateList(order.plan, done.certificates, order.certificates.authority,
                                order.directory, done.problems);
  std::string list;
  for (const ListedCertificate& each : done.served) list += each.file + " " + each.host + "\n";
  keepFile(files.certificates, list);
  settings.defaultCertificate = done.served.front().file;
  done.challenge = order.challenge;
  if (!done.challenge.empty()) keepFile(files.challenge, done.challenge);
}

void setServers(const Files& files, const AllSlots* known, const AllSlots& slots) {
  const std::string complaint = tellHaproxy(files.socket, slotCommands(known, slots));
  if (!complaint.empty()) throw std::runtime_error("HAProxy: " + complaint);
}

// Returns `slots` with the servers that the spares of `layout` had before.
AllSlots withFormerServers(AllSlots slots, const Layout& layout, const AllSlots& before) {
  for (const BackendPool& pool : layout.pools) {
    for (const Backend& each : pool.backends) {
      const auto known = before.find(each.name);
      if (each.route.empty() && known != before.end()) slots[each.name] = known->second;
    }
  }
  return slots;
}

// Sends HAProxy the difference between `known` and `done`, or everything if nothing is known. A
// backend gets its servers before a table names it, and loses them after no table does.
void sendChanges(const Files& files, const HaproxyDone* known, const HaproxyDone& done,
                 bool readsCertificates) {
  if (readsCertificates && (!known || known->served != done.served))
    updateCertificateList(files.socket, files.certificates, done.served);
  if (!done.challenge.empty() && (!known || known->challenge != done.challenge))
    reloadCertificate(files.socket, files.challenge);
  if (known && known->slots == done.slots && known->tables == done.tables) return;
  const AllSlots meanwhile =
      known ? withFormerServers(done.slots, done.layout, known->slots) : done.slots;
  setServers(files, known ? &known->slots : nullptr, meanwhile);
  for (const auto& [name, rows] : done.tables) {
    if (!known || known->tables.at(name) != rows)
      replaceTable(files.socket, files.tables + "/" + name, rows);
  }
  setServers(files, &meanwhile, done.slots);
}

// Applies the order by commands. Returns false if it takes a reload. `known` is what HAProxy has,
// or null after a restart of droverd or an error.
bool update(const HaproxyOrder& order, const Layout& layout, const HaproxyDone* known,
            const HaproxySettings& settings, const Files& files, HaproxyDone& done) {
  const BalancePlan& plan = order.plan;
  const LayoutNeeds needs = needsOf(plan, order.cookieKey, !done.challenge.empty());
  std::optional<Layout> fitted = fitLayout(needs, layout, [&files] {
    const std::optional<std::string> listed = askHaproxy(files.socket, showBackends);
    if (!listed) throw std::runtime_error("HAProxy is not responding");
    return parseBackendCounters(*listed);
  });
  if (!fitted) return false;
  done.layout = std::move(*fitted);
  // With the same routes and backends, apply() has placed the servers already.
  if (known && order.hasSameRoutes && done.layout == layout) {
    done.slots = known->slots;
  } else {
    done.slots = slotsIn(done.layout, plan, known ? known->slots : AllSlots());
  }
  const HaproxyConfig config = haproxyConfig(plan, done.layout, done.slots, settings);
  if (config.structure != done.structure) return false;
  done.tables = routeTables(plan, needs, done.layout);
  // The file comes first, so that a droverd that is killed here never gives a backend away twice.
  if (done.layout != layout) base::writePrivateFile(files.layout, encode(done.layout));
  try {
    sendChanges(files, known, done, !settings.defaultCertificate.empty());
  } catch (const std::runtime_error& error) {
    done.problems.push_back(std::string("HAProxy is reloaded after an error: ") + error.what());
    return false;
  }
  if (!known || known->tables != done.tables) writeTables(files, done.tables);
  keepFile(files.config, config.text);
  return true;
}

void limitOldWorkers(const HaproxyOrder& order, const Files& files, HaproxyDone& done) {
  const size_t cut = endSurplusWorkers(files.master, static_cast<size_t>(order.maxOldWorkers));
  if (cut == 0) return;
  done.cutConnections += cut;
  done.problems.push_back("closed " + std::to_string(cut) + " connections of an old HAProxy " +
                          "worker, because " + std::to_string(order.maxOldWorkers) +
                          " old workers were running; raise the setting lb_max_old_workers");
}

void apply(HaproxyOrder& order, HaproxyDone& before, HaproxyDone& done) {
  const Clock::time_point began = Clock::now();
  const Files files(order.directory);
  if (std::filesystem::create_directories(order.directory)) {
    std::filesystem::permissions(order.directory, std::filesystem::perms::owner_all);
    if (endOrphanedHaproxy(files.master))
      done.problems.emplace_back("ended the HAProxy of a state directory that was deleted");
  }
  HaproxySettings settings = settingsOf(order, files);
  const std::optional<std::string> running = runningStructure(files);
  // A busy HAProxy still has its ports and its connections.
  if (!running && isHaproxyListening(files.socket))
    throw std::runtime_error("HAProxy is not responding");
  if (!running && !before.structure.empty())
    done.problems.emplace_back("HAProxy has ended unexpectedly, and is started again");
  BalancePlan& plan = order.plan;
  done.taken = leaveTaken(plan, running ? portsIn(*running) : std::set<uint16_t>());
  writeCertificates(order, files, settings, done);
  if (plan.hasGuards ||
      std::ranges::any_of(plan.routes, [](const Route& each) { return each.router.isTcp; }))
    keepFile(files.script, std::string(guardScript).append(postgresScript));
  if (plan.ports().empty()) {
    stop(files);
    if (running) awaitClosed(portsIn(*running), {});
    done.isRunning = false;
    return;
  }
  refuseAgain(plan, before, done);
  const bool isKnown = running && !running->empty() && running == before.structure;
  // Servers first: with thousands of them the text takes longer than all else.
  std::optional<AllSlots> slots;
  if (isKnown && order.hasSameRoutes)
    slots = placeServers(plan.routes, before.layout, before.slots);
  if (slots) {
    setServers(files, &before.slots, *slots);
    before.slots = std::move(*slots);
    done.took = Clock::now() - began;
  }
  if (!isKnown) before.layout = running ? decodeLayout(fileContent(files.layout)) : Layout();
  done.structure = running.value_or("");
  const bool isUpdated =
      running && update(order, before.layout, isKnown ? &before : nullptr, settings, files, done);
  if (!isUpdated) {
    const HaproxyConfig config = soundConfig(order, before.layout, settings, files, done);
    base::writePrivateFile(files.config, config.text);
    if (running) limitOldWorkers(order, files, done);
    // The file comes first, so that no generation is used twice if droverd is killed here.
    base::writePrivateFile(files.layout, encode(done.layout));
    (running ? reload : start)(files, config.structure);
    if (running) awaitClosed(portsIn(*running), plan.ports());
    done.structure = config.structure;
    done.reloads++;
  }
  if (!slots || !isUpdated) done.took = Clock::now() - began;
  done.isRunning = true;
}

HaproxyDone carryOutOrder(HaproxyOrder order, HaproxyDone before) {
  HaproxyDone done;
  done.certificates = before.certificates;
  done.reloads = before.reloads;
  done.cutConnections = before.cutConnections;
  try {
    apply(order, before, done);
  } catch (const std::exception& failed) {
    done.fault = failed.what();
    done.structure.clear();
    done.servesEarlierPlan = runningStructure(Files(order.directory)).has_value();
  }
  return done;
}

}  // namespace

bool isHaproxyRunning(const std::string& directory) {
  return isHaproxyListening(Files(directory).socket);
}

std::string haproxyStatistics(const std::string& directory) {
  const Files files(directory);
  const std::optional<std::string> listed = askHaproxy(files.socket, showBackends);
  return listed ? countersByRoute(*listed, decodeLayout(fileContent(files.layout))) : "";
}

FailedChecks haproxyFailedChecks(const std::string& directory, const Layout& layout,
                                 const AllSlots& slots) {
  const std::optional<std::string> listed = askHaproxy(Files(directory).socket, showServers);
  return parseFailedChecks(listed.value_or(""), layout, slots);
}

HaproxyControl hostHaproxy() {
  return carryOutOrder;
}

}  // namespace ingress
