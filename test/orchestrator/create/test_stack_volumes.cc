// Which volumes a container can write to.

#include "orchestrator/create/stack_volumes.h"

#include <criterion/criterion.h>

Test(stack_volumes, a_volume_is_writable_unless_all_its_mounts_are_read_only) {
  const docker::CreateRequest request(
      R"({"HostConfig":{"Binds":["a:/a","b:/b:z,ro","c:/ro","d:/d:ro","d:/e:rw","/f:/f","ro"],)"
      R"("Mounts":[{"Type":"volume","Source":"g","ReadOnly":true},{"Type":"volume","Source":"h"}]}})");
  const std::vector<std::string> expected = {"a", "c", "d", "h"};
  cr_expect_eq(orchestrator::writableVolumes(request), expected);
}
