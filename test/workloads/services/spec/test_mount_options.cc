#include <criterion/criterion.h>

#include <string>

#include "workloads/services/spec/mount_options.h"

namespace {

bool mountsHostPath(const std::string& options) {
  const rapidjson::Document mount = base::parseJson(
      R"({"Type":"volume","VolumeOptions":{"DriverConfig":{"Options":{"device":"/d","o":")" +
      options + R"("}}}})");
  return services::hostPathOf(mount) == "/d";
}

}  // namespace

Test(mount_options, only_the_whole_option_makes_a_volume_a_bind_mount) {
  cr_expect(mountsHostPath("bind") && mountsHostPath("rw,rbind"));
  cr_expect(!mountsHostPath("addr=nas,username=binder") && !mountsHostPath(""));
}
