#include "access/audit/syslog_export.h"

#include <linux/sockios.h>
#include <openssl/ssl.h>
#include <sys/ioctl.h>
#include <sys/un.h>

#include <algorithm>
#include <system_error>

#include "access/audit/scan.h"
#include "base/backoff.h"
#include "base/offload.h"
#include "base/private_file.h"

namespace audit {
namespace {

constexpr std::chrono::seconds exportInterval(1), serverTimeout(30), maxRetryDelay(10);
constexpr int batchesPerRound = 10;

base::TlsContext tlsContextFor(const std::string& host, const std::string& caFile) {
  base::TlsOptions options;
  options.role = base::TlsOptions::Role::client;
  options.onlyTls13 = false;
  const std::string path = caFile.empty() ? X509_get_default_cert_file() : caFile;
  options.authorities = readFile(path);
  if (options.authorities.empty())
    throw std::runtime_error(path + " is missing or empty; set audit_syslog_ca");
  base::TlsContext context = base::TlsContext::inMemory(options);
  X509_VERIFY_PARAM* checks = SSL_CTX_get0_param(context.get());
  if (X509_VERIFY_PARAM_set1_ip_asc(checks, host.c_str()) != 1 &&
      X509_VERIFY_PARAM_set1_host(checks, host.data(), host.size()) != 1)
    throw std::runtime_error("invalid host name " + host);
  return context;
}

}  // namespace

std::string syslogMessage(const Line& line, std::string_view node) {
  static const std::string denied = memberText("Decision", "denied");
  constexpr size_t microseconds = 26;  // RFC 5424 allows six digits of a second
  // The facility "log audit" (13), with the severity warning (4) or informational (6).
  std::string message = line.has(denied) ? "<108>1 " : "<110>1 ";
  message.append(line.time.substr(0, microseconds)).append("Z ").append(node);
  return message.append(" drover - audit - ").append(line.text);
}

SyslogExport::SyslogExport(base::Loop& loop, base::Log& log, const Journal& journal,
                           AuditSettings settings, std::string node)
    : loop_(loop),
      log_(log),
      journal_(journal),
      settings_(std::move(settings)),
      node_(std::move(node)),
      cursorPath_(journal.directory() + "/exported") {
  tasks_.spawn(run());
}

uint64_t SyslogExport::lag() const {
  const uint64_t newest = journal_.head().value_or(Head()).sequence;
  return newest - std::min(newest, delivered_.value_or(journal_.startedAfter()));
}

base::Task<> SyslogExport::run() {
  base::Backoff backoff(exportInterval, maxRetryDelay);
  for (;;) {
    base::milliseconds delay = exportInterval;
    try {
      if (!delivered_ && journal_.head()) co_await loadCursor();
      while (delivered_ && lag() > 0) co_await exportSome();
      backoff.reset();
    } catch (const std::exception& error) {
      if (error_.empty())
        log_.warn("cannot export the audit log",
                  {{"server", settings_.auditSyslog.text()}, {"reason", error.what()}});
      error_ = error.what();
      stream_.reset();
      delay = backoff.fail(loop_.now());
    }
    co_await base::sleepFor(loop_, delay);
  }
}

// A cursor beyond the log means that entries were lost, and their numbers are used again.
base::Task<> SyslogExport::loadCursor() {
  auto read = [path = cursorPath_] { return readFile(path, 0, maxLine); };
  const std::string text = co_await base::offload(loop_, std::move(read));
  const uint64_t stored = parseNumber(text.substr(0, text.find('\n'))).value_or(0);
  delivered_ = std::min(stored, journal_.startedAfter());
}

base::Task<> SyslogExport::exportSome() {
  if (!stream_ || !isOpen()) {
    if (settings_.auditSyslog.path.empty()) {
      co_await connectTls();
    } else {
      connectLocal();
    }
  }
  const uint64_t newest = *delivered_ + lag();
  Scan scan{
      .includesWitnesses = true, .isForward = true, .position = delivered_, .limit = maxLimit};
  for (int i = 0; i < batchesPerRound && *scan.position < newest; i++) {
    ScanResult batch = co_await scanLog(loop_, journal_.directory(), scan);
    scan.position = batch.lines.empty() ? newest : batch.end;
    co_await send(std::move(batch.lines));
  }
  co_await confirm();
  delivered_ = scan.position;
  std::function<void()> save = [path = cursorPath_, text = std::to_string(*delivered_) + "\n"] {
    base::writePrivateFile(path, text);
  };
  co_await base::runOffLoop(loop_, std::move(save));
  if (!std::exchange(error_, {}).empty()) log_.info("the audit log is exported again");
}

base::Task<> SyslogExport::connectTls() {
  const SyslogServer& server = settings_.auditSyslog;
  stream_ = co_await base::Stream::connectTcp(loop_, server.host, server.port, serverTimeout);
  auto load = [host = server.host, ca = settings_.auditSyslogCa] {
    return tlsContextFor(host, ca);
  };
  const base::TlsContext context = co_await base::offload(loop_, std::move(load));
  co_await stream_->connectTls(context, "", serverTimeout);
  framing_ = Framing::octetCount;
}

void SyslogExport::connectLocal() {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  settings_.auditSyslog.path.copy(address.sun_path, sizeof address.sun_path - 1);
  int error = 0;
  for (const int type : {SOCK_DGRAM, SOCK_STREAM}) {
    base::Fd socket(::socket(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (socket &&
        ::connect(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) == 0) {
      stream_ = std::make_unique<base::Stream>(loop_, std::move(socket));
      framing_ = type == SOCK_DGRAM ? Framing::none : Framing::lineEnd;
      return;
    }
    error = errno;
    if (error != EPROTOTYPE) break;
  }
  throw std::system_error(error, std::generic_category(), "cannot connect");
}

base::Task<> SyslogExport::send(std::string lines) {
  base::Timer deadline(loop_);
  const std::vector<std::string_view> all = splitLines(lines);
  for (const std::string_view each : all) {
    std::string message = syslogMessage(parseLine(each).value(), node_);
    if (framing_ == Framing::lineEnd) message += '\n';
    if (framing_ == Framing::octetCount)
      message.insert(0, std::to_string(message.size()).append(" "));
    deadline.start(serverTimeout, [this] { stream_->cancel("the server does not read"); });
    co_await stream_->write(message);
  }
}

base::Task<> SyslogExport::confirm() {
  const base::Time deadline = loop_.now() + serverTimeout;
  for (int untaken = 1; untaken > 0;) {
    if (loop_.now() > deadline) throw std::runtime_error("the server does not read");
    co_await base::sleepFor(loop_, exportInterval);
    if (!isOpen() || ::ioctl(stream_->fd(), SIOCOUTQ, &untaken) != 0)
      throw std::runtime_error("the server closed the connection");
  }
}

bool SyslogExport::isOpen() {
  // A datagram socket notices only at the next message that its peer is gone.
  if (framing_ == Framing::none) return true;
  try {
    const std::optional<size_t> got = stream_->tryRead(loop_.scratch());
    return !got || *got > 0;
  } catch (const std::exception&) {
    return false;
  }
}

}  // namespace audit
