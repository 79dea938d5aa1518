#include <criterion/criterion.h>

#include "operations/cron/run.h"
#include "test/golden.h"

Test(run_format, a_stored_run_opens_whole) {
  const cron::Run run = cron::decodeRun(test::golden("cron_run.json")).value_or(cron::Run());
  cr_expect(run.hasFailed() && run.exitCode == 3 && run.container == "notes");
  test::expectGolden("cron_run.json", base::encodeJson(run));
}
