#include "overlay/kernel/firewalld.h"

#include <string>

#include "base/command.h"
#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/mesh.h"

namespace overlay {
namespace {

// Changes the devices that firewalld knows, or those that it does not know.
void change(const std::set<std::string>& tables, bool isKnown, const std::string& how) {
  if (!tables.contains("inet firewalld")) return;
  // Asked of the kernel: firewall-cmd takes a quarter of a second.
  const std::string rules =
      base::runCommand({"nft", "--terse", "list", "table", "inet", "firewalld"}).out;
  for (const std::string device : {meshDevice, clientDevice}) {
    if ((rules.find('"' + device + '"') != rules.npos) == isKnown)
      base::runOrThrow({"firewall-cmd", "--quiet", "--zone=trusted", how + device}, {});
  }
}

}  // namespace

void trustMesh(const std::set<std::string>& tables) {
  change(tables, false, "--change-interface=");
}

void forgetMesh(const std::set<std::string>& tables) {
  change(tables, true, "--remove-interface=");
}

}  // namespace overlay
