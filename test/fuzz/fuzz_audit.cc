// Any bytes as a file of the audit log, as the texts of an entry, as a query, as a cursor, as
// another node's part of a page, or as the address of a syslog server.

#include "access/audit/chain_check.h"
#include "access/audit/page.h"
#include "access/audit/settings.h"
#include "base/api_error.h"
#include "clients/cli/audit_table.h"
#include "test/fuzz/feed.h"

#include <algorithm>
#include <string>

namespace {

void asEntry(const std::string& text) {
  const audit::Entry entry{.user = text, .target = text, .reason = text, .details = {{text, text}}};
  const std::string encoded =
      audit::encodeLine(audit::bounded(entry), 0, {}, audit::timeText(0), "node");
  const std::optional<audit::Line> line = audit::parseLine(encoded);
  fuzz::require(line && line->isWellFormed());
  fuzz::require(!line->has(audit::memberText("Environment", "prod")));
  const std::string table = cli::AuditTable(false).format(encoded + "\n");
  fuzz::require(std::ranges::count_if(table, [](unsigned char c) { return c < 0x20; }) == 2);
}

void asFile(const std::string& text) {
  audit::ChainCheck check(std::nullopt);
  check.add(text);
  fuzz::require(audit::decodeChainReport(audit::encode(check.finish(0))).has_value());
  cli::AuditTable(true).format(text);
}

void asRequest(const std::string& text) {
  if (const auto cursor = audit::Cursor::parse(text))
    fuzz::require(audit::Cursor::parse(cursor->text()) == cursor);
  if (const auto server = audit::SyslogServer::parse(text))
    fuzz::require(audit::SyslogServer::parse(server->text()) == server);
  fuzz::require(audit::decodeScan(text).limit <= audit::maxLimit);
  audit::decodeChainReport(text);
  if (const auto part = audit::decodeScanResult(text))
    audit::mergePage({}, {{"a", *part}, {"b", *part}});
  try {
    const auto query = audit::PageQuery::parse(docker::parseQuery(text), 1'800'000'000);
    fuzz::require(query.scanFor("a").limit <= audit::maxLimit);
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 400);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  asEntry(text);
  asFile(text);
  asRequest(text);
  return 0;
}
