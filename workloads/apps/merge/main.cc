// drover-merge, the program that merges local files into a volume. droverd runs it in a container
// that has the volume at /volume and the stack's objects at /objects:
//
//   drover-merge [NAME=VALUE]...
//
// It writes the lines "conflict /PATH", "emptied /PATH", "removed /PATH", "data /PATH" and
// "deferred" to the file /report, and then "done" or "error MESSAGE". Paths and messages are
// escaped.

#include <sodium.h>

#include <array>
#include <cstdlib>
#include <fstream>
#include <map>
#include <span>

#include "base/digest.h"
#include "docker/file_tree.h"
#include "workloads/apps/merge/merge.h"

// The program is linked statically, and OpenSSL would make it several times as large.
std::string base::sha256(std::string_view bytes) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> hash{};
  std::array<char, 2 * crypto_hash_sha256_BYTES + 1> digits{};
  crypto_hash_sha256(hash.data(), reinterpret_cast<const unsigned char*>(bytes.data()),
                     bytes.size());
  return sodium_bin2hex(digits.data(), digits.size(), hash.data(), hash.size());
}

namespace {

apps::MergeJob jobOf(std::span<char*> arguments) {
  std::map<std::string, std::vector<std::string>> values;
  for (const std::string_view each : arguments) {
    const size_t equals = each.find('=');
    values[std::string(each.substr(0, equals))].push_back(
        docker::unescapeWord(each.substr(equals + 1)).value_or(""));
  }
  const auto one = [&values](const char* name) {
    return values[name].empty() ? std::string() : values[name].back();
  };
  const auto number = [&one](const char* name) {
    return static_cast<uint32_t>(std::strtoul(one(name).c_str(), nullptr, 10));
  };
  return {"/volume",
          "/objects",
          one("tree"),
          number("writes") != 0,
          values["use-local"],
          values["probe"],
          values["mounted"],
          values["writable"],
          number("user"),
          number("group"),
          number("early") != 0,
          values["keep-live"],
          values["removes"],
          number("shared") != 0,
          number("rollback") != 0};
}

}  // namespace

int main(int argc, char** argv) {
  std::ofstream output("/report");
  try {
    const apps::MergeReport report = apps::runMerge(jobOf({argv + 1, argv + argc}));
    for (const std::string& each : report.conflicts)
      output << "conflict /" << docker::escapeWord(each) << "\n";
    for (const std::string& each : report.emptied)
      output << "emptied /" << docker::escapeWord(each) << "\n";
    for (const std::string& each : report.withData)
      output << "data /" << docker::escapeWord(each) << "\n";
    for (const std::string& each : report.removed)
      output << "removed /" << docker::escapeWord(each) << "\n";
    if (report.isDeferred) output << "deferred\n";
    output << "done\n";
    return 0;
  } catch (const std::exception& error) {
    output << "error " << docker::escapeWord(error.what()) << "\n";
    return 1;
  }
}
