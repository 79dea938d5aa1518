#include "dns/late_joiners.h"

#include <optional>
#include <system_error>
#include <utility>

#include "base/offload.h"
#include "dns/resolv_conf.h"
#include "overlay/model/service_address.h"

namespace dns {
namespace {

constexpr base::milliseconds together(5), tellEvery(10'000);
constexpr const char* holdsFor = " timeout 30s";

// Edits `files` and restores the others of `edited`. Returns the last fault, or an empty string.
std::string editFiles(const std::set<std::string>& files, std::set<std::string> edited,
                      std::vector<std::string> servers) {
  // The rule redirects only IPv4 queries.
  std::erase_if(servers, [](const std::string& each) { return each.find(':') != each.npos; });
  edited.insert(files.begin(), files.end());
  std::string fault;
  for (const std::string& path : edited) {
    try {
      editResolvConf(path, [&](const std::string& file) {
        return files.contains(path) ? withHostServers(file, servers) : withEmbeddedServer(file);
      });
    } catch (const std::system_error& failed) {
      fault = failed.what();
    }
  }
  return fault;
}

}  // namespace

LateJoiners::LateJoiners(const catalog::Runtime& runtime,
                         std::function<std::vector<std::string>()> servers,
                         std::function<void(const overlay::RuleTable&)> putTable)
    : loop_(runtime.loop),
      log_(runtime.log),
      servers_(std::move(servers)),
      putTable_(std::move(putTable)),
      controller_(
          runtime,
          {.name = "dns-late-joiners", .runsOn = catalog::RunsOn::demand, .delay = together},
          [this] { return reconcile(); }) {}

void LateJoiners::set(Containers containers, std::set<std::string> files) {
  // One who ran before us may have left a rule.
  if (std::exchange(isSet_, true) && containers == containers_ && files == files_) return;
  files_ = std::move(files);
  containers_ = std::move(containers);
  controller_.wake();
}

std::string LateJoiners::at(const overlay::Address& address) const {
  auto found = containers_.find(address);
  return found == containers_.end() ? std::string() : found->second;
}

base::Task<> LateJoiners::reconcile() {
  if (!containers_.empty()) controller_.wakeAfter(tellEvery);
  std::vector<std::string> servers = servers_();
  std::function<std::string()> job = [table = rules(containers_, servers), put = putTable_,
                                      files = files_, edited = std::exchange(editedFiles_, files_),
                                      servers] {
    put(table);
    return editFiles(files, edited, servers);
  };
  std::string fault = co_await base::offload(loop_, std::move(job));
  if (!fault.empty() && fault != fault_)
    log_.warn(
        "a container connected to a network after creation cannot resolve containers on other "
        "nodes",
        {{"reason", fault},
         {"remedy",
          "add the engine's containers directory to ReadWritePaths of droverd's "
          "unit, or create the container with --network"}});
  fault_ = std::move(fault);
}

overlay::RuleTable LateJoiners::rules(const Containers& containers,
                                      const std::vector<std::string>& servers) {
  overlay::RuleTable table{"ip drover_names", {}, {}};
  for (const std::string& each : servers) {
    std::optional<overlay::Address> server = overlay::Address::parse(each);
    if (!server || server->bits != 32) continue;
    for (const auto& [address, container] : containers)
      table.elements["questions"].insert(address.text() + " . " + server->text() + holdsFor);
  }
  if (table.elements.empty()) return table;
  table.rules = overlay::declared("questions", "ipv4_addr . ipv4_addr\nflags timeout");
  table.rules += "chain prerouting {\ntype nat hook prerouting priority -119;\n";
  for (const char* protocol : {"udp", "tcp"}) {
    table.rules += "ip saddr . ip daddr @questions " + std::string(protocol) + " dport " +
                   std::to_string(overlay::nameServerPort.asked) + " dnat to " +
                   overlay::serviceAddress.text() + ":" +
                   std::to_string(overlay::nameServerPort.served) + "\n";
  }
  table.rules += "}\n";
  return table;
}

}  // namespace dns
