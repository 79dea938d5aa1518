#include <criterion/criterion.h>

#include "workloads/services/plan/run_ties.h"

namespace {

using services::DirectoryUser;
using services::runTiesOf;
using Kind = DirectoryUser::Kind;

std::string shown(const std::vector<services::DirectoryWriter>& writers) {
  std::string text;
  for (const auto& each : writers)
    text.append(each.service).append(":").append(each.directory).append(" ");
  return text;
}

}  // namespace

Test(run_ties, each_written_directory_of_a_service_counts) {
  const DirectoryUser app{"app", Kind::service, {{"/s/backups", false}, {"/s/data", true}}, "n1"};
  const DirectoryUser web{"web", Kind::service, {{"/s/data", false}, {"/s/files/a", true}}, "n2"};
  const DirectoryUser other{"other", Kind::service, {{"/s/data2", true}}, "n3"};
  const auto ties =
      runTiesOf({{"/s/backups", true}, {"/s/data", false}, {"/s/files", false}}, {app, web, other});
  cr_expect_eq(shown(ties.sources), std::string("app:/s/data web:/s/files/a "));
}

Test(run_ties, a_job_is_a_source_for_readers_and_a_peer_of_writers) {
  const DirectoryUser dump{"dump", Kind::scheduled, {{"/s/dumps", true}}, "n1"};
  cr_expect_eq(shown(runTiesOf({{"/s/dumps", false}}, {dump}).sources),
               std::string("dump:/s/dumps "));
  const auto ties = runTiesOf({{"/s/dumps", true}}, {dump});
  cr_expect(ties.sources.empty() && ties.fixedPeers.empty() && ties.freePeers.size() == 1);
}

Test(run_ties, a_peer_is_fixed_through_a_chain_of_directories) {
  const DirectoryUser pack{"pack", Kind::scheduled, {{"/s/dumps", true}, {"/s/out", true}}, "n1"};
  const DirectoryUser dump{"dump", Kind::scheduled, {{"/s/db", false}, {"/s/dumps", true}}, "n1"};
  const DirectoryUser db{"db", Kind::service, {{"/s/db", true}}, "n1"};
  cr_expect_eq(shown(runTiesOf({{"/s/out", true}}, {pack, dump, db}).fixedPeers),
               std::string("pack:/s/out "));
  cr_expect(runTiesOf({{"/s/out", true}}, {pack, dump}).fixedPeers.empty());
}

Test(run_ties, a_step_does_not_hold_a_job_after_its_service_has_moved) {
  const DirectoryUser setup{"setup", Kind::step, {{"/s", true}}, "n1"};
  const DirectoryUser app{"app", Kind::service, {{"/s/data", true}}, "n2"};
  cr_expect_eq(shown(runTiesOf({{"/s", false}}, {setup, app}).sources),
               std::string("app:/s/data "));
}

Test(run_ties, a_writer_on_several_nodes_passes_on_its_constraints) {
  const DirectoryUser app{"app", Kind::service, {{"/s/data", true}},
                          "",    true,          {"node.labels.a==1"}};
  const auto ties = runTiesOf({{"/s/data", false}}, {app});
  cr_expect(ties.sources.empty() && ties.constraints == app.spreadBy);
  cr_expect(runTiesOf({{"/s/other", false}}, {app}).constraints.empty());
}
