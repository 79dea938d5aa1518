#include "proxy/api/snapshot_calls.h"

#include "base/http_heads.h"
#include "base/url.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

// Returns the names of the volume and of the snapshot.
std::pair<std::string, std::string> snapshotNamed(const Exchange& exchange,
                                                  const RouteMatch& match) {
  std::string_view rest = exchange.request().target();
  rest.remove_prefix(static_cast<size_t>(match.object.data() - rest.data()) + match.object.size() +
                     std::string_view("/snapshots/").size());
  return {base::decodePath(match.object).value_or(""),
          base::decodePath(rest.substr(0, rest.find_first_of("/?"))).value_or("?")};
}

}  // namespace

base::Task<> SnapshotCalls::forget(Exchange& exchange, RouteMatch match) {
  const std::pair<std::string, std::string> names = snapshotNamed(exchange, match);
  if (!exchange.principal.isAdmin()) {
    co_await storage_.admit(names.first);
    storage_.admitChange(names.first);
  }
  co_await storage_.forget(names.first, names.second,
                           docker::parseQuery(match.query).flag("backups"));
  co_await sendBare(exchange, 204);
}

base::Task<> SnapshotCalls::archive(Exchange& exchange, RouteMatch match) {
  const std::pair<std::string, std::string> names = snapshotNamed(exchange, match);
  if (!exchange.principal.isAdmin()) co_await storage_.admit(names.first);
  const storage::Requests::Export write = co_await storage_.openExport(
      names.first, names.second, docker::parseQuery(match.query).value("path"));
  storage::Exec::Sink sink = std::bind_front(&SnapshotCalls::sendChunk, this, std::ref(exchange));
  const std::string error = co_await storage::errorOf(write(std::move(sink)));
  if (!error.empty() && exchange.status == 0) throw base::ApiError(409, error);
  // Without the final chunk, the client knows that the archive is incomplete.
  if (!error.empty()) throw base::StreamError(error);
  co_await sendChunk(exchange, "");
}

// The head waits for the first bytes, so that an early error gets a status of its own.
base::Task<> SnapshotCalls::sendChunk(Exchange& exchange, std::string bytes) {
  std::string chunk;
  if (exchange.status == 0) {
    exchange.status = 200;
    exchange.keepAlive = false;
    chunk = "HTTP/1.1 200 OK\r\n" + context_.local.commonHeaders() +
            "Content-Type: application/x-tar\r\n";
    base::appendDate(chunk);
    chunk += "Connection: close\r\nTransfer-Encoding: chunked\r\n\r\n";
  }
  chunk += base::httpChunk(bytes);
  co_await exchange.stream->write(chunk);
}

}  // namespace proxy
