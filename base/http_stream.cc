#include "base/http_stream.h"

#include "base/stream_error.h"

namespace base {

Task<int> streamResponse(HttpClient& server, std::string request, TakePiece take) {
  const std::unique_ptr<HttpConnection> connection = co_await server.connect(true);
  co_await connection->stream->write(request);
  co_await connection->readHead(false);
  MessageReader& reader = connection->reader;
  const int status = reader.head().status();
  if (status != 200) co_return status;
  std::string piece;
  co_await take(piece);
  reader.collectInto(&piece);
  for (;;) {
    connection->rest.erase(0, reader.feedBody(connection->rest));
    if (!piece.empty()) co_await take(std::exchange(piece, std::string()));
    if (reader.bodyDone()) co_return status;
    co_await connection->stream->readable();
    const std::span<char> buffer = server.loop().scratch();
    const std::optional<size_t> got = connection->stream->tryRead(buffer);
    if (got == 0U && !reader.endOfStream()) throw StreamError("the response ended early");
    connection->rest.assign(buffer.data(), got.value_or(0));
  }
}

}  // namespace base
