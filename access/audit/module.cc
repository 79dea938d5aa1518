#include "access/audit/module.h"

#include "access/audit/api.h"
#include "access/audit/syslog_export.h"
#include "access/audit/witnesses.h"
#include "cluster/environment.h"

namespace audit {

// Once enabled, the log stays so until droverd stops, and so records that the node left.
struct Module::Members : Log {
  Members(catalog::Context& context, AuditSettings given, const std::string& stateDir)
      : c(context), settings(std::move(given)), directory(stateDir + "/audit") {}

  bool isEnabled() const override { return journal != nullptr; }
  bool write(Entry entry) override { return !journal || journal->write(std::move(entry)); }

  void enable() {
    if (journal) return;
    std::string node;
    for (const cluster::Node& each : c.whole.nodes.nodes()) {
      if (each.self) node = each.name;
    }
    journal = std::make_unique<Journal>(c.loop, c.log, settings, directory, node);
    witnesses = std::make_unique<Witnesses>(c, *journal);
    if (settings.auditSyslog.isSet())
      syslog = std::make_unique<SyslogExport>(c.loop, c.log, *journal, settings, node);
  }

  void enableWithAccessControl() {
    auto enableIfUsed = [this](const cluster::Endpoint&) {
      bool isUsed = false;
      c.agent.eachObject(cluster::accessObjects, [&](const auto&...) { isUsed = true; });
      if (isUsed) enable();
    };
    c.whole.feed.onMembership({enableIfUsed, nullptr});
    c.whole.feed.onObject(cluster::accessObjects, [this](const std::string& key) {
      if (c.agent.findObject(key)) enable();
    });
  }

  void addMetrics() {
    c.metrics.counter("drover_audit_entries_total", "Entries written to the audit log.",
                      [this] { return journal ? static_cast<double>(journal->entries()) : 0; });
    c.metrics.counter("drover_audit_write_failures_total",
                      "Entries that could not be written to the audit log, and failed syncs.",
                      [this] { return journal ? static_cast<double>(journal->failures()) : 0; });
    c.metrics.gauge("drover_audit_export_lag_entries",
                    "Entries of the audit log that the syslog server has not received yet.",
                    [this] { return syslog ? static_cast<double>(syslog->lag()) : 0; });
  }

  std::vector<std::string> warnings() const {
    std::vector<std::string> all;
    if (journal && !journal->error().empty())
      all.push_back("the audit log cannot be written, so only admins can make changes: " +
                    journal->error());
    if (syslog && !syslog->error().empty())
      all.push_back("the audit log is not exported to " + settings.auditSyslog.text() + ": " +
                    syslog->error());
    return all;
  }

  catalog::Context& c;
  const AuditSettings settings;
  const std::string directory;
  std::unique_ptr<Journal> journal;
  std::unique_ptr<Witnesses> witnesses;
  std::unique_ptr<SyslogExport> syslog;
  Api api{c, journal, directory};
};

Module::Module(catalog::Context& c, const AuditSettings& settings, const std::string& stateDir)
    : members_(std::make_unique<Members>(c, settings, stateDir)), log(*members_) {
  members_->addMetrics();
  c.warnings.emplace_back([this] { return members_->warnings(); });
  c.routes.addForAllNodes("POST", witnessRoute, [this](const catalog::ApiRequest& request) {
    if (!members_->witnesses) throw base::ApiError(409, "the audit log is disabled on this node");
    members_->witnesses->record(request);
    return std::string("{}");
  });
  if (settings.auditMode == Mode::on) members_->enable();
  if (settings.auditMode == Mode::automatic) members_->enableWithAccessControl();
}

Module::~Module() = default;

}  // namespace audit
