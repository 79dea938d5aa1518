// Provider files: any text is refused with status 400, or gives settings that are complete.

#include <string_view>

#include "access/signin/provider_settings.h"
#include "base/api_error.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string type;
  signin::ProviderSettings settings;
  try {
    settings = signin::readProviderFile({reinterpret_cast<const char*>(data), size});
    type = settings["type"];
    settings.erase("type");
    settings = signin::completeSettings(type, settings, {});
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 400);
    return 0;
  }
  const std::string& url = settings[type == "oidc" ? "issuer" : "url"];
  fuzz::require(url.starts_with(type == "ldap" ? "ldap" : "https://"));
  fuzz::require(settings.contains(type == "ldap" ? "user_base" : "client_secret"));
  return 0;
}
