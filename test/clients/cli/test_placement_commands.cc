// The command rebalance, against a mock server with scripted responses.

#include <criterion/criterion.h>

#include "test/clients/cli/scripted_command.h"
#include "test/texts.h"

namespace {

cli::Words rebalanceReplies() {
  return {test::jsonReply(R"({"Planned":[{"Name":"web","Id":"1a","From":"a","To":"b"}],)"
                          R"("Skipped":[{"Name":"db","Node":"a","Reason":"it has a volume"}]})"),
          test::jsonReply(R"({"Moved":[],"Failed":[]})")};
}

}  // namespace

Test(placement_commands, a_dry_run_only_reads) {
  const test::ScriptedCommand run({"rebalance", "--all", "--dry-run"}, rebalanceReplies());
  cr_expect_eq(run.requests, cli::Words{"GET /drover/rebalance?all=1 "});
  cr_expect(test::holds(run.out, "web") && test::holds(run.err, "db stays on a: it has a volume"));
}

Test(placement_commands, nothing_moves_without_a_confirmation) {
  const test::ScriptedCommand run({"rebalance", "--all"}, rebalanceReplies());
  cr_expect_eq(run.requests.size(), 1);
  cr_expect(test::holds(run.err, "web") && test::holds(run.error, "canceled"));
}

Test(placement_commands, a_confirmation_covers_only_the_listed_containers) {
  const test::ScriptedCommand run({"rebalance", "--all"}, rebalanceReplies(), "y\n");
  cr_expect_eq(run.requests.back(), "POST /drover/rebalance?all=1&containers=1a ");
}
