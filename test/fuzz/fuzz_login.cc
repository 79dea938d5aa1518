// What the plugin reads for access control: links, contexts' descriptions, headers and sizes.

#include <string>

#include "base/size.h"
#include "clients/cli/docker_config.h"
#include "clients/cli/login_contexts.h"
#include "clients/cli/login_link.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  try {
    const std::string url = cli::parseLoginLink(text).server.url();
    fuzz::require(cli::parseLoginLink(url).server.url() == url && cli::printable(url) == url);
  } catch (const cli::UsageError&) {
    // The text is not a URL.
  }
  try {
    for (const auto& [name, value] : cli::parseCustomHeaders(text)) fuzz::require(!name.empty());
  } catch (const std::runtime_error&) {
    // The text is not a list of headers.
  }
  if (const auto login = cli::parseLoginDescription(text))
    fuzz::require(cli::describeLogin(*login) == text);
  if (const auto bytes = base::parseByteSize(text))
    fuzz::require(base::parseByteSize(base::byteSizeText(static_cast<uint64_t>(*bytes))) == bytes);
  return 0;
}
