#include "docker/protection.h"

#include <criterion/criterion.h>

Test(protection, system_takes_precedence_over_a_lock) {
  using docker::Protection;
  auto only = [](std::string_view wanted) {
    return docker::requestedProtection([&](const char* label) { return label == wanted; });
  };
  cr_expect(only("other") == Protection::none && only("io.drover.lock") == Protection::locked);
  cr_expect(only("io.rancher.container.system") == Protection::system);
  cr_expect(docker::requestedProtection([](const char*) { return true; }) == Protection::system);
}

Test(protection, a_mark_counts_only_in_its_cluster) {
  using docker::Protection;
  for (Protection each : {Protection::none, Protection::locked, Protection::system}) {
    cr_expect(docker::markedProtection(protectionMark(each, "ours"), "ours") == each);
    cr_expect(docker::markedProtection(protectionMark(each, "other"), "ours") == Protection::none);
  }
  cr_expect(docker::markedProtection("true", "ours") == Protection::none);
}

Test(protection, marks_are_removed_at_any_position) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"drover.protection":"x"})", "{}"},
      {R"({"drover.protection":"x","b":"2"})", R"({"b":"2"})"},
      {R"({"a":"1","drover.protection":"","b":"2"})", R"({"a":"1","b":"2"})"},
      {R"([{"a":"1","drover.protection":"x"},{"drover.protection":"y"}])", R"([{"a":"1"},{}])"}};
  for (const auto& [given, shown] : cases)
    cr_expect_eq(docker::withoutProtectionMarks(given), shown, "%s", given);
}

Test(protection, similar_and_truncated_text_is_unchanged) {
  for (const char* text :
       {"", R"("drover.protection":"x")", R"({"drover.protection":"x)",
        R"({"a\"drover.protection":"x"})", R"({"a":"{\"drover.protection\":\"x\"}"})"})
    cr_expect_eq(docker::withoutProtectionMarks(text), text, "%s", text);
}
