#include "overlay/kernel/firewalld.h"

#include <systemd/sd-bus.h>

#include <cstring>
#include <memory>
#include <stdexcept>
#include <string>

#include "base/command.h"
#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/mesh.h"

namespace overlay {
namespace {

// Calls a method of firewalld's zones (firewalld.dbus(5)). A container has no firewall-cmd.
void callZones(const char* method, const std::string& device) {
  sd_bus* opened = nullptr;
  int result = sd_bus_open_system(&opened);
  const std::unique_ptr<sd_bus, decltype(&sd_bus_close_unref)> bus(opened, sd_bus_close_unref);
  if (result < 0)
    throw std::runtime_error(std::string("cannot connect to the system bus: ") +
                             std::strerror(-result));
  sd_bus_error error{};
  result = sd_bus_call_method(bus.get(), "org.fedoraproject.FirewallD1",
                              "/org/fedoraproject/FirewallD1", "org.fedoraproject.FirewallD1.zone",
                              method, &error, nullptr, "ss", "trusted", device.c_str());
  const std::string message = error.message ? error.message : std::strerror(-result);
  sd_bus_error_free(&error);
  if (result < 0 && !message.starts_with("ZONE_ALREADY_SET")) throw std::runtime_error(message);
}

// Changes the devices that firewalld knows, or those that it does not know.
void change(const std::set<std::string>& tables, bool isKnown, const char* method) {
  if (!tables.contains("inet firewalld")) return;
  const std::string rules =
      base::runCommand({"nft", "--terse", "list", "table", "inet", "firewalld"}).out;
  for (const std::string device : {meshDevice, clientDevice}) {
    if ((rules.find('"' + device + '"') != rules.npos) == isKnown) callZones(method, device);
  }
}

}  // namespace

void trustMesh(const std::set<std::string>& tables) {
  change(tables, false, "changeZoneOfInterface");
}

void forgetMesh(const std::set<std::string>& tables) {
  change(tables, true, "removeInterface");
}

}  // namespace overlay
