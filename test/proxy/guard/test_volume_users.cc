#include <criterion/criterion.h>

#include "proxy/guard/volume_users.h"

namespace {

using proxy::protectorsOf;
using proxy::VolumeProtectors;
using proxy::VolumeUsers;

VolumeUsers::Service writer(const std::string& id) {
  return {.id = id, .name = id, .mayWrite = true, .writes = true};
}

VolumeUsers::Service backupService() {
  return {.id = "b", .name = "backup", .isProtected = true};
}

}  // namespace

Test(volume_users, containers_protect_a_volume_that_no_service_uses) {
  cr_expect(protectorsOf({}) == VolumeProtectors{.includesContainers = true});
}

Test(volume_users, a_reader_protects_a_volume_that_no_service_writes) {
  const VolumeProtectors expected{"backup", {"b"}};
  cr_expect(protectorsOf({.services = {backupService()}}) == expected);
}

Test(volume_users, a_volume_follows_all_of_its_writers_and_no_reader) {
  const VolumeProtectors expected{.services = {"db", "web"}};
  cr_expect(protectorsOf({.services = {writer("db"), backupService(), writer("web")}}) == expected);
}

Test(volume_users, a_slot_without_a_task_opens_nothing) {
  VolumeUsers users{
      .services = {{.id = "db", .name = "db", .isConfirmed = false, .mayWrite = true}}};
  cr_expect(protectorsOf(users).includesContainers);
  users.services.push_back(backupService());
  cr_expect(protectorsOf(users).protectedService == "backup");
}

Test(volume_users, a_writing_container_protects_a_volume_unless_a_service_writes_it) {
  VolumeUsers users{.hasWritingContainer = true, .services = {{.id = "reader", .name = "reader"}}};
  cr_expect(protectorsOf(users).includesContainers);
  users.services.push_back(writer("db"));
  cr_expect_not(protectorsOf(users).includesContainers);
}

Test(volume_users, an_anonymous_volume_follows_its_containers) {
  cr_expect(protectorsOf({.isAnonymous = true, .services = {writer("db")}}).includesContainers);
}

Test(volume_users, only_a_writer_takes_over_the_volume_of_a_project_that_is_down) {
  VolumeUsers users{.hasProject = true, .services = {backupService()}};
  cr_expect(protectorsOf(users) == VolumeProtectors());
  users.services.front().mayWrite = true;
  cr_expect(protectorsOf(users).protectedService == "backup");
  users.hasContainerInProject = true;
  cr_expect(protectorsOf(users) == VolumeProtectors());
}
