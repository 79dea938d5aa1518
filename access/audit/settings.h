#pragma once

// The settings of the audit log (base/setting.h).

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/setting.h"

namespace audit {

enum class Mode { automatic, on, off };
inline constexpr std::string_view modeNames[] = {"auto", "on", "off"};

// A local socket or a TLS server. Both are empty if entries are not exported.
struct SyslogServer {
  std::string path = {};
  std::string host = {};  // an IPv6 address has no brackets
  uint16_t port = 0;

  // Accepts "", /PATH, unix:///PATH and tls://HOST[:PORT].
  static std::optional<SyslogServer> parse(std::string_view text);
  std::string text() const;
  bool isSet() const { return !path.empty() || !host.empty(); }
  bool operator==(const SyslogServer&) const = default;
};

struct AuditSettings {
  Mode auditMode = Mode::automatic;
  std::chrono::milliseconds auditKeep = std::chrono::days(90);
  std::size_t auditMaxBytes = std::size_t{1} << 30;
  SyslogServer auditSyslog = {};
  std::string auditSyslogCa = {};

  bool operator==(const AuditSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    constexpr std::int64_t hour = 3'600'000;
    visit(base::SettingKey{.name = "audit",
                           .help = "Whether this node records changes, refusals and sensitive "
                                   "reads in the audit log. With auto it starts when the cluster "
                                   "has a user, an environment or a sign-in provider."},
          &AuditSettings::auditMode);
    visit(base::SettingKey{.name = "audit_keep",
                           .help = "How long entries of the audit log are kept, such as 90d.",
                           .min = hour,
                           .max = hour * 24 * 1000},
          &AuditSettings::auditKeep);
    visit(base::SettingKey{.name = "audit_max_bytes",
                           .help = "Maximum size of this node's audit log. The oldest entries are "
                                   "deleted first.",
                           .min = std::int64_t{1} << 20,
                           .max = std::int64_t{16} << 30},
          &AuditSettings::auditMaxBytes);
    visit(base::SettingKey{.name = "audit_syslog",
                           .help = "The syslog server that receives a copy of the audit log.",
                           .empty = "no export"},
          &AuditSettings::auditSyslog);
    visit(base::SettingKey{.name = "audit_syslog_ca",
                           .help = "PEM file with the CA that signs the certificate of a tls:// "
                                   "server in audit_syslog.",
                           .empty = "the system's CAs"},
          &AuditSettings::auditSyslogCa);
  }
};

}  // namespace audit
