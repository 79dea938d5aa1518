// drover-storage-faults: the real jobs and controllers of storage/ in three whole droverds, against
// fake engines and workers, under a virtual clock and seeded faults. scenario.h describes a seed,
// and ledger.h the invariants. Exits with 1 if a seed fails.

#include <openssl/ssl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "test/faults/random_numbers.h"
#include "test/faults/virtual_time.h"
#include "test/storage_faults/scenario.h"

// No simulated crash loses the page cache, so waiting for the real disk would only cost time.
extern "C" int fsync(int) {
  return 0;
}
extern "C" int fdatasync(int) {
  return 0;
}

namespace storage_faults {
namespace {

// Real seconds after which a seed counts as hung.
constexpr unsigned hungAfter = 600;

struct Options {
  bool isVerbose = false, hasTwoRestores = false, hasFailedStarts = false;
};

// Writes the counts to `output`, one on each line.
bool runSeed(uint64_t seed, Options options, int output) {
  faults::drawFrom(seed);
  World world(seed, options.isVerbose);
  bool passes = true;
  try {
    Scenario scenario(world);
    if (options.hasTwoRestores) {
      scenario.runTwoRestores();
    } else if (options.hasFailedStarts) {
      scenario.runFailedStarts();
    } else {
      scenario.run();
    }
  } catch (const std::exception& fault) {
    std::printf("seed %s failed after %.3f s: %s\n", std::to_string(seed).c_str(),
                static_cast<double>(faults::passed().count()) / 1000, fault.what());
    passes = false;
  }
  world.counts["virtual seconds"] = faults::passed().count() / 1000;
  for (const auto& [name, count] : world.counts)
    ::dprintf(output, "%s %s\n", std::to_string(count).c_str(), name.c_str());
  return passes;
}

// Each seed has its own process, so that it does not depend on the seeds before it.
bool runSeedInChild(uint64_t seed, Options options, Counts& counts) {
  const std::unique_ptr<FILE, int (*)(FILE*)> output(std::tmpfile(), std::fclose);
  std::fflush(stdout);
  const pid_t child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::alarm(hungAfter);
    std::exit(runSeed(seed, options, ::fileno(output.get())) ? 0 : 1);
  }

  int status = 1;
  ::waitpid(child, &status, 0);
  if (status != 0)
    std::printf("replay: drover-storage-faults %llu --verbose%s%s\n", 0ULL + seed,
                options.hasTwoRestores ? " --two-restores" : "",
                options.hasFailedStarts ? " --failed-starts" : "");
  std::fseek(output.get(), 0, SEEK_SET);
  std::array<char, 64> name{};
  for (unsigned long long count = 0;
       // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): our own output
       std::fscanf(output.get(), "%llu %63[^\n]", &count, name.data()) == 2;)
    counts[name.data()] += count;
  return status == 0;
}

bool hasAllEvents(Counts& counts) {
  bool hasAll = true;
  for (const char* each : {"moves", "failovers", "rollbacks", "lost disks", "checked snapshots"}) {
    if (counts[each] == 0) std::printf("the seeds have no %s\n", each);
    hasAll = hasAll && counts[each] > 0;
  }
  return hasAll;
}

}  // namespace
}  // namespace storage_faults

int main(int count, char** arguments) {
  using namespace storage_faults;
  std::vector<std::string> words(arguments + 1, arguments + count);
  const Options options{.isVerbose = std::erase(words, "--verbose") > 0,
                        .hasTwoRestores = std::erase(words, "--two-restores") > 0,
                        .hasFailedStarts = std::erase(words, "--failed-starts") > 0};
  const bool requiresAll = std::erase(words, "--require-all") > 0;
  unsigned long long first = 0, last = 0;
  const int numbers =
      // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): any seed will do
      words.size() == 1 ? std::sscanf(words[0].c_str(), "%llu..%llu", &first, &last) : 0;
  if (numbers == 1) last = first;
  if (numbers < 1 || first > last) {
    std::fprintf(
        stderr,
        "usage: drover-storage-faults SEED[..SEED] [--verbose] [--require-all] [--two-restores | "
        "--failed-starts]\n"
        "With --require-all, the seeds must include a move, a failover, a rollback and a "
        "lost disk.\nWith --two-restores, a restore of a group fails to replace an unfinished "
        "one.\nWith --failed-starts, the first starts after a rollback fail.\n");
    return 2;
  }

  faults::stopClocks(std::chrono::sys_seconds(std::chrono::seconds(1'800'000'000)));
  ::OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  Counts counts;
  unsigned long long failed = 0;
  for (uint64_t seed = first; seed <= last; seed++)
    failed += !runSeedInChild(seed, options, counts);

  for (const auto& [name, number] : counts) std::printf("%9llu %s\n", 0ULL + number, name.c_str());
  std::printf("%llu seeds, %llu failed\n", last - first + 1, failed);
  return failed == 0 && (!requiresAll || hasAllEvents(counts)) ? 0 : 1;
}
