// Which nodes have to know of a rescheduled container.

#include "cluster/catalog/witnesses.h"

#include <criterion/criterion.h>

Test(witnesses, are_the_first_live_nodes_other_than_this_one) {
  std::vector<cluster::Node> nodes(200);
  for (size_t i = 0; i < nodes.size(); i++) nodes[i].name = std::to_string(i);
  nodes[0].self = true;
  nodes[1].up = false;
  const std::vector<cluster::Node> chosen = catalog::witnessesAmong(nodes);
  cr_expect(chosen.size() == 16 && chosen.front().name == "2" && chosen.back().name == "17");
  nodes.resize(5);
  cr_expect_eq(catalog::witnessesAmong(nodes).size(), 3);
}
