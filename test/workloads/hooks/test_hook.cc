// Items of the setting `hooks`: how they are read, who hears what, and their bodies.

#include "workloads/hooks/hook.h"

#include <criterion/criterion.h>

#include <string>
#include <utility>
#include <vector>

Test(hook, bad_items_are_refused_without_a_word_of_their_url) {
  const std::pair<const char*, const char*> rows[] = {
      {"name=a", "either"},
      {"url=http://secret,exec=/a", "either"},
      {"http://secret", "options are"},
      {"url=http://a?b,secret=1", "options are"},
      {"url=file:///secret", "must start"},
      {"exec=page", "absolute"},
      {"url=http://secret\noutput=/a", "one line"},
      {"exec=/a,event=die", "container-died"},
      {"exec=/a,format=xml", "slack"},
      {"exec=/a,format=slack,template=a", "already"},
      {"exec=/a,name=none", "none"},
      {"url=", "with a value"},
  };
  for (const auto& [text, wrong] : rows) {
    base::Result<hooks::Hook> hook = hooks::parseHook(text);
    cr_assert_not(hook.ok(), "%s", text);
    cr_expect(hook.why().find(wrong) != std::string::npos, "%s", text);
    cr_expect(hook.why().find("secret") == std::string::npos, "%s", text);
  }
}

Test(hook, a_label_chooses_among_hooks_by_name) {
  std::vector<hooks::Hook> all;
  for (const char* each : {"exec=/all", "exec=/nodes,event=node-up,event=node-down",
                           "exec=/page,name=pager,event=none"})
    all.push_back(hooks::parseHook(each).value());
  auto hearers = [&](const char* name, const char* action) {
    std::string programs;
    for (const hooks::Hook& each : all) {
      if (hears(each, all, {name, "", "", "", "", 0, action})) programs += each.program;
    }
    return programs;
  };
  cr_expect_eq(hearers("node-down", ""), "/all/nodes");
  cr_expect_eq(hearers("container-died", "pager"), "/page");
  cr_expect_eq(hearers("container-died", "misspelt"), "/all");
}

Test(hook, nothing_in_a_value_is_taken_for_a_field) {
  hooks::Hook hook = hooks::parseHook("exec=/a,template={{{node}}:[{{text}},{{other}}]}").value();
  cr_expect_eq(bodyFor(hook, {"test", "\"{{node}}", "a"}), R"({"a":["\"{{node}}",{{other}}]})");
}

Test(hook, a_renamed_event_arrives_under_the_name_that_the_hook_subscribed_to) {
  const hooks::Event event{"certificate-ends", "", "", "", "", 0, ""};
  const std::pair<std::string, std::string> rows[] = {
      {",event=certificate-expiring", "certificate-expiring"},
      {",event=certificate-ends", "certificate-ends"},
      {"", "certificate-ends"}};
  for (const auto& [option, name] : rows) {
    const hooks::Hook hook = hooks::parseHook("exec=/a" + option).value();
    cr_expect(hears(hook, {hook}, event), "%s", option.c_str());
    cr_expect(bodyFor(hook, event).find('"' + name + '"') != std::string::npos, "%s",
              option.c_str());
  }
}

Test(hook, an_opt_in_event_reaches_only_hooks_that_list_it) {
  hooks::Event event{"heartbeat", "", ""};
  event.isOptIn = true;
  cr_expect_not(hears(hooks::parseHook("exec=/a").value(), {}, event));
  cr_expect(hears(hooks::parseHook("exec=/a,event=heartbeat").value(), {}, event));
}

Test(hook, alertmanager_gets_both_events_of_an_alert_with_the_same_labels) {
  const hooks::Hook hook = hooks::parseHook("exec=/a,format=alertmanager").value();
  const std::string start = R"([{"labels":{"alertname":"cpu","instance":"a","object":"web"},)"
                            R"("annotations":{"summary":"Busy."},"endsAt":)";
  hooks::Event event{"alert-firing", "Busy.", "a", "", "", 0, "", "1", "cpu", "web"};
  cr_expect(bodyFor(hook, event).starts_with(start + "\"1970-01-31T"));
  event.name = "alert-resolved";
  cr_expect(bodyFor(hook, event).starts_with(start + "\"1970-01-01T"));
}
