// The server of a Git URL, and where a non-admin's server may be. Nothing is contacted.

#include "workloads/apps/model/git_host.h"

#include <criterion/criterion.h>

#include "workloads/apps/model/stack.h"

Test(git_host, is_found_in_each_form_of_url) {
  const char* cases[][3] = {{"https://git.example/a@b:c", "git.example", "443"},
                            {"https://[2001:db8::1]:8443/a", "2001:db8::1", "8443"},
                            {"ssh://git@git.example:2222/a", "git.example", "2222"},
                            {"git@git.example:team/a@b", "git.example", "22"},
                            {"https://git.example:1:2/a", "", "443"}};
  for (const auto& [url, name, port] : cases) {
    const apps::GitHost host = apps::gitHostOf(url);
    cr_expect(host.name == name && host.port == port, "%s", url);
  }
}

Test(git_host, a_url_can_name_any_branch_that_git_allows) {
  api::GitLocation given;
  for (const char* each : {"main", "#SIG-38", "feature/größe", "a+b@c"}) {
    given.url = std::string("https://git.example/a#") + each + ":web";
    const apps::GitRemote remote = apps::readGitRemote(given);
    cr_expect(remote.ref == each && remote.text() == given.url, "%s", each);
  }
  for (const char* each : {"--upload-pack=x", "a b", "a*", "a^{}", "a\nb", "a\\b"})
    cr_expect_not(apps::isRefName(each), "%s", each);
}

Test(git_host, addresses_of_the_host_itself_are_recognized) {
  for (const char* each : {"127.0.0.1", "127.9.9.9", "0.0.0.0", "169.254.1.1", "::1",
                           "::", "::ffff:127.0.0.1", "fe80::1", "fe80::1%eth0", "name"})
    cr_expect(apps::isHostOnlyAddress(each), "%s", each);
  for (const char* each : {"10.0.0.5", "192.0.2.1", "2001:db8::1"})
    cr_expect_not(apps::isHostOnlyAddress(each), "%s", each);
}

Test(git_host, a_stack_stores_which_parts_a_non_admin_chose) {
  apps::Stack stack{"id", "shop", {{}}, apps::GitLink(), {}};
  cr_expect_eq(apps::encode(stack).find("Restrict"), std::string::npos);
  stack.git->isRestricted = stack.revisions.front().isRestricted = true;
  stack = *apps::decodeStack("id", apps::encode(stack));
  cr_expect(stack.git->isRestricted && stack.current().isRestricted);
  cr_expect_not(stack.git->remote.isRestricted);
  stack.git->remote.isRestricted = true;
  cr_expect(apps::decodeStack("id", apps::encode(stack))->git->remote.isRestricted);
}
