#include "proxy/merge/log_selection.h"

#include <criterion/criterion.h>

namespace {

base::Result<proxy::LogSelection> logSelectionOf(const std::string& filters) {
  const std::optional<docker::FilteredQuery> query =
      docker::parseFilteredQuery("filters=" + filters);
  if (!query) return base::Status::failed("unreadable");
  return proxy::LogSelection::parse(*query);
}

}  // namespace

Test(log_selection, a_container_must_pass_every_filter) {
  catalog::ContainerFacts facts;
  facts.names = {"shop-web-1"};
  facts.labels = {{"com.docker.compose.project", "shop"}, {"com.docker.compose.service", "web"}};
  const std::pair<const char*, bool> cases[] = {
      {"{}", true},
      {R"({"target":["other","web"]})", true},
      {R"({"target":["0123456789ab"]})", true},
      {R"({"target":["0123","shop-web"]})", false},
      {R"({"name":["p-w"],"id":["01"],"node":["one"]})", true},
      {R"({"stack":["shop"],"node":["two"]})", false},
      {R"({"service":["shop-web-1"]})", false},
      {R"({"label":["com.docker.compose.project","com.docker.compose.service=web"]})", true},
      {R"({"label":["com.docker.compose.project","other"]})", false}};
  for (const auto& [filters, isIncluded] : cases) {
    const auto selection = logSelectionOf(filters);
    cr_assert(selection.ok(), "%s", filters);
    cr_expect_eq(selection.value().includes("0123456789abcdef", facts, "id", "one"), isIncluded,
                 "%s", filters);
  }
}

Test(log_selection, an_unknown_filter_is_rejected) {
  cr_expect(logSelectionOf(R"({"size":["1"]})").why().starts_with("invalid filter 'size'"));
}
