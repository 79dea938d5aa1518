#include "operations/diagnosis/container_steps.h"

#include <criterion/criterion.h>

#include "test/texts.h"

Test(container_steps, the_last_step_names_the_cause) {
  const struct {
    const char *state, *check, *status, *text;
  } cases[] = {
      {R"("Status":"running")", "running", "ok", "running"},
      {R"("Status":"created")", "start", "failure", "never"},
      {R"("Status":"created","Error":"no such file")", "start", "failure", "no such file"},
      {R"("Status":"paused")", "running", "failure", "paused"},
      {R"("Status":"exited","ExitCode":0)", "exit", "warning", "status 0"},
      {R"("Status":"restarting","ExitCode":127)", "exit", "failure", "not found"},
      {R"("Status":"exited","ExitCode":137,"OOMKilled":true)", "exit", "failure", "memory"},
      {R"("Status":"running","Health":{"Status":"starting"})", "health", "warning", "not passed"},
      {R"("Status":"running","Health":{"Status":"unhealthy","Log":[{"Output":"refused\n"}]})",
       "health", "failure", "refused"}};
  for (const auto& each : cases) {
    const diagnosis::Finding last =
        diagnosis::containerSteps(std::string(R"({"Name":"/a","State":{)") + each.state + "}}")
            .back();
    cr_expect(last.check == each.check && nameOf(last.severity) == each.status, "%s", each.state);
    cr_expect(test::holds(last.message, each.text), "%s", last.message.c_str());
  }
}

Test(container_steps, a_malformed_inspection_is_not_reported_as_healthy) {
  for (const char* bad : {"", "[]", R"({"State":7,"Name":1})"})
    cr_expect(worstOf(diagnosis::containerSteps(bad)) != diagnosis::Severity::ok, "%s", bad);
}

Test(container_steps, logs_are_read_with_and_without_stream_headers) {
  using namespace std::string_literals;
  const std::vector<std::string> lines{"one", "two"};
  cr_expect(diagnosis::logLines("one\r\ntwo\r\n") == lines);
  cr_expect(diagnosis::logLines("\1\0\0\0\0\0\0\5one\nt\2\0\0\0\xff\0\0\0wo"s) == lines);
  const std::string start(499, 'x');
  cr_expect_eq(diagnosis::logLines(start + "äöü").front(), start + "...");
}
