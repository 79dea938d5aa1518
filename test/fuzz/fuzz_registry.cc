// A registry's responses, separated by zero bytes: a lookup yields a valid digest or none.

#include <string>
#include <string_view>

#include "test/fuzz/feed.h"
#include "workloads/services/store/registry_lookup.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  std::string_view rest = bytes;
  auto send = [&rest](const services::RegistryRequest& request) {
    fuzz::require(request.url.starts_with("https://"));
    std::string response(rest.substr(0, rest.find('\0')));
    rest.remove_prefix(std::min(rest.size(), response.size() + 1));
    return response;
  };
  const auto image = docker::parseImageReference("web:1").value_or(docker::ImageReference());
  const auto lookup = services::lookUpTag(image, "", "{}", send);
  if (lookup && !lookup->digest.empty())
    fuzz::require(docker::parseImageReference("web@" + lookup->digest).has_value());
  return 0;
}
