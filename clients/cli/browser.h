#pragma once

// Opens a link in the user's browser.

#include <string>

#include "clients/cli/process.h"

namespace cli {

bool hasDesktop();

// The directory must exist until the browser has loaded the link. Throws std::runtime_error.
void openInBrowser(const std::string& link, const TemporaryDirectory& directory);

}  // namespace cli
