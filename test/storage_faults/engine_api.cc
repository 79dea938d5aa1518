#include "test/storage_faults/engine_api.h"

#include <sys/socket.h>

#include <array>
#include <filesystem>
#include <sstream>

#include "base/acceptor.h"
#include "base/api_error.h"
#include "base/json.h"
#include "base/stream_error.h"
#include "base/wall_clock.h"
#include "test/storage_faults/fake_worker.h"

namespace storage_faults {
namespace {

// Removes the first request from `input`, if that is complete.
std::optional<EngineRequest> takeRequest(std::string& input) {
  const std::string lengthHeader = "\r\nContent-Length: ";
  const size_t headEnd = input.find("\r\n\r\n"), header = input.find(lengthHeader);
  if (headEnd == std::string::npos) return std::nullopt;
  const size_t length = header < headEnd ? std::stoul(&input[header + lengthHeader.size()]) : 0;
  if (input.size() < headEnd + 4 + length) return std::nullopt;

  EngineRequest request;
  std::string target;
  std::istringstream(input) >> request.method >> target;
  if (target.starts_with("/v1.")) target.erase(0, target.find('/', 1));
  request.path = target.substr(0, target.find('?'));
  if (request.path != target) request.query = docker::parseQuery(&target[request.path.size() + 1]);
  request.body = input.substr(headEnd + 4, length);
  input.erase(0, headEnd + 4 + length);
  return request;
}

std::string encodeResponse(const EngineResponse& response) {
  return "HTTP/1.1 " + std::to_string(response.status) +
         " Status\r\nApi-Version: 1.41\r\nContent-Type: application/json\r\nContent-Length: " +
         std::to_string(response.body.size()) + "\r\n\r\n" + response.body;
}

EngineResponse errorResponse(int status, const std::string& message) {
  return {status, base::JsonWriter().object().member("message", message).endObject().text()};
}

// The jobs do not await the requests by which droverd watches its engine.
bool isFaultPoint(const EngineRequest& request) {
  return request.path != "/_ping" && request.path != "/version" && request.path != "/info";
}

// Returns when the input has ended, or after `limit`.
base::Task<> awaitEndOfInput(base::Stream& stream, base::Time limit) {
  std::array<char, 1> buffer{};
  while (stream.tryRead(buffer) != 0U && stream.loop().now() < limit)
    co_await base::sleepFor(stream.loop(), base::milliseconds(5));
}

}  // namespace

EngineApi::EngineApi(FakeEngine& engine, const std::string& socketPath)
    : engine_(engine),
      world_(engine.world),
      listener_(base::listenUnix(socketPath, {})),
      tasks_([this](const std::exception_ptr& fault) {
        try {
          std::rethrow_exception(fault);
        } catch (const base::StreamError&) {
          world_.trace(engine_.host + ": a connection has ended");
        } catch (const std::exception& error) {
          world_.ledger.fail(error.what());
        }
      }) {
  auto accepted = [this](base::Fd socket) { tasks_.spawn(serve(std::move(socket))); };
  tasks_.spawn(base::acceptAll(world_.loop, listener_.get(), accepted,
                               [this](const std::string& why) { world_.ledger.fail(why); }));
}

base::Task<> EngineApi::serve(base::Fd socket) {
  base::Stream stream(world_.loop, std::move(socket));
  for (std::string input;;) {
    const std::optional<EngineRequest> request = takeRequest(input);
    if (!request) {
      std::array<char, 4096> buffer{};
      const size_t got = co_await stream.read(buffer);
      if (got == 0) co_return;
      input.append(buffer.data(), got);
      continue;
    }
    if (request->path == "/events") co_return co_await streamEvents(stream);

    Fault fault = Fault::none;
    if (isFaultPoint(*request))
      fault = co_await world_.step(engine_.host, request->method + " " + request->path);
    if (const auto exec = execs_.extract(request->path); exec && fault == Fault::none)
      co_return co_await runExec(stream, exec.mapped());
    const std::string response = encodeResponse(
        fault == Fault::error ? errorResponse(500, "injected error") : handle(*request));
    if (fault == Fault::lostResponse) co_return;
    co_await stream.write(response);
  }
}

EngineResponse EngineApi::handle(const EngineRequest& request) {
  try {
    if (!request.path.ends_with("/exec")) return respond(engine_, request);
    const Container& container =
        engine_.container(std::filesystem::path(request.path).parent_path().filename());
    if (container.state != "running") throw base::ApiError(409, "Container is not running");
    const std::string id = std::to_string(world_.draw(UINT64_MAX));
    execs_["/exec/" + id + "/start"] = {container.id,
                                        base::texts(base::parseJson(request.body), "Cmd")};
    return {201, R"({"Id":")" + id + R"("})"};
  } catch (const base::ApiError& error) {
    world_.trace(engine_.host + ": responds with " + error.what());
    return errorResponse(error.status(), error.what());
  }
}

base::Task<> EngineApi::streamEvents(base::Stream& stream) {
  size_t sent = engine_.events.size();
  co_await stream.write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
  for (;;) {
    while (sent == engine_.events.size()) co_await engine_.emitted.wait();
    std::ostringstream chunk;
    chunk << std::hex << engine_.events.size() - sent << "\r\n" << &engine_.events[sent] << "\r\n";
    sent = engine_.events.size();
    const std::string bytes = chunk.str();
    co_await stream.write(bytes);
  }
}

base::Task<> EngineApi::runExec(base::Stream& stream, Exec exec) {
  const auto container = std::ranges::find(engine_.containers, exec.container, &Container::id);
  if (container == engine_.containers.end() || container->state != "running") {
    const std::string response = encodeResponse(errorResponse(409, "Container is not running"));
    co_return co_await stream.write(response);
  }
  container->usedAtMs = base::unixTime<base::milliseconds>();
  {
    Process process(world_, engine_.processes, stream, engine_.host, exec.container,
                    engine_.mountsOf(*container), exec.command);
    co_await stream.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
    co_await runFakeWorker(process);
  }
  stream.shutdownWrite();
  co_await base::lingerClose(stream);
}

base::Fd EngineApi::startPauseGuard(std::vector<std::string> arguments) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
    throw std::system_error(errno, std::generic_category(), "socketpair");
  tasks_.spawn(guardPause(base::Fd(ends[1]), std::move(arguments)));
  return base::Fd(ends[0]);
}

// Returns false after an error response. The guard takes a lost response for a success.
base::Task<bool> EngineApi::postAction(std::string container, std::string action) {
  const EngineRequest request{"POST", "/containers/" + container + "/" + action, {}, {}};
  const Fault fault = co_await world_.step(engine_.host, "pause guard: " + action);
  if (fault == Fault::error) co_return false;
  co_return handle(request).status == 204 || action == "unpause";
}

// The arguments are the engine's socket, the marker, the limit, and the containers.
base::Task<> EngineApi::guardPause(base::Fd socket, std::vector<std::string> arguments) {
  base::Stream stream(world_.loop, std::move(socket));
  const base::Time limit = world_.loop.now() + base::milliseconds(std::stoll(arguments.at(2)));
  std::vector<std::string> paused;
  bool isPaused = true;
  for (size_t i = 3; i < arguments.size() && isPaused; i++) {
    isPaused = co_await postAction(arguments[i], "pause");
    if (isPaused) paused.push_back(arguments[i]);
  }
  auto print = [&stream](std::string_view line) {
    ::send(stream.fd(), line.data(), line.size(), MSG_NOSIGNAL);
  };
  print(isPaused ? "paused\n" : "error the engine has refused\n");
  if (isPaused) co_await awaitEndOfInput(stream, limit);
  const bool isExpired = world_.loop.now() >= limit;

  const Fault fault = co_await world_.step(engine_.host, "pause guard: end");
  if (fault == Fault::lostResponse) co_return;
  for (const std::string& each : paused) {
    for (bool isResumed = false; !isResumed;) isResumed = co_await postAction(each, "unpause");
  }
  std::filesystem::remove(arguments[1]);
  print(isExpired ? "expired\n" : "resumed 1\n");
}

}  // namespace storage_faults
