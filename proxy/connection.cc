#include "proxy/connection.h"

#include <sys/socket.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "access/auth/identification.h"
#include "base/acceptor.h"
#include "base/api_error.h"
#include "base/offload.h"
#include "base/tunnel.h"
#include "cluster/catalog/merge.h"
#include "proxy/http/gate.h"
#include "proxy/http/grpc_guard.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

// What a client of HTTP/2 says first (RFC 9113 3.4). Newer engines speak it for gRPC.
constexpr std::string_view http2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
// Where a server of Go's sends whom it does not speak HTTP/2 with.
constexpr std::string_view http2Moved = "/%2A";

// Ends the tunnel at a request that is not gRPC.
base::Task<> inspectGrpc(GrpcGuard& guard, base::Stream& upstream,
                         const base::Transfer::Inspect& next, std::string_view bytes) {
  if (!guard.admit(bytes)) {
    upstream.cancel("the request is not gRPC");
    throw base::StreamError("the request is not gRPC");
  }
  co_await next(bytes);
}

base::Level levelOf(const RequestSummary& request, bool isFromNode) {
  if (request.cause == RequestSummary::Cause::defect) return base::Level::error;
  const bool isOrdinary = request.status < 400 || request.status == RequestSummary::clientGone ||
                          request.cause == RequestSummary::Cause::request ||
                          (request.status < 500 && request.error.empty());
  if (!isOrdinary) return base::Level::warn;
  return isFromNode ? base::Level::debug : base::Level::info;  // nodes talk all the time
}

// A number for each request, to find its line again.
uint64_t nextRequestId() {
  static uint64_t last = 0;
  return ++last;
}

}  // namespace

std::string addressOf(std::string_view peer) {
  std::string_view address = peer.substr(0, peer.rfind(':'));
  if (address.starts_with('[')) address = address.substr(1, address.size() - 2);
  if (address.starts_with("::ffff:")) address.remove_prefix(7);
  return std::string(address);
}

Connection::Connection(std::unique_ptr<base::Stream> stream, Arrival arrival, Api& api,
                       docker::Engine& engine, const ConnectionLimits& limits, BodyBudget& bodies,
                       base::Log& log, QuietLog& quiet, Metrics& metrics)
    : client_(std::move(stream), limits.http, bodies),
      arrival_(std::move(arrival)),
      api_(api),
      engine_(engine),
      limits_(limits),
      bodies_(bodies),
      log_(log),
      quiet_(quiet),
      metrics_(metrics),
      timer_(client_.stream->loop()),
      isStranger_(arrival_.tls != nullptr) {
  client_.fromNode = arrival_.atPeersPort;
  client_.seesOneNode = arrival_.seesOneNode;
  client_.showsCredentialPerRequest = arrival_.isWeb;
  client_.caller.address = addressOf(arrival_.peer);
  const int fd = client_.stream->fd();
  if (arrival_.isWeb) {
    client_.principal.sender = Sender::web;
  } else if (!client_.fromNode && base::isUnixSocket(fd)) {
    client_.principal = {Sender::local, base::userOf(fd)};
    if (!arrival_.identifiesPeer && !arrival_.tls)
      client_.caller.credential = {.kind = auth::Credential::Kind::socket,
                                   .name = client_.principal.name};
  } else if (!client_.fromNode) {
    client_.principal.sender = Sender::client;
    if (!arrival_.tls) client_.caller.credential.kind = auth::Credential::Kind::plainTcp;
  }
  client_.admitted = [this] {
    if (arrival_.isWeb && std::exchange(isStranger_, false) && known_) known_();
  };
  client_.serveNested = [this](std::unique_ptr<base::Stream> nested) {
    return serveNested(std::move(nested));
  };
}

// Reports one request when it is destroyed, however the request ends.
struct Connection::Record : RequestSummary {
  Record(Connection& connection, bool isStream)
      : RequestSummary{connection.client_.principal, connection.arrival_.peer,
                       &connection.api_.routes().back(), connection.api_.routes().size() - 1},
        self(connection),
        isStream(isStream),
        started(connection.client_.stream->loop().clockRead()),
        writtenBefore(connection.client_.stream->bytesWritten()) {
    if (isStream) self.metrics_.streamOpened();
  }
  Record(const Record&) = delete;
  Record& operator=(const Record&) = delete;
  ~Record() {
    if (isStream) self.metrics_.streamClosed();
    const base::Head& request = self.client_.request();
    base::Stream& stream = *self.client_.stream;
    method = request.method();
    path = request.target().substr(0, request.target().find('?'));
    if (self.client_.status) status = self.client_.status;
    duration = base::nanoseconds(stream.loop().readClock() - started);
    // The head had been read before this record began.
    bytesIn = stream.bytesRead() - std::exchange(self.countedIn_, stream.bytesRead());
    bytesOut = stream.bytesWritten() - writtenBefore;
    self.report(*this);
    if (!self.client_.fromNode) self.api_.accessControl().finished(self.client_, *this);
  }

  void found(const RouteMatch& match) {
    route = match.row;
    routeIndex = match.index;
    self.client_.stream->loop().doing(route->pattern);
    if (isStream || route->flow == Flow::exchange) return;
    isStream = true;
    self.metrics_.streamOpened();
  }

  Connection& self;
  bool isStream;
  uint64_t started, writtenBefore;
};

void Connection::report(const RequestSummary& request) {
  metrics_.requestDone(request.routeIndex, request.method, request.status,
                       std::chrono::duration<double>(request.duration).count(), request.bytesIn,
                       request.bytesOut);
  const base::Level level = levelOf(request, client_.fromNode);
  if (!log_.enabled(level)) return;
  // The later lines can quote a container's output, which may have secrets.
  const std::string reason = request.error.substr(0, request.error.find('\n'));
  base::Field fields[] = {
      {"id", nextRequestId()},
      {"client", request.client},
      {"method", request.method},
      {"path", request.path},
      {"route", request.route->pattern},
      {"status", request.status},
      {"duration_ms", std::chrono::round<std::chrono::microseconds>(request.duration)},
      {"bytes_in", request.bytesIn},
      {"bytes_out", request.bytesOut},
      {"principal", request.principal.name},
      {"action", request.route->action},
      {"reason", reason}};
  const std::span<const base::Field> shown(fields, std::size(fields) - request.error.empty());
  if (isStranger_) {
    quiet_.line(level, "request", shown);
  } else {
    log_.line(level, "request", shown);
  }
}

base::Task<> Connection::serve() {
  try {
    bool isIn = true;
    if (arrival_.tls) isIn = co_await shakeHands();
    if (arrival_.identifiesPeer) isIn = co_await identifyPeer();
    if (isIn) co_await serveRequests();
  } catch (const base::ProtocolError& broken) {
    tellLost(base::Level::warn, broken.what());
  } catch (const base::StreamError& broken) {
    // A client that is merely gone is nothing special; one that took too long over a handshake or a
    // request's head is.
    base::Level level = timing_ == Timing::head ? base::Level::warn : base::Level::debug;
    tellLost(level, broken.what());
  }
}

base::Task<> Connection::serveNested(std::unique_ptr<base::Stream> stream) {
  Arrival arrival = arrival_;
  arrival.tls = nullptr;
  arrival.isWeb = arrival.identifiesPeer = false;
  Connection nested(std::move(stream), std::move(arrival), api_, engine_, limits_, bodies_, log_,
                    quiet_, metrics_);
  nested.client_.principal = client_.principal;
  nested.client_.caller = client_.caller;
  co_await nested.serve();
}

void Connection::tellLost(base::Level level, const char* why) {
  base::Field fields[] = {{"client", arrival_.peer}, {"reason", why}};
  if (isStranger_) {
    quiet_.line(level, "connection lost", fields);
  } else {
    log_.line(level, "connection lost", fields);
  }
}

// A session costs tens of kilobytes, so it is not made before the other side has said something.
// False if the client was refused.
base::Task<bool> Connection::shakeHands() {
  startTimer(true);
  co_await client_.stream->readable();
  const base::TlsContext* tls = arrival_.tls();
  if (!tls) throw base::StreamError("this listener no longer has a certificate");
  bool isRefused = false;
  try {
    co_await client_.stream->acceptTls(*tls);
  } catch (const base::ProtocolError& broken) {
    tellLost(base::Level::warn, broken.what());
    isRefused = true;
  }
  if (isRefused) {
    // It may have sent its request already, and would see a reset in place of the reason.
    co_await base::lingerClose(*client_.stream);
    co_return false;
  }
  const std::optional<base::TlsPeer> peer = client_.stream->peer();
  if (peer && !client_.fromNode)
    client_.caller.credential = api_.accessControl().credentialOf(*peer);
  std::string name = peer ? peer->commonName : "";
  if (!arrival_.isWeb) arrival_.peer += " " + name;
  client_.principal.name = name;
  if (client_.fromNode) nodeName_ = name;
  isStranger_ = name.empty();
  client_.isStranger = isStranger_;
  if (!isStranger_ && known_) known_();
  co_return true;
}

// False if the account has too many connections. Anybody on the host can open one.
base::Task<bool> Connection::identifyPeer() {
  ucred process{};
  socklen_t size = sizeof process;
  if (::getsockopt(client_.stream->fd(), SOL_SOCKET, SO_PEERCRED, &process, &size) != 0)
    co_return false;
  try {
    api_.accessControl().takeSeat(client_, client_.principal.name);
  } catch (const base::ApiError& refused) {
    quiet_.line(base::Level::warn, "connection refused",
                {{"client", arrival_.peer}, {"reason", refused.what()}});
    co_return false;
  }
  auto lookUp = [uid = process.uid] { return auth::unixCredential(uid); };
  client_.caller.credential = co_await base::offload(client_.stream->loop(), std::move(lookUp));
  co_return true;
}

base::Task<> Connection::serveRequests() {
  while (client_.keepAlive && !finishing_) {
    std::optional<base::HttpError> malformed;
    bool more = false;
    try {
      more = co_await readRequest();
    } catch (const base::HttpError& error) {
      malformed = error;
    }
    timing_ = Timing::nothing;
    busy_ = true;
    if (malformed) {
      co_await refuse(*malformed);
      break;
    }
    if (!more) co_return;
    if (isHttp2()) {
      co_await tunnelHttp2();
      break;
    }
    co_await answerRequest();
    busy_ = false;
    client_.body.release();
    client_.reader.reset();
    if (client_.isForwarded) endForwarded();
  }
  busy_ = true;
  co_await base::lingerClose(*client_.stream);
}

void Connection::finish() {
  finishing_ = true;
  if (!busy_) cancel("shutting down");
}

void Connection::startTimer(bool forHead) {
  Timing wanted = forHead ? Timing::head : Timing::idle;
  if (timing_ == wanted) return;
  timing_ = wanted;
  // A stranger is held to the short time whether it has begun a request or not.
  base::milliseconds head = limits_.headTimeout, idle = limits_.idleTimeout;
  if (isStranger_) head = idle = std::min(head, limits_.newcomerTimeout);
  base::milliseconds most = forHead ? head : idle;
  deadline_ = client_.stream->loop().now() + most;
  if (!timerEnds_ || *timerEnds_ > deadline_) setTimer(most);
}

// A request that comes in time leaves the timer as it is: to set it for each costs more than to
// look now and then whether the wait that it was set for is over.
void Connection::setTimer(base::milliseconds delay) {
  base::Loop& loop = client_.stream->loop();
  timerEnds_ = loop.now() + delay;
  timer_.start(delay, [this, &loop] {
    timerEnds_.reset();
    if (timing_ == Timing::nothing) return;
    if (loop.now() < deadline_) {
      setTimer(deadline_ - loop.now());
    } else {
      cancel(timing_ == Timing::head ? "timed out reading the request headers" : "idle timeout");
    }
  });
}

bool Connection::isHttp2() const {
  return !client_.reader.started() && std::string_view(client_.rest).starts_with(http2Preface);
}

// False when the client has no more requests.
base::Task<bool> Connection::readRequest() {
  base::MessageReader& reader = client_.reader;
  std::string& rest = client_.rest;
  for (;;) {
    bool maybeHttp2 = !reader.started() && !rest.empty() && http2Preface.starts_with(rest);
    if (isHttp2()) co_return true;
    if (!maybeHttp2 && !rest.empty()) {
      size_t used = reader.feedHead(rest);
      rest.erase(0, used);
      if (rest.empty() && rest.capacity() > 512) std::string().swap(rest);
      if (reader.headDone()) co_return true;
    }
    startTimer(reader.started() || maybeHttp2);
    co_await client_.stream->readable();
    std::span<char> buffer = client_.stream->loop().scratch();
    std::optional<size_t> got = client_.stream->tryRead(buffer);
    if (!got) continue;
    if (*got == 0) co_return false;
    rest.append(buffer.data(), *got);
  }
}

base::Task<> Connection::refuse(base::HttpError malformed) {
  Record record(*this, false);
  record.error = malformed.what();
  co_await api_.fail(client_, malformed.status(), malformed.what(), true);
}

base::Task<> Connection::answerRequest() {
  client_.status = 0;
  client_.upstream = engine_.name();
  Record record(*this, false);
  int status = 0;
  try {
    co_await answer(record);
  } catch (const base::Unreachable& down) {
    status = 503;
    record.error = down.what();
  } catch (const base::ApiError& error) {
    status = error.status();
    record.error = error.what();
    if (status < 500 && !dynamic_cast<const base::HttpError*>(&error))
      record.cause = Record::Cause::request;
  } catch (const base::StreamError& broken) {
    status = 503;
    record.error = client_.upstream + ": " + broken.what();
  } catch (const catalog::MergeError& wrong) {
    status = 500;
    record.error = wrong.what();
  } catch (const std::exception& unforeseen) {
    status = 500;
    record.error = unforeseen.what();
    record.cause = Record::Cause::defect;
  }
  if (!status) co_return;
  if (client_.status || client_.stream->peerGone()) {
    // Once an answer has begun, that the connection ends is all that can still be said.
    client_.keepAlive = false;
    co_return;
  }
  co_await api_.fail(client_, status, record.error, !client_.reader.bodyDone());
}

// What passes the gate is answered, and what does not is told why.
base::Task<> Connection::answer(Record& record) {
  api_.authenticate(client_);
  if (client_.fromNode && client_.request().target().starts_with(forwardPrefix)) beginForwarded();
  if (arrival_.isWeb) client_.isStranger = true;
  Passage passage = pass(api_.routes(), client_.principal.sender, client_.reader.head());
  record.found(passage.route);
  if (arrival_.isWeb && client_.request().target() == "/") {
    co_await sendMoved(client_, "/drover/ui/");
  } else if (passage.status == 301) {
    co_await sendMoved(client_, passage.message);
  } else if (passage.status == 417) {
    client_.keepAlive = false;
    co_await sendBare(client_, passage.status);
  } else if (passage.status) {
    co_await api_.fail(client_, passage.status, std::move(passage.message), passage.close);
  } else {
    co_await api_.serve(client_, std::move(passage));
  }
}

// For this one request, the connection is that of the client whom the other node names.
void Connection::beginForwarded() {
  const Sender sender = client_.principal.sender;
  if (sender != Sender::node && sender != Sender::foreignNode) return;
  base::Head& request = client_.reader.head();
  std::optional<Caller> caller = decodeCaller(request.find(callerHeader).value_or(""));
  if (!caller) throw base::HttpError(400, "a forwarded request must name its caller");
  request.retarget(std::string(request.target().substr(forwardPrefix.size())));
  client_.caller = std::move(*caller);
  client_.principal = {Sender::client};
  client_.fromNode = false;
  client_.isForwarded = true;
}

void Connection::endForwarded() {
  client_.body.limitBy(nullptr);
  client_.caller = {};
  client_.principal = {Sender::stranger, nodeName_};
  client_.fromNode = true;
  client_.isForwarded = false;
}

base::Task<> Connection::tunnelHttp2() {
  client_.status = 0;
  Record record(*this, true);
  api_.authenticate(client_);
  if (!mayTunnelHttp2(client_.principal.sender, api_.engineVersion())) {
    record.error = "HTTP/2 is not supported here";
    client_.status = 505;
    client_.keepAlive = false;
    if (!client_.fromNode) co_await sendMoved(client_, http2Moved);
    co_return;
  }
  std::unique_ptr<auth::Gatekeeper::Watch> watch;
  try {
    watch = api_.accessControl().admitHttp2(client_, {record.route, record.routeIndex, {}, {}, {}});
  } catch (const base::ApiError& refused) {
    record.error = refused.what();
    client_.status = refused.status();
  }
  if (!record.error.empty()) {
    // As a server without HTTP/2 responds, after which clients fall back to HTTP/1.1.
    const int status = client_.status;
    client_.keepAlive = false;
    co_await sendMoved(client_, http2Moved);
    client_.status = status;
    co_return;
  }
  client_.status = 503;  // HTTP/2 has no words of ours for it; the connection ends
  GrpcGuard guard;
  try {
    std::unique_ptr<base::HttpConnection> upstream = co_await engine_.connect(true);
    RelayOptions build = api_.grpcOptions(client_);
    base::Transfer::Inspect inspect;
    if (api_.isClustered()) {
      inspect = [&guard, &upstream, next = std::move(build.inspectUpload)](std::string_view bytes) {
        return inspectGrpc(guard, *upstream->stream, next, bytes);
      };
      co_await inspect(client_.rest);
    }
    co_await upstream->stream->write(client_.rest);
    client_.status = 101;
    co_await base::tunnel(*client_.stream, *upstream->stream, std::move(inspect),
                          std::move(build.inspectResponse));
  } catch (const base::Unreachable& down) {
    record.error = down.what();
  } catch (const base::StreamError&) {
    if (!guard.hasRefused()) throw;
  }
  if (!guard.hasRefused()) co_return;
  client_.status = 505;
  const std::string refusal = guard.refusal();
  co_await client_.stream->write(refusal);
}

}  // namespace proxy
