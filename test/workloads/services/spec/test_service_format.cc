#include <criterion/criterion.h>

#include "test/golden.h"
#include "workloads/services/spec/service.h"

Test(service_format, a_scheduled_job_opens_with_its_last_run) {
  const std::string file = "object_scheduled_service.json";
  const services::Service service =
      services::decodeService("s1", 1, test::golden(file)).value_or(services::Service());
  cr_assert(service.asked.isScheduled && service.run.id == "7d43d7ab918d");
  test::expectGolden(file, encode(service));
}
