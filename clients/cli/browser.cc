#include "clients/cli/browser.h"

#include <cstdlib>
#include <fstream>

namespace cli {
namespace {

#ifdef __APPLE__
constexpr bool isMacOs = true;
#else
constexpr bool isMacOs = false;
#endif

std::string htmlAttribute(const std::string& text) {
  std::string quoted = "\"";
  for (const char each : text)
    quoted += each == '&' ? "&amp;" : each == '"' ? "&quot;" : std::string(1, each);
  return quoted + '"';
}

}  // namespace

bool hasDesktop() {
  if (isMacOs) return !std::getenv("SSH_CONNECTION");
  return std::getenv("DISPLAY") || std::getenv("WAYLAND_DISPLAY") || std::getenv("BROWSER");
}

// Other users can read a process's arguments, so the link travels in a private file. setsid keeps
// Ctrl-C from reaching the browser.
void openInBrowser(const std::string& link, const TemporaryDirectory& directory) {
  const std::string page = directory.path() + "/open.html";
  std::ofstream(page) << "<!doctype html>\n<title>drover</title>\n"
                      << R"(<meta http-equiv="refresh" content=)" << htmlAttribute("0;url=" + link)
                      << ">\n";
  const MemoryFile discarded;
  const Words command = isMacOs ? Words{"open", page} : Words{"setsid", "--fork", "xdg-open", page};
  Process(command, {discarded.fd(), discarded.fd(), discarded.fd()}).wait();
}

}  // namespace cli
