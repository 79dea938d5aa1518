#pragma once

// Copies the log to a syslog server. It reads from the files, so a slow server costs no memory and
// delays no request.
//
// Syslog has no acknowledgements. An entry counts as delivered when the server's host has taken it
// and the connection is still open a second later. After a failure the export resumes from there,
// so the server can receive an entry twice.

#include <memory>
#include <string>

#include "access/audit/journal.h"
#include "base/stream.h"

namespace audit {

// Returns the line as an RFC 5424 message, without framing.
std::string syslogMessage(const Line& line, std::string_view node);

class SyslogExport {
 public:
  // `loop`, `log` and `journal` must outlive it.
  SyslogExport(base::Loop& loop, base::Log& log, const Journal& journal, AuditSettings settings,
               std::string node);

  // The number of entries that are not delivered yet.
  uint64_t lag() const;
  // Why the last attempt failed; empty after a delivery.
  const std::string& error() const { return error_; }

 private:
  enum class Framing { none, lineEnd, octetCount };

  base::Task<> run();
  base::Task<> loadCursor();
  base::Task<> exportSome();
  base::Task<> connectTls();
  void connectLocal();
  base::Task<> send(std::string lines);
  base::Task<> confirm();
  bool isOpen();

  base::Loop& loop_;
  base::Log& log_;
  const Journal& journal_;
  const AuditSettings settings_;
  const std::string node_, cursorPath_;
  std::optional<uint64_t> delivered_;  // a position; nothing until the cursor is loaded
  std::string error_;
  std::unique_ptr<base::Stream> stream_;
  Framing framing_ = Framing::none;
  base::Scope tasks_{[](const std::exception_ptr&) {}};  // run() handles its errors
};

}  // namespace audit
