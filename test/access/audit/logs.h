#pragma once

// A log in a temporary directory, and ways to read and damage it.

#include <criterion/criterion.h>

#include <fstream>
#include <string>
#include <vector>

#include "access/audit/chain_check.h"
#include "access/audit/chain_writer.h"
#include "access/audit/files.h"
#include "access/audit/scan.h"
#include "base/json.h"
#include "test/stage.h"

namespace test {

using Texts = std::vector<std::string>;

inline constexpr std::chrono::seconds auditEpoch(1'800'000'000);

inline audit::Entry changeOf(std::string target, std::string user = "anna") {
  return {.user = std::move(user), .action = "container.start", .target = std::move(target)};
}

// Returns a string member of each line.
inline Texts column(std::string_view lines, const char* name) {
  Texts values;
  for (const std::string_view each : audit::splitLines(lines))
    values.emplace_back(base::text(base::parseJson(each), name));
  return values;
}

struct AuditDirectory {
  std::vector<audit::LogFile> files() const { return audit::listFiles(path); }
  std::string text() const {
    std::string all;
    for (const audit::LogFile& each : files()) all += audit::readFile(each.path);
    return all;
  }
  audit::ChainWriter writer(uint64_t fileSize = 1'000) const {
    return audit::ChainWriter({path, "one", fileSize, std::chrono::days(1)});
  }
  // Appends changes of the targets "1" to "COUNT", one each second.
  audit::Head fill(int count) const {
    audit::ChainWriter chain = writer();
    for (int i = 1; i <= count; i++)
      chain.append(changeOf(std::to_string(i)), 0, auditEpoch + std::chrono::seconds(i));
    return chain.head();
  }
  audit::ChainReport check(std::optional<audit::Head> head = {}) const {
    audit::ChainCheck chain(std::move(head));
    for (const audit::LogFile& each : files()) chain.add(audit::readFile(each.path));
    return chain.finish(0);
  }
  // Replaces the line that contains `part` with `edit(line)`. Both have a line end.
  template <class Edit>
  void editLine(const std::string& part, Edit edit) const {
    for (const audit::LogFile& each : files()) {
      std::string all = audit::readFile(each.path);
      const size_t at = all.find(part);
      if (at == all.npos) continue;
      const size_t start = all.rfind('\n', at) + 1, size = all.find('\n', at) + 1 - start;
      std::ofstream(each.path) << all.replace(start, size, edit(all.substr(start, size)));
      return;
    }
    cr_assert_fail("no line has %s", part.c_str());
  }

  TempDir parent;
  std::string path = parent / "audit";
};

}  // namespace test
