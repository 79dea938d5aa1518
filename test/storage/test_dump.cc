#include <criterion/criterion.h>

#include "storage/model/dump.h"

Test(dump, the_end_mark_is_removed_wherever_the_stream_is_cut) {
  const std::string dump = "rows END rows\n", whole = dump + "END";
  for (size_t cut = 0; cut <= whole.size(); cut++) {
    storage::MarkedStream stream("END");
    std::string passed = stream.push(whole.substr(0, cut));
    passed += stream.push(whole.substr(cut));
    cr_expect(passed == dump && stream.isComplete() && stream.size() == dump.size(), "%zu", cut);
  }
}

Test(dump, a_truncated_stream_is_not_complete) {
  const std::string whole = "rows\nEND";
  for (size_t size = 0; size < whole.size(); size++) {
    storage::MarkedStream stream("END");
    stream.push(whole.substr(0, size));
    cr_expect_not(stream.isComplete(), "%zu", size);
  }
}

Test(dump, a_project_cannot_take_the_name_of_a_plain_container) {
  const labels::Labels project{{"com.docker.compose.project", "containers"},
                               {"com.docker.compose.service", "vault"},
                               {"com.docker.compose.container-number", "1"}};
  cr_expect(storage::dumpNameOf(project, "containers-vault-1") != storage::dumpNameOf({}, "vault"));
}

Test(dump, the_labels_of_an_image_that_compose_built_name_no_dump) {
  const labels::Labels inherited{{"com.docker.compose.project", "shop"},
                                 {"com.docker.compose.service", "db"}};
  cr_expect(storage::dumpNameOf(inherited, "tenant") == "containers/tenant.dump");
}
