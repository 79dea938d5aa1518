// When the mesh's keys change, and what is kept of them.

#include "overlay/kernel/mesh_keys.h"

#include <criterion/criterion.h>
#include <sys/stat.h>

#include "test/stage.h"

using namespace overlay;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::sys_seconds day{1'700'000'000s};
constexpr base::Time tick{1000s};

}  // namespace

Test(mesh_keys, the_next_one_is_told_before_it_is_used) {
  test::TempDir directory;
  MeshKeys keys(directory / "key", "a", day);
  const std::string first = keys.publicKey();
  cr_expect_not(keys.rotate("a", day, tick));
  cr_assert(keys.rotate("b", day, tick), "another authority");
  const std::string next = keys.nextPublicKey();
  cr_expect(keys.publicKey() == first && !next.empty() && next != first);
  cr_expect_not(keys.rotate("b", day, tick + meshKeyNotice - 1ms));
  cr_assert(keys.rotate("b", day, tick + meshKeyNotice));
  cr_expect(keys.publicKey() == next && keys.nextPublicKey().empty());
  cr_expect_not(keys.rotate("b", day + meshKeyAge - 1s, tick + 1h));
  cr_expect(keys.rotate("b", day + meshKeyAge, tick + 1h), "too old");
}

Test(mesh_keys, outlive_the_process_and_are_nobody_elses) {
  test::TempDir directory;
  std::string path = directory / "key";
  std::string first = MeshKeys(path, "a", day).publicKey();
  struct stat about {};
  ::stat(path.c_str(), &about);
  cr_expect_eq(about.st_mode & 0777, 0600);
  MeshKeys again(path, "b", day + 24h);
  cr_expect_eq(again.publicKey(), first);
  cr_expect(again.rotate("b", day, tick), "the authority has changed meanwhile");
  cr_expect_throw(MeshKeys("/nowhere/key", "a", day), std::runtime_error);
}
