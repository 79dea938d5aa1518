// Changes routes while WebSockets are open, with the code and the HAProxy that droverd uses, in a
// network namespace of its own. Prints a table in Markdown: how many WebSockets were closed, and
// the peaks of memory and threads of all HAProxy processes together.
//
// usage: drover-bench-balance-connections [CHANGES [CASE]]

#include <netinet/in.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/command.h"
#include "base/fd.h"
#include "cluster/ca/certificates.h"
#include "ingress/haproxy/haproxy.h"

namespace {

constexpr uint16_t serverPort = 9'000;

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order of the table's columns
struct Case {
  const char* name;
  bool opensBetween;  // one WebSocket before each change, instead of all at the start
  int routes;         // beyond this number, a change also removes the oldest route
  bool reloads;       // each route has options that no earlier one had
};

void require(bool holds, const std::string& what) {
  if (!holds) throw std::runtime_error(what);
}

base::Fd withDeadline(base::Fd socket) {
  const timeval deadline{20, 0};
  ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &deadline, sizeof deadline);
  return socket;
}

template <class Call>
base::Fd socketAt(uint16_t port, Call bindOrConnect) {
  base::Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  require(static_cast<bool>(socket), "cannot create a socket");
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  require(
      bindOrConnect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0,
      "cannot use port " + std::to_string(port));
  return withDeadline(std::move(socket));
}

void sendText(const base::Fd& socket, std::string_view text) {
  ::send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL);
}

std::string receiveText(const base::Fd& socket) {
  char buffer[4'096];
  const ssize_t size = ::recv(socket.get(), buffer, sizeof buffer, 0);
  return {buffer, static_cast<size_t>(std::max<ssize_t>(size, 0))};
}

// Both ends of a WebSocket through HAProxy. The handshake is the example of RFC 6455.
class WebSocket {
 public:
  explicit WebSocket(const base::Fd& listener) : client_(socketAt(80, ::connect)) {
    const std::string upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
    sendText(client_, "GET / HTTP/1.1\r\nHost: chat.example\r\n" + upgrade +
                          "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
    server_ = withDeadline(base::Fd(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)));
    receiveText(server_);
    sendText(server_, "HTTP/1.1 101 Switching Protocols\r\n" + upgrade +
                          "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n");
    require(receiveText(client_).starts_with("HTTP/1.1 101"), "a WebSocket was not opened");
  }

  bool carriesData() const {
    const std::string frame = "\x81\x02hi";
    sendText(server_, frame);
    return receiveText(client_) == frame;
  }

 private:
  base::Fd client_, server_;
};

ingress::Served container(const std::string& name, labels::Labels options) {
  options["host"] = name + ".example";
  labels::Labels given;
  for (const auto& [key, value] : options)
    given[("io.drover.lb." + name).append(".").append(key)] = value;
  ingress::Served served;
  served.name = name;
  served.routes = labels::routesOf({given, {}, {80}, name});
  served.standing = ingress::Served::Standing::ready;
  served.address = "127.0.0.1";
  served.reach = {{80, serverPort}};
  return served;
}

// Plain routes alternate with ones that have a certificate and ones that strip a prefix.
labels::Labels optionsOf(const Case& run, int change) {
  if (run.reloads) return {{"sticky", "cookie" + std::to_string(change)}};
  if (change % 3 == 0) return {{"tls", "redirect"}};
  if (change % 3 == 1) return {{"path", "/v" + std::to_string(change)}, {"strip", "true"}};
  return {};
}

struct Usage {
  long pss = 0, rss = 0, threads = 0;  // memory in KiB
};

long fieldOf(const std::string& text, const std::string& name) {
  const size_t at = text.find("\n" + name + ":");
  return at == std::string::npos ? 0 : std::stol(text.substr(at + name.size() + 2));
}

void notePeaks(const std::string& directory, Usage& peak) {
  Usage now;
  for (const auto& each : std::filesystem::directory_iterator("/proc")) {
    const std::string process = each.path();
    if (ingress::fileContent(process + "/cmdline").find(directory) == std::string::npos) continue;
    const std::string memory = ingress::fileContent(process + "/smaps_rollup");
    now.pss += fieldOf(memory, "Pss");
    now.rss += fieldOf(memory, "Rss");
    now.threads += fieldOf(ingress::fileContent(process + "/status"), "Threads");
  }
  peak = {std::max(peak.pss, now.pss), std::max(peak.rss, now.rss),
          std::max(peak.threads, now.threads)};
}

// Runs HAProxy for as long as it exists.
class Balancer {
 public:
  Balancer() { require(::mkdtemp(directory.data()) != nullptr, "cannot create " + directory); }
  Balancer(const Balancer&) = delete;
  Balancer& operator=(const Balancer&) = delete;
  ~Balancer() {
    ingress::HaproxyOrder end;
    end.directory = directory;
    ingress::hostHaproxy()(end, done);
    std::filesystem::remove_all(directory);
  }

  void apply(const ingress::AllServed& all) {
    const std::vector<ingress::Entry> entries = {{"web", 80},
                                                 {"websecure", 443, ingress::Entry::Kind::tls}};
    ingress::HaproxyOrder order;
    order.plan = ingress::balancePlan(all, entries, {}, [](const std::string&) { return false; });
    order.directory = directory;
    order.cookieKey = "key";
    order.certificates.authority = {"bench", authority_.certificate,
                                    std::string(authority_.key.reveal())};
    done = ingress::hostHaproxy()(std::move(order), std::move(done));
    require(done.fault.empty(), done.fault);
  }

  std::string directory = "/tmp/drover-bench-XXXXXX";
  ingress::HaproxyDone done;

 private:
  cluster::Credentials authority_ = cluster::makeAuthority(cluster::wallNow());
};

void measure(const Case& run, int changes, const base::Fd& listener) {
  Balancer balancer;
  ingress::AllServed all = {{"chat", container("chat", {{"entry", "web,websecure"}})}};
  balancer.apply(all);
  std::vector<WebSocket> sockets;
  Usage peak;
  for (int change = 0; change < changes; change++) {
    while (std::ssize(sockets) < (run.opensBetween ? change + 1 : changes))
      sockets.emplace_back(listener);
    const std::string name = "site" + std::to_string(change);
    all[name] = container(name, optionsOf(run, change));
    all.erase("site" + std::to_string(change - run.routes));
    balancer.apply(all);
    if (change % 10 == 9) notePeaks(balancer.directory, peak);
  }
  const long closed = changes - std::ranges::count_if(sockets, &WebSocket::carriesData);
  notePeaks(balancer.directory, peak);
  std::printf("| %s | %lu | %ld | %ld MB | %ld MB | %ld |\n", run.name, balancer.done.reloads - 1,
              closed, peak.pss * 1'024 / 1'000'000, peak.rss * 1'024 / 1'000'000, peak.threads);
  std::fflush(stdout);
}

}  // namespace

int main(int count, char** arguments) try {
  const int changes = count > 1 ? std::stoi(arguments[1]) : 1'000;
  const Case cases[] = {{"opened first, 50 routes", false, 50, false},
                        {"opened between changes, 50 routes", true, 50, false},
                        {"opened between changes, all routes stay", true, changes, false},
                        {"opened first, every change reloads", false, 10, true},
                        {"opened between changes, every change reloads", true, 10, true}};
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  require(::unshare(CLONE_NEWNET) == 0, "cannot create a network namespace; run it as root");
  base::runOrThrow({"ip", "link", "set", "lo", "up"});
  const base::Fd listener = socketAt(serverPort, ::bind);
  ::listen(listener.get(), SOMAXCONN);
  std::puts("| WebSockets | reloads | closed | PSS | RSS | threads |\n|---|---|---|---|---|---|");
  for (const Case& each : cases) {
    if (count < 3 || std::stoi(arguments[2]) == &each - cases + 1) measure(each, changes, listener);
  }
  return 0;
} catch (const std::exception& error) {
  std::fprintf(stderr, "%s\n", error.what());
  return 1;
}
