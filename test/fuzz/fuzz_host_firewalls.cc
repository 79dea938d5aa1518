// The rules of a host's firewall, as iptables and nft list them, and the kernel's notices of them.

#include <cstddef>
#include <cstdint>
#include <stdexcept>

#include "overlay/kernel/iptables_exceptions.h"
#include "overlay/kernel/kernel_notices.h"
#include "overlay/kernel/nft_exceptions.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace overlay;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::set<std::string> named = namedBridges({std::string(input)});
  tellOfHostFirewalls(input);
  iptablesChanges(parseIptables(input), 32, named);
  filteringTables(input);
  try {
    nftChanges({"inet", "filter"}, parseNftTable(input), named);
  } catch (const std::runtime_error&) {
    return 0;
  }
  return 0;
}
