#include "workloads/orchestrator/images/image_streams.h"

#include "base/url.h"
#include "docker/heads.h"

namespace orchestrator {
namespace {

constexpr size_t maxEngineMessage = size_t{1} << 20;  // bytes

base::Task<std::string> wholeBody(base::HttpConnection& connection) {
  std::string body;
  while (!connection.reader.bodyDone()) {
    const std::string bytes = co_await nextBodyBytes(connection);
    body += bytes;
    if (body.size() > maxEngineMessage) throw base::StreamError("response too large");
  }
  co_return body;
}

}  // namespace

base::Task<HttpConnectionPtr> beginImageSave(base::HttpClient& engine, std::string image) {
  HttpConnectionPtr source = co_await engine.connect(true);
  const std::string request = "GET /images/get?names=" + base::encodeQueryValue(image) +
                              " HTTP/1.1\r\nHost: docker\r\n\r\n";
  co_await source->stream->write(request);
  co_await source->readHead(false);
  if (source->reader.head().status() != 200) {
    const std::string body = co_await wholeBody(*source);
    throw base::StreamError(docker::errorMessage(body));
  }
  co_return source;
}

base::Task<std::string> nextBodyBytes(base::HttpConnection& connection) {
  std::string bytes;
  for (;;) {
    connection.reader.collectInto(&bytes);
    connection.rest.erase(0, connection.reader.feedBody(connection.rest));
    connection.reader.collectInto(nullptr);
    if (!bytes.empty() || connection.reader.bodyDone()) co_return bytes;
    co_await connection.stream->readable();
    const std::span<char> buffer = connection.stream->loop().scratch();
    const std::optional<size_t> got = connection.stream->tryRead(buffer);
    if (got == 0 && !connection.reader.endOfStream())
      throw base::StreamError("connection closed in the middle of the response");
    connection.rest.assign(buffer.data(), got.value_or(0));
  }
}

base::Task<HttpConnectionPtr> beginImageLoad(base::HttpClient& engine) {
  HttpConnectionPtr sink = co_await engine.connect(true);
  co_await sink->stream->write(
      "POST /images/load?quiet=1 HTTP/1.1\r\nHost: docker\r\nContent-Type: application/x-tar\r\n"
      "Transfer-Encoding: chunked\r\n\r\n");
  co_return sink;
}

bool hasLoadEnded(base::HttpConnection& connection) {
  const std::span<char> buffer = connection.stream->loop().scratch();
  connection.rest.append(buffer.data(), connection.stream->tryRead(buffer).value_or(0));
  return !connection.rest.empty();
}

base::Task<> finishImageLoad(base::HttpConnection& connection) {
  co_await connection.readHead(false);
  const int status = connection.reader.head().status();
  const std::string body = co_await wholeBody(connection);
  const std::string error =
      status == 200 ? docker::progressError(body) : docker::errorMessage(body);
  if (!error.empty()) throw base::StreamError(error);
}

}  // namespace orchestrator
