// Which redirects of a Git server are followed with a token.

#include "workloads/apps/model/git_redirect.h"

#include <criterion/criterion.h>

Test(git_redirect, a_redirect_on_the_same_server_is_followed) {
  for (const char* each :
       {"https://git.example/team/shop.git/info/refs?service=git-upload-pack",
        "HTTPS://Git.Example:443/team/shop.git/info/refs", "/team/shop.git/info/refs"}) {
    const auto target = apps::redirectedGitUrl("https://git.example/team/shop", each);
    cr_expect(target.ok() && target.value() == "https://git.example/team/shop.git", "%s", each);
  }
}

Test(git_redirect, no_other_redirect_is_followed) {
  for (const char* each :
       {"https://other.example/shop/info/refs", "https://git.example:8443/shop/info/refs",
        "http://git.example/shop/info/refs", "http://git.example:443/shop/info/refs",
        "https://git.example@other.example/shop/info/refs", "//other.example/shop/info/refs",
        "https://git.example/users/sign_in", ""})
    cr_expect(!apps::redirectedGitUrl("https://git.example/shop", each).ok(), "%s", each);
}
