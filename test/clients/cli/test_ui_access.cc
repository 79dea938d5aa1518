// Which requests the relay of `docker drover ui` passes on.

#include "clients/cli/ui_access.h"

#include <criterion/criterion.h>

using cli::UiAccess;

namespace {

base::Head browserHead(const std::string& line, const std::string& headers) {
  base::MessageReader reader(base::MessageReader::Kind::request, {});
  reader.feedHead(line + " HTTP/1.1\r\n" + headers + "\r\n");
  return reader.head();
}

}  // namespace

Test(ui_access, a_secret_works_once) {
  UiAccess access(8000);
  const std::string secret = access.createSecret();
  for (const std::string& wrong : {std::string(), secret.substr(1), secret + "0"})
    cr_expect(!access.createSession(wrong));
  const std::string session = access.createSession(secret).value_or("");
  cr_expect_eq(session.size(), 64);
  cr_expect(!access.createSession(secret));
  cr_expect(!access.createSession(session));
}

Test(ui_access, the_oldest_secret_expires_at_the_limit) {
  UiAccess access(8000);
  const std::string first = access.createSecret(), second = access.createSecret();
  for (size_t i = 1; i < UiAccess::maxTokens; i++) access.createSecret();
  cr_expect(!access.createSession(first));
  cr_expect(access.createSession(second).has_value());
}

Test(ui_access, only_files_need_no_session) {
  using Verdict = UiAccess::Verdict;
  UiAccess access(8000);
  const std::string session = access.createSession(access.createSecret()).value_or("");
  const std::string host = "Host: 127.0.0.1:8000\r\n";
  const std::string valid = "Drover-Session: " + session + "\r\n";
  const struct {
    std::string line, headers;
    Verdict verdict;
  } cases[] = {
      {"GET /", host, Verdict::redirect},
      {"GET /drover/ui?a", host, Verdict::relay},
      {"GET /drover/ui/assets/a.js", "Host: localhost:8000\r\n", Verdict::relay},
      {"POST /drover/ui/session", host, Verdict::createSession},
      {"GET /info", host + valid + "Origin: http://127.0.0.1:8000\r\n", Verdict::relay},
      {"GET /drover/ws/events",
       host + "Sec-WebSocket-Protocol: drover.v1, drover.session." + session + "\r\n",
       Verdict::relay},
      {"GET /info", host, Verdict::unauthorized},
      {"GET /info", host + "Drover-Session:\r\n", Verdict::unauthorized},
      {"GET /info", host + "Drover-Session: " + access.createSecret() + "\r\n",
       Verdict::unauthorized},
      {"GET /drover/uix", host, Verdict::unauthorized},
      {"GET /drover/ui/../../info", host, Verdict::unauthorized},
      {"GET /drover/ui/%2e%2e%2f%2e%2e/info", host, Verdict::unauthorized},
      {"POST /drover/ui/", host, Verdict::unauthorized},
      {"GET /drover/ui/", host + "Connection: Upgrade\r\nUpgrade: h2c\r\n", Verdict::unauthorized},
      {"GET /drover/ui/", host + "Content-Length: 1\r\n", Verdict::unauthorized},
      {"GET /drover/ui/", "Host: example.test:8000\r\n", Verdict::forbidden},
      {"GET /info", "Host: 127.0.0.1:8001\r\n" + valid, Verdict::forbidden},
      {"GET /info", host + valid + "Origin: http://127.0.0.1:8001\r\n", Verdict::forbidden},
      {"POST /drover/ui/session", host + "Origin: null\r\n", Verdict::forbidden},
  };
  for (const auto& each : cases)
    cr_expect(access.check(browserHead(each.line, each.headers)) == each.verdict, "%s %s",
              each.line.c_str(), each.headers.c_str());
}

Test(ui_access, credentials_are_not_relayed) {
  const base::Head request =
      browserHead("GET /x",
                  "Host: h\r\ndrover-session: s\r\nOrigin: o\r\nCookie: a\r\nCookie: b\r\n"
                  "Sec-WebSocket-Protocol: drover.session.s,drover.v1\r\n");
  cr_expect_eq(cli::relayedHead(request),
               "GET /x HTTP/1.1\r\nHost: h\r\nSec-WebSocket-Protocol: drover.v1\r\n\r\n");
}
