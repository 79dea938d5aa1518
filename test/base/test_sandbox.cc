#include "base/sandbox.h"

#include <criterion/criterion.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>

Test(sandbox, only_the_directories_of_an_ended_process_are_removed) {
  const base::SandboxDirectory parent("/tmp", ::getegid());
  const base::SandboxDirectory live(parent.path(), ::getegid());
  const std::string kept = live.write("secret", "in use");
  const std::string other = parent.write("drover-other/file", "no sandbox");
  const pid_t child = ::fork();
  if (child == 0) {
    const base::SandboxDirectory abandoned(parent.path(), ::getegid());
    abandoned.write("secrets/0", "left behind");
    ::_exit(0);
  }
  cr_assert_eq(::waitpid(child, nullptr, 0), child);
  const auto count = [&parent] {
    return std::ranges::distance(std::filesystem::directory_iterator(parent.path()));
  };
  cr_assert_eq(count(), 3);
  base::removeAbandonedSandboxes(parent.path());
  cr_expect_eq(count(), 2);
  cr_expect(std::filesystem::exists(kept) && std::filesystem::exists(other));
}
