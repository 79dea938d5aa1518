#include "base/answer_server.h"

#include <optional>
#include <span>
#include <utility>

#include "base/acceptor.h"
#include "base/http.h"
#include "base/http_heads.h"
#include "base/stream.h"

namespace base {
namespace {

constexpr milliseconds patience(10'000);

std::string hostOf(int fd) {
  std::string peer = peerOf(fd);
  return peer.substr(0, peer.rfind(':'));
}

Task<std::string> readSome(Stream& stream) {
  for (;;) {
    co_await stream.readable();
    std::span<char> buffer = stream.loop().scratch();
    std::optional<size_t> got = stream.tryRead(buffer);
    if (!got) continue;
    if (*got == 0) throw StreamError("connection closed before a request was received");
    co_return std::string(buffer.data(), *got);
  }
}

// What came after the head.
Task<std::string> readHead(Stream& stream, MessageReader& reader) {
  for (;;) {
    std::string bytes = co_await readSome(stream);
    size_t used = reader.feedHead(bytes);
    if (reader.headDone()) co_return bytes.substr(used);
  }
}

// False if it is longer than `most`. `bytes` came already.
Task<bool> readBody(Stream& stream, MessageReader& reader, std::string bytes, size_t most,
                    std::string& body) {
  if (reader.head().find("Expect")) co_await stream.write("HTTP/1.1 100 Continue\r\n\r\n");
  reader.collectInto(&body);
  for (;;) {
    reader.feedBody(bytes);
    if (body.size() > most || reader.contentLength() > most) co_return false;
    if (reader.bodyDone()) co_return true;
    bytes = co_await readSome(stream);
  }
}

}  // namespace

AnswerServer::AnswerServer(Loop& loop, Fd listener, Limits limits, std::string what,
                           Answering answering, Log& log)
    : loop_(loop),
      listener_(std::move(listener)),
      limits_(limits),
      what_(std::move(what)),
      answering_(std::move(answering)),
      log_(log),
      tasks_([this](std::exception_ptr fault) {
        try {
          std::rethrow_exception(fault);
        } catch (const std::exception& why) {
          log_.debug(what_ + " connection lost", {{"reason", why.what()}});
        }
      }) {
  auto accepted = [this](Fd fd) { tasks_.spawn(serve(std::move(fd))); };
  auto exhausted = [this](const std::string& why) {
    log_.warn("cannot accept " + what_ + " connections", {{"reason", why}});
  };
  tasks_.spawn(acceptAll(loop_, listener_.get(), accepted, exhausted));
}

Task<> AnswerServer::serve(Fd fd) {
  Question question;
  question.from = hostOf(fd.get());
  Tally<std::string>::One own(connections_, question.from);
  if (connections_.holders() > limits_.askers || own.held() > limits_.ofOne) co_return;
  Stream stream(loop_, std::move(fd));
  Timer timer(loop_);
  timer.start(patience, [&stream] { stream.cancel("timed out waiting for a request"); });
  MessageReader reader(MessageReader::Kind::request, {});
  std::string rest = co_await readHead(stream, reader);
  bool isTaken = true;
  if (limits_.body > 0)
    isTaken = co_await readBody(stream, reader, std::move(rest), limits_.body, question.body);
  timer.stop();
  question.method = reader.head().method();
  question.target = reader.head().target();
  question.accept = reader.head().find("Accept").value_or("");
  bool isHead = question.method == "HEAD";
  Answer answer{413, "text/plain", "too large\n"};
  if (isTaken) answer = co_await answering_(std::move(question));
  std::string out = "HTTP/1.1 " + std::to_string(answer.status) + " ";
  out.append(reasonPhrase(answer.status)).append("\r\nContent-Type: ").append(answer.type);
  out.append("\r\nConnection: close\r\nContent-Length: " + std::to_string(answer.body.size()) +
             "\r\n\r\n");
  if (!isHead) out.append(answer.body);
  timer.start(patience, [&stream] { stream.cancel("timed out sending the response"); });
  co_await stream.write(out);
  co_await lingerClose(stream);
}

}  // namespace base
