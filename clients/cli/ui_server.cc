#include "clients/cli/ui_server.h"

#include <system_error>

#include "clients/cli/sockets.h"
#include "clients/cli/ui_relay.h"

namespace cli {
namespace {

// A connection that cannot be accepted keeps the listener readable.
constexpr std::chrono::milliseconds pauseAfterFailedAccept(50);

}  // namespace

UiServer::UiServer(Endpoint endpoint, uint16_t port)
    : endpoint_(std::move(endpoint)),
      listener_(listenOnLoopback(port)),
      port_(boundPortOf(listener_)),
      access_(port_) {}

UiServer::~UiServer() {
  for (Browser& each : browsers_) each.connection.close();
}

std::string UiServer::createLink() {
  return "http://127.0.0.1:" + std::to_string(port_) +
         "/drover/ui/#secret=" + access_.createSecret();
}

void UiServer::accept() {
  base::Fd socket = acceptFrom(listener_);
  if (!socket) return std::this_thread::sleep_for(pauseAfterFailedAccept);
  if (browsers_.size() >= maxConnections) {
    Connection(std::move(socket))
        .write(closingErrorResponse(
            503, "\"docker drover ui\" has too many connections; close some browser tabs"));
    return;
  }
  Browser& browser = browsers_.emplace_back(std::move(socket));
  try {
    browser.thread = std::jthread([this, &browser] { serve(browser); });
  } catch (const std::system_error&) {
    browsers_.pop_back();
  }
}

void UiServer::reap() {
  browsers_.remove_if([](const Browser& each) { return each.hasEnded.load(); });
}

void UiServer::serve(Browser& browser) {
  try {
    relayBrowser(browser.connection, endpoint_, access_);
  } catch (const std::exception&) {
    // The browser left in the middle of a request, so there is no one to tell.
  }
  browser.connection.close();
  browser.hasEnded = true;
}

}  // namespace cli
