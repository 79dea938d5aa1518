// The program of a hook: what it gets, and what comes of one that fails.

#include "workloads/hooks/runner.h"

#include <criterion/criterion.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <iterator>
#include <optional>
#include <string>

#include "test/stage.h"

using namespace test;

namespace {

struct Program {
  explicit Program(const std::string& script) {
    // A hook can start while the test removes its directory.
    std::ofstream(program) << "#!/bin/sh\ncd \"${0%/*}\" || exit\n" << script;
    ::chmod(program.c_str(), 0755);
  }

  base::Task<> run(hooks::Event event, std::optional<base::Status>& done) {
    done = co_await runner.test(std::move(event));
  }
  base::Status run(hooks::Event event) {
    std::optional<base::Status> done;
    stage.start(run(std::move(event), done));
    stage.until([&] { return done.has_value(); });
    return *done;
  }
  std::string wrote() const {
    std::ifstream file(directory / "out");
    return {std::istreambuf_iterator<char>(file), {}};
  }

  Stage stage;
  TempDir directory;
  std::string program = directory / "hook";
  base::Log log{-1};
  hooks::Runner runner{stage.loop, log, {hooks::parseHook("exec=" + program).value()}};
};

const hooks::Event event{"node-down", "node \"a\" is down", "a", "", "", 5};

}  // namespace

Test(hook_runner, a_program_gets_the_event) {
  Program hook("echo \"$@\" > out; cat >> out");
  cr_expect(hook.run(event).ok());
  cr_expect_eq(hook.wrote(),
               "node-down node \"a\" is down\n"
               R"({"Event":"node-down","Text":"node \"a\" is down","Node":"a","Time":5})");
}

Test(hook_runner, a_program_that_fails_says_why) {
  Program hook("echo no such host >&2; exit 3");
  cr_expect_eq(hook.run(event).why(), "hook 1 failed: exit status 3: no such host");
}

Test(hook_runner, one_that_failed_is_run_again) {
  Program hook("echo x >> out; test $(wc -l < out) -gt 1");
  hook.runner.tell(event);
  hook.stage.until([&] { return hook.wrote() == "x\nx\n"; });
}

Test(hook_runner, a_missed_event_is_a_warning_until_the_hook_works_again) {
  Program hook("echo secret >&2; test -e repaired");
  for (const bool isTested : {true, false}) {
    ::unlink((hook.directory / "repaired").c_str());
    hook.runner.tell(event);
    for (int i = 0; i < 60 && hook.runner.warnings().empty(); i++)
      hook.stage.run(base::sleepFor(hook.stage.loop, std::chrono::seconds(1)));
    cr_expect_not(hook.run(event).ok());
    cr_expect_eq(hook.runner.warnings().at("1"),
                 "notifications to hook 1 are failing, and the event node-down was not delivered; "
                 "\"docker drover notify test\" shows the cause");

    std::ofstream(hook.directory / "repaired").close();
    if (isTested) {
      cr_expect(hook.run(event).ok());
    } else {
      hook.runner.tell(event);
    }
    hook.stage.until([&] { return hook.runner.warnings().empty(); });
  }
}

Test(hook_runner, without_a_program_nothing_is_done) {
  Stage stage;
  base::Log log(-1);
  hooks::Runner runner(stage.loop, log, {});
  runner.tell(event);
  cr_expect_not(runner.isOn());
}

Test(hook_runner, one_that_fails_holds_no_other_up) {
  Program hook("echo x >> out");
  hooks::Runner runner(hook.stage.loop, hook.log,
                       {hooks::parseHook("exec=/bin/false").value(),
                        hooks::parseHook("exec=" + hook.program).value()});
  for (int i = 0; i < 3; i++) runner.tell(event);
  hook.stage.until([&] { return hook.wrote() == "x\nx\nx\n"; });
}

Test(hook_runner, a_full_queue_drops_the_oldest_that_waits) {
  Program hook("echo $2 >> out");
  for (int i = 1; i <= 1'500; i++) hook.runner.tell({"node-down", std::to_string(i), "a"});
  hook.stage.until([&] { return hook.wrote().size() >= 6; });
  cr_expect(hook.wrote().starts_with("1\n502\n"));
}

Test(hook_runner, a_cluster_hook_keeps_its_queue_until_it_is_removed) {
  Program kept("echo x >> out"), removed("echo x >> out");
  const hooks::Hook first = hooks::parseHook("exec=" + kept.program).value();
  const hooks::Hook second = hooks::parseHook("exec=" + removed.program).value();
  hooks::Runner runner(kept.stage.loop, kept.log, {});
  runner.setClusterHooks({first, second});
  for (int i = 0; i < 3; i++) runner.tell(event);
  runner.setClusterHooks({first});
  kept.stage.until([&] { return kept.wrote() == "x\nx\nx\n"; });
  cr_expect_eq(removed.wrote(), "");
}
