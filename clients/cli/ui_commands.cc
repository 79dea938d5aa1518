#include <poll.h>

#include <atomic>
#include <csignal>
#include <ostream>

#include "clients/cli/browser.h"
#include "clients/cli/command.h"
#include "clients/cli/output.h"
#include "clients/cli/ui_server.h"

namespace cli {
namespace {

// A signal can interrupt another thread, so the main one also looks at this interval.
constexpr int uiPollMilliseconds = 200;

// A signal handler can reach nothing but a global.
std::atomic<bool> isUiStopping = false;

// Reading would stop a background job.
bool ownsTerminal() {
  return ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
}

void serveUntilSignal(UiServer& server, std::ostream& out) {
  bool hasInput = true;
  while (!isUiStopping) {
    pollfd waiting[] = {{server.listener(), POLLIN, 0},
                        {hasInput && ownsTerminal() ? STDIN_FILENO : -1, POLLIN, 0}};
    ::poll(waiting, std::size(waiting), uiPollMilliseconds);
    server.reap();
    if (waiting[0].revents) server.accept();
    if (!waiting[1].revents) continue;
    char line[4096];
    hasInput = ::read(STDIN_FILENO, line, sizeof line) > 0;
    if (hasInput) out << server.createLink() << "\n" << std::flush;
  }
}

int runUi(Context& context) {
  const int64_t port = numberOption(context, "port", 0);
  if (port < 0 || port > UINT16_MAX) throw UsageError("--port must be between 0 and 65535");
  context.client.call({"GET", "/drover/ui/"});
  context.client.disconnect();

  for (const int each : {SIGINT, SIGTERM, SIGHUP})
    std::signal(each, [](int) { isUiStopping = true; });
  UiServer server(context.client.endpoint(), static_cast<uint16_t>(port));
  context.out << server.createLink() << "\n" << std::flush;
  context.err << "The link works once. Press " << (ownsTerminal() ? "Enter for a new one, or " : "")
              << "Ctrl-C to stop.\n";
  const TemporaryDirectory directory;
  if (!context.has("no-browser") && hasDesktop()) {
    try {
      // The browser gets a link of its own, so that the printed one stays valid.
      openInBrowser(server.createLink(), directory);
    } catch (const std::runtime_error& error) {
      context.err << "cannot open a browser: " << error.what() << "\n";
    }
  }
  serveUntilSignal(server, context.out);
  return exitSuccess;
}

}  // namespace

Commands uiCommands() {
  return {{"ui",
           "",
           "Open the web UI through a relay on 127.0.0.1",
           {{"--no-browser", "", "Print the link without opening a browser"},
            {"--port", "NUMBER", "Listen on this port (default: any free port)"}},
           runUi}};
}

}  // namespace cli
