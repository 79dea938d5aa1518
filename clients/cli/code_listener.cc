#include "clients/cli/code_listener.h"

#include <poll.h>

#include "clients/cli/connection.h"
#include "clients/cli/login_link.h"
#include "clients/cli/sockets.h"
#include "clients/cli/table.h"

namespace cli {
namespace {

constexpr std::chrono::minutes browserSignInLimit(10);
// Browsers open spare connections on which they send nothing.
constexpr std::chrono::seconds codeRequestTimeout(2);

// Returns the query of a request for "/", or an empty string.
std::string readCodeQuery(Connection& browser) {
  base::MessageReader reader(base::MessageReader::Kind::request, base::HttpLimits());
  browser.setReadTimeout(codeRequestTimeout);
  try {
    if (!browser.readHead(reader) || !reader.head().target().starts_with("/?")) return {};
  } catch (const base::HttpError&) {
    return {};
  }
  return std::string(reader.head().target().substr(2));
}

void showInBrowser(Connection& browser, const std::string& status, const std::string& text) {
  browser.write("HTTP/1.1 " + status +
                "\r\nContent-Type: text/plain\r\nCache-Control: no-store\r\nConnection: close\r\n"
                "Content-Length: " +
                std::to_string(text.size()) + "\r\n\r\n" + text);
}

}  // namespace

CodeListener::CodeListener() : listener_(listenOnLoopback(0)) {}

uint16_t CodeListener::port() const {
  return boundPortOf(listener_);
}

std::string CodeListener::waitForCode() {
  const auto deadline = std::chrono::steady_clock::now() + browserSignInLimit;
  while (std::chrono::steady_clock::now() < deadline) {
    pollfd waiting{listener_.get(), POLLIN, 0};
    if (::poll(&waiting, 1, 1'000) <= 0) continue;
    base::Fd socket = acceptFrom(listener_);
    if (!socket) continue;
    Connection browser(std::move(socket));
    const std::string query = readCodeQuery(browser), error = parameterOf(query, "error");
    std::string code = parameterOf(query, "code");
    if (code.empty() && error.empty()) {
      if (!query.empty()) showInBrowser(browser, "404 Not Found", "Not found\n");
      continue;
    }
    showInBrowser(browser, "200 OK", "You can close this tab. The result is in your terminal.\n");
    if (!error.empty()) throw std::runtime_error("the sign-in failed: " + printable(error));
    return code;
  }
  throw std::runtime_error(
      "the browser did not return within ten minutes; if it runs on another machine, use "
      "--no-browser");
}

}  // namespace cli
