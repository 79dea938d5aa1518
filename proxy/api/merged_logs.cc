#include "proxy/api/merged_logs.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "base/fault.h"
#include "base/http_heads.h"
#include "base/http_stream.h"
#include "base/rfc3339.h"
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
      format_(std::move(format)),
      merger_(format_, query_.flag("follow") ? LogMerger::livePatience : pastLogsPatience),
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
  base::TakePiece take = std::bind_front(&MergedLogs::takePiece, this, container);
  co_await base::streamResponse(parts_.nodeClient.clientFor(node), std::move(request),
                                std::move(take));
}

base::Task<> MergedLogs::takePiece(std::string container, std::string piece) {
  merger_.push(container, piece, now());
  news_.fire();
  while (merger_.isFull(container)) co_await room_.wait();
}

void MergedLogs::prepend(KeptLogCalls& calls, std::vector<KeptSource> kept) {
  keptCalls_ = &calls;
  if (!query_.has("tail") || query_.number("tail") != 0) kept_ = std::move(kept);
}

void MergedLogs::warn(const std::string& details, const std::string& text) {
  appendLogLine(warnings_, format_, 2, base::rfc3339Now(), details, text + "\n");
}

// The response has begun, so an error can only be a line of it.
base::Task<> MergedLogs::fetchKept(KeptSource source, std::optional<std::string>& frames) {
  std::string out;
  try {
    const std::string text = co_await keptCalls_->read(source, query_);
    logs::eachLine(text, [&](const logs::LogLine& line) {
      appendLogLine(out, format_, line.isStderr ? 2 : 1, line.time, source.details, line.message);
    });
  } catch (const std::exception& error) {
    appendLogLine(out, format_, 2, base::rfc3339Now(), source.details,
                  std::string("drover cannot read the kept log: ") + error.what() + "\n");
  }
  frames = std::move(out);
}

// A few are searched at a time, which bounds the memory.
base::Task<> MergedLogs::sendKept(Exchange& exchange) {
  constexpr size_t readAhead = 6;
  std::deque<std::optional<std::string>> results;
  base::Scope reads(base::tellFaults(parts_.log, "kept logs"));
  for (auto next = kept_.begin(); next != kept_.end() || !results.empty(); results.pop_front()) {
    while (next != kept_.end() && results.size() < readAhead)
      reads.spawn(fetchKept(*next++, results.emplace_back()));
    while (!results.front()) co_await reads.taskEnded().wait();
    if (results.front()->empty()) continue;
    const std::string chunk = base::httpChunk(*results.front());
    co_await exchange.stream->write(chunk);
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
  if (!warnings_.empty()) head += base::httpChunk(warnings_);
  co_await exchange.stream->write(head);
  co_await sendKept(exchange);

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
