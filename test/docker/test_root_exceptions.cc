// Which exceptions to the allow-list let a member become root.

#include <criterion/criterion.h>

#include "docker/root_exceptions.h"

Test(root_exceptions, these_lead_to_root) {
  for (const char* each :
       {"build", "network=host", "cap=cap_sys_admin", "cap=ALL", "device=/dev/sda", "bind=/",
        "bind=/:ro", "bind=/var:ro", "bind=/var/run/docker.sock:ro", "bind=/srv/docker.sock",
        "bind=/etc:ro", "bind=/etc/cron.d", "bind=/home/anna", "bind=/home/anna/.docker:ro",
        "bind=/var/lib/drover/tls:ro"})
    cr_expect(docker::leadsToRoot(each), "%s", each);
}

Test(root_exceptions, these_do_not) {
  for (const char* each :
       {"", "gpus", "network=proxy", "cap=NET_ADMIN", "device=/dev/dri/card0", "bind=/srv",
        "bind=/etc/localtime:ro", "bind=/runner", "bind=/home/anna/site"})
    cr_expect_not(docker::leadsToRoot(each), "%s", each);
}
