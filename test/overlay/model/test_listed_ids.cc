// The network IDs in a list of containers, where several networks have one name.

#include "overlay/model/listed_ids.h"

#include <criterion/criterion.h>

namespace {

std::string listedOn(const std::string& project, const std::string& network) {
  return R"([{"Labels":{"NetworkID":"bbb","com.docker.compose.project":")" + project +
         R"("},"NetworkSettings":{"Networks":{"proxy":{"NetworkID":")" + network + R"("}}}}])";
}

}  // namespace

Test(listed_ids, only_the_project_that_created_an_omitted_network_keeps_its_id) {
  const overlay::ListedIds ids = {{"bbb", {"aaa", "edge"}}};
  cr_expect_eq(withListedNetworkIds(listedOn("app", "bbb"), ids), listedOn("app", "aaa"));
  for (const std::string& same : {listedOn("edge", "bbb"), listedOn("app", "ccc"),
                                  std::string("[{"), std::string(R"([{"NetworkID":"bbb"}])")})
    cr_expect_eq(withListedNetworkIds(same, ids), same);
}
