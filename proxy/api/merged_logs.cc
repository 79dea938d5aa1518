#include "proxy/api/merged_logs.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/fault.h"
#include "base/http_heads.h"
#include "base/wall_clock.h"
#include "cluster/catalog/unprotected.h"
#include "docker/status_text.h"
#include "docker/version.h"

namespace proxy {
namespace {

constexpr base::milliseconds lookForTasks(250), resumeAfter(500);
// Logs that are not followed all end, so only a node that hangs makes anybody wait this long.
constexpr base::milliseconds pastLogsPatience(3'000);

std::string sinceText(std::chrono::nanoseconds time) {
  constexpr int64_t second = 1'000'000'000;
  return std::to_string(time.count() / second) + "." +
         std::to_string(second + time.count() % second).substr(1);
}

}  // namespace

MergedLogs::MergedLogs(const ApiContext& parts, Sources sources, docker::Query query,
                       LogFormat format)
    : parts_(parts),
      sources_(std::move(sources)),
      query_(std::move(query)),
      format_(format),
      merger_(format, query_.flag("follow") ? LogMerger::livePatience : pastLogsPatience),
      streams_(base::tellFaults(parts.log, "merged logs")) {}

// `tail` applies only to the containers that existed when the request arrived.
std::string MergedLogs::targetOf(const std::string& container, const std::string& since) const {
  docker::Query asked;
  if (!since.empty()) asked.add("since", since);
  for (const char* each : {"stdout", "stderr", "follow", "since"}) {
    if (query_.has(each) && !asked.has(each)) asked.add(each, query_.value(each));
  }
  if (!isBegun_ && query_.has("tail")) asked.add("tail", query_.value("tail"));
  asked.add("timestamps", "1");
  return "/containers/" + container + "/logs?" + asked.text();
}

void MergedLogs::followNew() {
  for (LogSource& source : sources_()) {
    std::optional<cluster::NodeId> id = cluster::NodeId::parse(source.node);
    std::optional<cluster::Node> node = id ? parts_.locator.node(*id) : std::nullopt;
    if (!node || !node->up) continue;
    auto [entry, isNew] = followed_.try_emplace(source.container);
    Followed& followed = entry->second;
    const bool isDue = followed.endedAt && parts_.loop.now() >= *followed.endedAt + resumeAfter;
    if (!isNew && !(isDue && (source.resumes || source.version != followed.version))) continue;
    followed.endedAt.reset();
    followed.version = source.version;
    std::string target = targetOf(source.container, followed.since);
    // No line will mark the end of the old lines, which the client does not want.
    if (!isBegun_ && query_.number("tail") == 0) followed.since = sinceText(base::wallTime());
    streams_.spawn(follow(std::move(source), std::move(*node), std::move(target)));
  }
}

base::Task<> MergedLogs::follow(LogSource source, cluster::Node node, std::string target) {
  merger_.add(source.container, source.details);
  try {
    co_await read(source.container, std::move(node), std::move(target));
  } catch (const std::exception& failed) {
    parts_.log.debug("log stream ended",
                     {{"container", source.container}, {"reason", failed.what()}});
  }
  Followed& followed = followed_[source.container];
  followed.endedAt = parts_.loop.now();
  // The engine's own time stamps neither skip nor repeat a line if the clocks of the nodes differ.
  if (const int64_t latest = docker::parseTime(merger_.latestTime(source.container)); latest > 0)
    followed.since = sinceText(std::chrono::nanoseconds(latest + 1));
  merger_.remove(source.container);
  news_.fire();
}

base::Task<> MergedLogs::read(std::string container, cluster::Node node, std::string target) {
  if (skipsProtected_)
    co_await catalog::requireUnprotected(parts_.restrictions, allowlist::Reference::Kind::container,
                                         container);
  std::string request = "GET " + target + " HTTP/1.1\r\nHost: docker\r\n\r\n";
  base::HttpClient& server = parts_.nodeClient.clientFor(node);
  std::unique_ptr<base::HttpConnection> connection = co_await server.connect(true);
  co_await connection->stream->write(request);
  co_await connection->readHead(false);
  base::MessageReader& reader = connection->reader;
  if (reader.head().status() != 200) co_return;
  std::string text;
  reader.collectInto(&text);
  for (;;) {
    size_t used = reader.feedBody(connection->rest);
    connection->rest.erase(0, used);
    if (!text.empty()) {
      merger_.push(container, text, now());
      news_.fire();
    }
    text.clear();
    if (reader.bodyDone()) co_return;
    while (merger_.isFull(container)) co_await room_.wait();
    co_await connection->stream->readable();
    std::span<char> buffer = parts_.loop.scratch();
    std::optional<size_t> got = connection->stream->tryRead(buffer);
    if (!got) continue;
    if (*got == 0 && !reader.endOfStream()) co_return;
    connection->rest.assign(buffer.data(), *got);
  }
}

// In a turn of its own: see EventStream::news().
base::Task<> MergedLogs::news() {
  co_await news_.wait();
  co_await parts_.loop.nextTurn();
}

base::Task<> MergedLogs::run(Exchange& exchange, std::string_view common,
                             std::string_view version) {
  skipsProtected_ = !exchange.principal.isAdmin();
  exchange.status = 200;
  exchange.keepAlive = false;
  bool isOld = version.empty() || docker::isOlderVersion(version, "1.42");
  std::string head = "HTTP/1.1 200 OK\r\n";
  head += common;
  head += std::string("Content-Type: application/vnd.docker.") +
          (format_.isTerminal || isOld ? "raw" : "multiplexed") + "-stream\r\n";
  base::appendDate(head);
  head += "Connection: close\r\nTransfer-Encoding: chunked\r\n\r\n";
  co_await exchange.stream->write(head);

  bool isGone = false;
  const bool follows = query_.flag("follow");
  auto onGone = [this, &isGone] {
    isGone = true;
    news_.fire();
  };
  // `docker system dial-stdio` only half-closes the connection when its own client has gone.
  auto onEnd = [follows, onGone] {
    if (follows) onGone();
  };
  base::Stream::Watch watch(*exchange.stream, onEnd, onGone);
  base::Timer timer(parts_.loop);
  followNew();
  isBegun_ = true;
  while (!isGone) {
    std::string lines = merger_.take(now());
    room_.fire();
    if (!lines.empty()) {
      std::string chunk = base::httpChunk(lines);
      co_await exchange.stream->write(chunk);
      continue;
    }
    std::optional<LogMerger::Time> next = merger_.nextTake();
    if (!follows && streams_.empty() && !next) break;
    if (follows) followNew();
    base::milliseconds pause = lookForTasks;
    if (next) pause = std::clamp(*next - now(), base::milliseconds(1), lookForTasks);
    timer.start(pause, [this] { news_.fire(); });
    co_await news();
  }
  if (!isGone) co_await exchange.stream->write("0\r\n\r\n");
}

}  // namespace proxy
