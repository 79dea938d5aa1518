// A container's resolv.conf, which the container can write: droverd's edit can be undone.

#include <string>
#include <string_view>

#include "dns/resolv_conf.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::string file(bytes);
  const std::string edited = dns::withHostServers(file, {"10.0.0.2"});
  if (!file.contains("drover")) fuzz::require(dns::withEmbeddedServer(edited) == file);
  return 0;
}
