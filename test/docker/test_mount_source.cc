// Which sources of mounts can hold an application's data.

#include "docker/mount_source.h"

#include <criterion/criterion.h>

Test(mount_source, sockets_devices_and_kernel_files_hold_no_data) {
  for (const char* each : {"/var/run/docker.sock", "/dev", "/dev/", "/dev/sda", "/proc", "/sys/fs"})
    cr_expect_not(docker::isDataSource(each), "%s", each);
  for (const char* each : {"dev", "/develop", "/srv/dev", "/system", "/srv/a.socks"})
    cr_expect(docker::isDataSource(each), "%s", each);
}

Test(mount_source, only_the_files_of_the_host_are_system_paths) {
  for (const char* each : {"/", "/etc/", "/tmp", "/etc/localtime", "/etc//ssl/certs", "/var/log"})
    cr_expect(docker::isSystemPath(each), "%s", each);
  for (const char* each : {"", "etc", "/etc/pihole", "/tmp/db", "/var/logs", "/var/log/../lib"})
    cr_expect_not(docker::isSystemPath(each), "%s", each);
}
