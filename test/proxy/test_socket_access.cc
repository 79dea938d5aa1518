#include "proxy/socket_access.h"

#include <criterion/criterion.h>

#include <unistd.h>

#include "proxy/config.h"

Test(socket_access, comes_from_the_url_before_the_configuration) {
  if (::geteuid() != 0) cr_skip_test("only root can give sockets away");
  proxy::Config config =
      proxy::loadText("socket_owner: root\nsocket_group: root\nsocket_mode: 0600\n", "f", {});
  proxy::SocketAccess access = proxy::socketAccess(config, config.listen[0]);
  cr_expect(access.owner == 0 && access.group == 0 && access.mode == 0600 &&
            access.warning.empty());

  proxy::Listener own = {.path = "/a", .mode = 0666, .owner = "daemon", .group = "77777"};
  access = proxy::socketAccess(config, own);
  cr_expect(access.owner == 1 && access.group == 77777 && access.mode == 0666);
}

Test(socket_access, a_missing_group_becomes_root_and_a_missing_user_is_refused) {
  if (::geteuid() != 0) cr_skip_test("only root can give sockets away");
  proxy::Config config = proxy::loadText("socket_group: no-such-group\n", "f", {});
  proxy::SocketAccess access = proxy::socketAccess(config, config.listen[0]);
  cr_expect_eq(access.group, 0u);
  cr_expect_eq(access.warning,
               "there is no group \"no-such-group\", so only root can connect; create the group or "
               "change socket_group");
  config.socketOwner = "no-such-user";
  cr_expect_throw(proxy::socketAccess(config, config.listen[0]), proxy::ConfigError);
}
