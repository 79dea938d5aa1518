#include "clients/cli/ui_relay.h"

#include <atomic>
#include <optional>
#include <thread>

#include "base/http_heads.h"
#include "base/json.h"
#include "docker/heads.h"

namespace cli {
namespace {

using std::chrono::seconds;

// Between requests and within one. An upgraded connection has no timeout.
constexpr seconds browserReadTimeout(120);
constexpr size_t maxSessionRequest = 1024;  // bytes
// Closing a socket with unread bytes resets it, and the browser would lose the response.
constexpr size_t maxDiscarded = 1024 * 1024;  // bytes
constexpr seconds discardTimeout(1);

std::string ownResponse(int status, std::string_view headers, std::string_view body) {
  return docker::jsonHead(status, headers) +
         "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\nContent-Length: " +
         std::to_string(body.size()) + "\r\nConnection: close\r\n\r\n" + std::string(body);
}

class BrowserRelay {
 public:
  BrowserRelay(Connection& browser, const Endpoint& endpoint, UiAccess& access)
      : browser_(browser), endpoint_(endpoint), access_(access) {}

  void run() {
    browser_.setReadTimeout(browserReadTimeout);
    try {
      while (browser_.readHead(request_) && serveRequest()) request_.reset();
    } catch (const base::ApiError& error) {
      browser_.write(closingErrorResponse(error.status(), error.what()));
    }
    server_.reset();
    browser_.closeWrite();
    browser_.setReadTimeout(discardTimeout);
    for (size_t discarded = 0, got = 1; got > 0 && discarded < maxDiscarded; discarded += got)
      got = browser_.read().size();
  }

 private:
  enum class Outcome { reusable, serverCloses, ended, noResponse };

  // Returns whether another request may follow. Throws base::ApiError before a response has begun.
  bool serveRequest() {
    switch (access_.check(request_.head())) {
      case UiAccess::Verdict::relay:
        return relayRequest();
      case UiAccess::Verdict::redirect:
        browser_.write(ownResponse(302, "Location: /drover/ui/\r\n", "{}"));
        return false;
      case UiAccess::Verdict::createSession:
        createSession();
        return false;
      case UiAccess::Verdict::unauthorized:
        throw base::ApiError(401, "no valid session; open a new link from \"docker drover ui\"");
      case UiAccess::Verdict::forbidden:
        break;
    }
    throw base::ApiError(403, "the Host or Origin header does not name this address");
  }

  void createSession() {
    std::string body;
    request_.collectInto(&body);
    while (!request_.bodyDone() && body.size() <= maxSessionRequest) browser_.readBody(request_);
    request_.collectInto(nullptr);
    if (body.size() > maxSessionRequest)
      throw base::ApiError(413, "the request body is larger than 1 KiB");
    const rapidjson::Document json = base::parseJson(body);
    const std::optional<std::string> session = access_.createSession(base::text(json, "Secret"));
    if (!session)
      throw base::ApiError(401,
                           "the link is invalid or was already used; press Enter in the terminal "
                           "of \"docker drover ui\" for a new one");
    browser_.write(ownResponse(200, "", R"({"Session":")" + *session + "\"}"));
  }

  bool relayRequest() {
    // An idle connection has nothing to read unless droverd has closed it.
    if (server_ && server_->isReadable()) server_.reset();
    // It can also close while the request is under way, and only a GET is safe to send again.
    const bool mayRetry = server_ && request_.head().method() == "GET" && request_.bodyDone();
    Outcome outcome = exchange();
    if (outcome == Outcome::noResponse && mayRetry) {
      server_.reset();
      outcome = exchange();
    }
    if (outcome == Outcome::noResponse) throw base::ApiError(502, server().whyClosed());
    if (outcome != Outcome::reusable) server_.reset();
    return outcome != Outcome::ended && request_.bodyDone() && request_.head().keepAlive();
  }

  Connection& server() {
    try {
      return server_ ? *server_ : server_.emplace(endpoint_);
    } catch (const std::runtime_error& error) {
      throw base::ApiError(502, error.what());
    }
  }

  Outcome exchange() {
    Connection& to = server();
    to.write(relayedHead(request_.head()));
    std::atomic<bool> isUploaded = request_.bodyDone();
    std::jthread upload;
    if (!isUploaded) upload = std::jthread([&] { uploadBody(to, isUploaded); });
    Outcome outcome = Outcome::ended;
    try {
      outcome = relayResponse(to, /*mayUpgrade=*/!upload.joinable());
    } catch (const std::runtime_error&) {
      browser_.close();  // so that a broken response does not look complete
    }
    if (outcome == Outcome::reusable && !isUploaded) outcome = Outcome::serverCloses;
    if (outcome != Outcome::reusable) to.close();
    return outcome;
  }

  // If droverd responds early, the rest of the body is discarded, because a browser reads no
  // response before it has sent its request.
  void uploadBody(Connection& to, std::atomic<bool>& isUploaded) {
    try {
      bool isAccepted = true;
      while (!request_.bodyDone()) {
        const std::string bytes = browser_.readBody(request_);
        isAccepted = isAccepted && to.write(bytes);
      }
      isUploaded = isAccepted;
    } catch (const std::runtime_error&) {
      to.close();
    }
  }

  Outcome relayResponse(Connection& from, bool mayUpgrade) {
    base::MessageReader response(base::MessageReader::Kind::response, base::HttpLimits());
    if (request_.head().method() == "HEAD") response.expectNoBody();
    if (!from.waitUntilReadable(browser_)) return Outcome::ended;
    if (!from.readHead(response)) return Outcome::noResponse;
    const bool isUpgraded = response.head().status() == 101;
    const bool endsAtClose = !isUpgraded && response.framing() == base::Framing::untilClose;
    std::string head;
    base::appendAnswerHead(head, response.head(),
                           endsAtClose ? base::ConnectionEnd::close : base::ConnectionEnd::untold);
    browser_.write(head);
    if (isUpgraded) {
      if (mayUpgrade) tunnel(from);
      return Outcome::ended;
    }
    while (!response.bodyDone()) {
      if (!from.waitUntilReadable(browser_) || !browser_.write(from.readBody(response)))
        return Outcome::ended;
    }
    if (endsAtClose) return Outcome::ended;
    return response.head().keepAlive() ? Outcome::reusable : Outcome::serverCloses;
  }

  void tunnel(Connection& to) {
    browser_.setReadTimeout(seconds(0));
    const std::jthread output([&] {
      to.copyTo(browser_);
      browser_.closeWrite();
    });
    browser_.copyTo(to);
    to.close();
  }

  Connection& browser_;
  const Endpoint& endpoint_;
  UiAccess& access_;
  base::MessageReader request_{base::MessageReader::Kind::request, base::HttpLimits()};
  std::optional<Connection> server_;  // kept between requests
};

}  // namespace

void relayBrowser(Connection& browser, const Endpoint& endpoint, UiAccess& access) {
  BrowserRelay(browser, endpoint, access).run();
}

std::string closingErrorResponse(int status, std::string_view message) {
  return ownResponse(status, "", docker::errorBody(message));
}

}  // namespace cli
