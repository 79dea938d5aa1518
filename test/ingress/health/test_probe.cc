// One probe against servers that answer well, wrong, late or not at all.

#include "ingress/health/probe.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <optional>
#include <string>

#include "test/base/streams.h"
#include "test/stage.h"

using namespace test;

namespace {

// A server on loopback that says this to the first who comes, and then nothing more.
struct Server {
  explicit Server(std::string answer) : says(std::move(answer)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    listener = base::Fd(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    cr_assert(::bind(listener.get(), generic, size) == 0 && ::listen(listener.get(), 5) == 0);
    cr_assert(::getsockname(listener.get(), generic, &size) == 0);
    port = ntohs(address.sin_port);
  }

  health::Probed probed(labels::HealthCheck::Kind kind, labels::HealthCheck check = {}) {
    check.kind = kind;
    check.timeout = milliseconds(300);
    Stage stage;
    stage.start(serve(stage));
    return ask(stage, std::move(check));
  }

  health::Probed ask(labels::HealthCheck check) const {
    Stage stage;
    return ask(stage, std::move(check));
  }

  health::Probed ask(Stage& stage, labels::HealthCheck check) const {
    std::optional<health::Probed> result;
    stage.start(asking(stage, std::move(check), result));
    stage.until([&] { return result.has_value(); });
    return *result;
  }

  base::Task<> asking(Stage& stage, labels::HealthCheck check,
                      std::optional<health::Probed>& result) const {
    result = co_await health::probe(stage.loop, std::move(check), "127.0.0.1", port);
  }

  // Goes on until the client is gone.
  base::Task<> serve(Stage& stage) const {
    base::Fd accepted;
    while (!accepted) {
      co_await base::sleepFor(stage.loop, milliseconds(1));
      accepted = base::Fd(::accept4(listener.get(), nullptr, nullptr, SOCK_NONBLOCK));
    }
    std::unique_ptr<base::Stream> client = stage.stream(std::move(accepted));
    try {
      co_await client->write(says);
      co_await readAll(*client);
    } catch (const base::StreamError&) {  // a probe closes the connection without reading it all
    }
  }

  std::string says;
  base::Fd listener;
  uint16_t port = 0;
};

constexpr auto http = labels::HealthCheck::Kind::http;

}  // namespace

Test(probe, a_status_decides) {
  cr_expect(Server("HTTP/1.1 204 No Content\r\n\r\n").probed(http).passed);
  cr_expect(Server("HTTP/1.0 302 Found\r\nLocation: /\r\n\r\n").probed(http).passed,
            "not followed");
  health::Probed failed = Server("HTTP/1.1 503 Service Unavailable\r\n\r\n").probed(http);
  cr_expect_not(failed.passed);
  cr_expect_eq(failed.said, "503 Service Unavailable");
  labels::HealthCheck check;
  check.expected = {{503, 503}};
  cr_expect(Server("HTTP/1.1 503 Busy\r\n\r\n").probed(http, check).passed);
}

Test(probe, a_large_body_is_not_read) {
  std::string body(8 * 1024 * 1024, 'x');
  cr_expect(
      Server("HTTP/1.1 200 OK\r\nContent-Length: 1000000000\r\n\r\n" + body).probed(http).passed);
}

Test(probe, whoever_makes_no_sense_or_says_nothing_fails) {
  cr_expect_not(Server("SSH-2.0-OpenSSH\r\n\r\n").probed(http).passed);
  cr_expect_not(Server("HTTP/1.1 200 OK\r\nX: " + std::string(1'000'000, 'x')).probed(http).passed);
  health::Probed late = Server("").probed(http);
  cr_expect_not(late.passed);
  cr_expect_eq(late.said, "no response within 300 ms");
}

Test(probe, by_tcp_a_connection_will_do) {
  Server server("");
  cr_expect(server.probed(labels::HealthCheck::Kind::tcp).passed);
  server.listener = {};
  cr_expect_not(server.ask({}).passed, "nobody listens any more");
}
