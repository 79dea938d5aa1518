#pragma once

// The settings of providers (base/setting.h).

#include <string>

#include "base/setting.h"

namespace providers {

struct ProviderSettings {
  std::string providerDir = "/etc/drover/providers";

  bool operator==(const ProviderSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(base::SettingKey{.name = "provider_dir",
                           .help = "The directory of your own providers for node pools and DNS "
                                   "zones. They take precedence over those of the package."},
          &ProviderSettings::providerDir);
  }
};

}  // namespace providers
