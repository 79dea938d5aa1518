#include <criterion/criterion.h>

#include "proxy/guard/volume_users.h"

namespace {

using proxy::protectorsOf;
using proxy::VolumeProtectors;
using proxy::VolumeUsers;

VolumeUsers::Service writer(const std::string& id) {
  return {.id = id, .name = id, .writes = true};
}

VolumeUsers::Service backupService() {
  return {.id = "b", .name = "backup", .isProtected = true};
}

const std::vector<VolumeUsers::Container> readerAndWriter{{"r", false}, {"w", true}};

}  // namespace

Test(volume_users, all_containers_protect_a_volume_that_no_service_uses) {
  const VolumeProtectors expected{.containers = {"r", "w"}};
  cr_expect(protectorsOf({.containers = readerAndWriter}) == expected);
}

Test(volume_users,
     a_reading_service_and_a_writing_container_protect_a_volume_that_no_service_writes) {
  const VolumeProtectors expected{"backup", {"b"}, {"w"}};
  cr_expect(protectorsOf({.services = {backupService()}, .containers = readerAndWriter}) ==
            expected);
}

Test(volume_users, a_volume_that_services_write_follows_only_those) {
  const VolumeProtectors expected{.services = {"db", "web"}};
  cr_expect(protectorsOf({.services = {writer("db"), backupService(), writer("web")},
                          .containers = readerAndWriter}) == expected);
}

Test(volume_users, a_slot_without_a_task_opens_nothing) {
  VolumeUsers users{.services = {writer("db")}, .containers = readerAndWriter};
  users.services.front().isConfirmed = false;
  cr_expect(protectorsOf(users).containers.size() == 2);
  users.services.push_back(backupService());
  cr_expect(protectorsOf(users).protectedService == "backup");
}

Test(volume_users, an_anonymous_volume_follows_its_containers) {
  const VolumeUsers users{
      .isAnonymous = true, .services = {writer("db")}, .containers = readerAndWriter};
  cr_expect(protectorsOf(users).containers.size() == 2);
}

Test(volume_users, only_a_writer_takes_over_the_volume_of_a_project_that_is_down) {
  VolumeUsers users{
      .hasProject = true, .services = {backupService()}, .containers = readerAndWriter};
  cr_expect(protectorsOf(users) == VolumeProtectors{.containers = {"w"}});
  users.services.front().writes = true;
  cr_expect(protectorsOf(users).protectedService == "backup");
  users.hasContainerInProject = true;
  cr_expect(protectorsOf(users) == VolumeProtectors());
}
