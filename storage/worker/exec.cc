#include "storage/worker/exec.h"

#include <stdexcept>

#include "base/json.h"
#include "storage/replication/frame.h"
#include "storage/worker/waiting.h"

namespace storage {

void requireDone(const catalog::NodeReply& reply, const std::string& action) {
  if (!reply.done)
    throw base::ApiError(reply.status >= 400 ? reply.status : 503,
                         "cannot " + action + " on node " + reply.node.name + ": " + reply.why());
}

base::Task<std::unique_ptr<Exec>> Exec::start(Worker worker, Arguments command) {
  base::JsonWriter json;
  json.object().member("AttachStdin", true).member("AttachStdout", true);
  json.member("AttachStderr", true).members("Cmd", command).endObject();
  base::HttpCall call =
      catalog::changeCall("POST", "/containers/" + worker.container + "/exec", json.text());
  const catalog::NodeReply created = co_await worker.client.call(worker.node, std::move(call));
  requireDone(created, "run a command");
  std::string id(base::text(base::parseJson(created.body), "Id"));

  std::unique_ptr<base::HttpConnection> connection =
      co_await worker.client.clientFor(worker.node).connect(true);
  const std::string request = "POST /exec/" + id +
                              "/start HTTP/1.1\r\nHost: docker\r\nConnection: Upgrade\r\n"
                              "Upgrade: tcp\r\nContent-Type: application/json\r\n"
                              "Content-Length: 2\r\n\r\n{}";
  co_await connection->stream->write(request);
  co_await connection->readHead(false);
  if (const int status = connection->reader.head().status(); status != 101)
    throw std::runtime_error("cannot run a command on node " + worker.node.name +
                             ": the engine responded with status " + std::to_string(status));
  co_return std::make_unique<Exec>(std::move(worker), std::move(id), std::move(connection));
}

Exec::Exec(Worker worker, std::string id, std::unique_ptr<base::HttpConnection> connection)
    : worker_(std::move(worker)),
      loop_(connection->stream->loop()),
      id_(std::move(id)),
      connection_(std::move(connection)),
      deadline_(loop_),
      reader_([](const std::exception_ptr&) {}) {}

void Exec::readInto(Sink sink) {
  reader_.spawn(read(std::move(sink)));
}

void Exec::readForeign(Sink sink) {
  output_.ignoresStderr = true;
  readInto(std::move(sink));
}

base::Task<> Exec::read(Sink sink) {
  const std::string error = co_await errorOf(pump(sink));
  hasEnded_ = true;
  if (!error.empty() && !output_.hasExited) failHere(error);
  if (onFailure_ && !output_.hasExited) failHere(whyEnded());
  changed_.fire();
}

base::Task<> Exec::pump(const Sink& sink) {
  std::string out = output_.push(connection_->rest);
  for (;;) {
    if (sink && !out.empty()) co_await sink(std::move(out));
    if (!output_.error.empty()) failHere(output_.error);
    if (output_.retries >= maxRetries_) failHere(output_.messages);
    if (!output_.reports.empty()) changed_.fire();
    co_await connection_->stream->readable();
    const std::span<char> buffer = loop_.scratch();
    const std::optional<size_t> got = connection_->stream->tryRead(buffer);
    if (got == 0U) co_return;
    out = output_.push({buffer.data(), got.value_or(0)});
  }
}

// If the process has ended, its output says why.
base::Task<> Exec::write(std::string bytes) {
  co_await errorOf(connection_->stream->write(bytes));
}

base::Task<> Exec::command(const std::string& text) {
  return write(replication::encodeFrame(replication::FrameType::command, text));
}

base::Task<Report> Exec::expect(std::string word) {
  while (output_.reports.empty() && failure_.empty() && !hasEnded_)
    co_await nextSignal(loop_, changed_);
  if (output_.reports.empty() || output_.reports.front().word != word) {
    failHere(whyEnded());
    throw std::runtime_error(failure_);
  }
  Report report = std::move(output_.reports.front());
  output_.reports.pop_front();
  // The engine copies stdout and stderr separately, so more output can follow this line.
  while (word == "exit" && failure_.empty() && !hasEnded_) co_await nextSignal(loop_, changed_);
  if (word == "exit" && !failure_.empty()) throw std::runtime_error(failure_);
  co_return report;
}

base::Task<> Exec::outputEnded() {
  while (failure_.empty() && !hasEnded_) co_await nextSignal(loop_, changed_);
  if (!failure_.empty()) throw std::runtime_error(failure_);
}

base::Task<uint64_t> Exec::exitStatus() {
  connection_->stream->shutdownWrite();
  co_await outputEnded();
  while (failure_.empty()) {
    const catalog::NodeReply reply =
        co_await worker_.client.get(worker_.node, "/exec/" + id_ + "/json");
    requireDone(reply, "get a command's exit status");
    const rapidjson::Document json = base::parseJson(reply.body);
    const rapidjson::Value& status = base::child(json, "ExitCode");
    if (!base::isTrue(json, "Running")) co_return status.IsUint() ? status.GetUint() : 255;
    co_await base::sleepFor(loop_, base::milliseconds(50));
  }
  throw std::runtime_error(failure_);
}

std::string Exec::whyEnded() const {
  return "the storage worker ended unexpectedly" +
         (output_.messages.empty() ? "" : ": " + output_.messages);
}

void Exec::fail(const std::string& why) {
  if (!failure_.empty()) return;
  failure_ = why;
  if (onFailure_) onFailure_(why);
  changed_.fire();
}

void Exec::failAfter(base::milliseconds limit, std::string why) {
  deadline_.start(limit, [this, why = std::move(why)] { failHere(why); });
}

base::Task<std::unique_ptr<Exec>> startProgram(Worker worker, Arguments arguments) {
  arguments.insert(arguments.begin(), "/drover-volume");
  return Exec::start(std::move(worker), std::move(arguments));
}

base::Task<Report> runProgram(Worker worker, Arguments arguments, std::string word) {
  const std::unique_ptr<Exec> exec = co_await startProgram(std::move(worker), std::move(arguments));
  exec->readInto(nullptr);
  Report report;
  if (!word.empty()) report = co_await exec->expect(word);
  co_await exec->expect("exit");
  co_return report;
}

}  // namespace storage
