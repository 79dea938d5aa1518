#include "overlay/kernel/firewalld.h"

#include <string>

#include "base/command.h"
#include "overlay/kernel/mesh.h"

namespace overlay {
namespace {

// Asked of the kernel: firewall-cmd takes a quarter of a second.
bool knowsMesh() {
  std::string rules =
      base::runCommand({"nft", "--terse", "list", "table", "inet", "firewalld"}).out;
  return rules.find('"' + std::string(meshDevice) + '"') != rules.npos;
}

void change(const std::string& how) {
  base::runOrThrow({"firewall-cmd", "--quiet", "--zone=trusted", how + meshDevice}, {});
}

}  // namespace

void trustMesh(const std::set<std::string>& tables) {
  if (tables.contains("inet firewalld") && !knowsMesh()) change("--change-interface=");
}

void forgetMesh(const std::set<std::string>& tables) {
  if (tables.contains("inet firewalld") && knowsMesh()) change("--remove-interface=");
}

}  // namespace overlay
