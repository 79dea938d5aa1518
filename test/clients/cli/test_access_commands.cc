// The commands of access control, against a server with scripted responses.

#include <criterion/criterion.h>

#include "clients/cli/table.h"
#include "test/clients/cli/scripted_command.h"
#include "test/texts.h"

namespace {

using test::jsonReply;
using test::ScriptedCommand;

const std::string inDev = jsonReply(R"({"Environment":"dev"})");
const std::string reachedAll = jsonReply(R"({"Unreachable":[]})");
const std::string someBindings = jsonReply(R"([{"ID":"ab1","Subject":"user:a","Environment":""},
  {"ID":"ab2","Subject":"user:a","Environment":"dev"},
  {"ID":"c3","Subject":"user:b","Environment":"prod"}])");

}  // namespace

Test(access_commands, commands_send_their_requests) {
  const std::pair<cli::Words, const char*> cases[] = {
      {{"user", "create", "a", "--admin"},
       R"(POST /drover/access/users {"Name":"a","Admin":true})"},
      {{"user", "reset", "a", "--password-stdin"},
       R"(POST /drover/access/users/a/reset {"Password":" in put"})"},
      {{"user", "enable", "corp/a"},
       R"(POST /drover/access/users/corp%2Fa/update {"Disabled":false})"},
      {{"env", "create", "e", "--allow", "bind=/a,b", "--limit", "data=2MiB"},
       R"(POST /drover/access/environments {"Name":"e","Allow":["bind=/a,b"],)"
       R"("Limits":{"data":2097152},"RequireMajority":false})"},
      {{"env", "update", "e", "--disallow", "build"},
       R"(POST /drover/access/environments/e/update {"Disallow":["build"]})"},
      {{"member", "add", "user:a", "--role", "admin"},
       R"(POST /drover/access/members {"Role":"admin","Subject":"user:a"})"},
      {{"member", "ls", "--env", "e"}, "GET /drover/access/members?environment=e "},
      {{"provider", "update", "p", "--file", "-"},
       R"(POST /drover/access/providers/p/update {"Name":"p","File":" in put\r\n"})"}};
  for (const auto& [words, request] : cases) {
    const ScriptedCommand command(words, {jsonReply("{}")}, " in put\r\n");
    cr_expect_eq(cli::joined(command.requests), request, "%s", request);
    cr_expect_eq(command.status, 0, "%s", request);
  }
}

Test(access_commands, the_environment_defaults_to_that_of_the_request) {
  const ScriptedCommand command({"account", "create", "ci", "--role", "member"},
                                {inDev, jsonReply("{}")});
  cr_expect_eq(command.requests.at(1),
               R"(POST /drover/access/accounts {"Name":"ci","Environment":"dev","Role":"member"})");
}

Test(access_commands, the_environment_is_also_sent_as_a_header) {
  const ScriptedCommand command({"invite", "create", "--role", "viewer", "--env", "prod"}, {inDev});
  cr_expect(test::holds(command.heads.at(0), "\r\nDrover-Environment: prod\r\n"));
  const ScriptedCommand broken({"whoami", "--env", "a\r\nb: c"}, {inDev});
  cr_expect(broken.requests.empty() && test::holds(broken.error, "invalid name or value"));
}

Test(access_commands, a_member_is_removed_by_subject_or_by_the_start_of_its_id) {
  cr_expect_eq(
      ScriptedCommand({"member", "rm", "user:a"}, {inDev, someBindings, reachedAll}).requests.at(2),
      "DELETE /drover/access/members/ab2 ");
  cr_expect_eq(ScriptedCommand({"member", "rm", "--admin", "user:a"}, {someBindings, reachedAll})
                   .requests.at(1),
               "DELETE /drover/access/members/ab1 ");
  const ScriptedCommand some({"member", "rm", "user:b", "c"}, {inDev, someBindings, reachedAll});
  cr_expect_eq(some.err, "user:b has no role in dev; use --env prod\n");
  cr_expect(some.status == 1 && some.requests.at(2) == "DELETE /drover/access/members/c3 ");
  cr_expect(test::holds(ScriptedCommand({"member", "rm", "ab"}, {inDev, someBindings}).error,
                        "ambiguous"));
}

Test(access_commands, a_revocation_that_misses_nodes_names_them_and_fails) {
  const std::string missed = jsonReply(R"({"Unreachable":["n2","n3"]})");
  for (const cli::Words& words :
       {cli::Words{"user", "enable", "a"}, {"user", "reset", "a"}, {"provider", "rm", "-f", "p"}}) {
    const ScriptedCommand command(words, {missed});
    cr_expect(command.status == 1 && test::holds(command.err, "unreachable: n2, n3."));
  }
}

Test(access_commands, disabling_a_user_shows_what_the_user_has_granted) {
  const ScriptedCommand command({"user", "disable", "a"},
                                {reachedAll, jsonReply(R"({"Name":"a"})"),
                                 jsonReply(R"([{"Kind":"role","Subject":"user:b"}])")});
  cr_expect_eq(command.requests.at(0), R"(POST /drover/access/users/a/update {"Disabled":true})");
  cr_expect(command.status == 0 && test::holds(command.err, "user:b") &&
            test::holds(command.err, "user grants --revoke a"));
}

Test(access_commands, mistakes_are_reported_before_any_request) {
  const std::pair<cli::Words, const char*> cases[] = {
      {{"env", "create", "e", "--limit", "cpu=1"}, "one of these keys"},
      {{"env", "create", "e", "--limit", "services=-1"}, "not negative"},
      {{"env", "create", "e", "--limit", "services=1k"}, "whole number"},
      {{"env", "create", "e", "--limit", "data=lots"}, "such as 64MiB"},
      {{"env", "update", "e"}, "nothing to change"},
      {{"env", "inspect", ""}, "empty"},
      {{"member", "add", "user:a"}, "--role is required"},
      {{"member", "add", "user:a", "--role", "admin", "--env", "e"}, "takes no --env"},
      {{"credential", "create"}, "either --out or --token"},
      {{"credential", "create", "--token"}, "needs --account"},
      {{"credential", "revoke"}, "or --file"},
      {{"credential", "revoke", "--file", "-"}, "no certificate"},
      {{"user", "create", "a", "--password-stdin"}, "password is empty"},
      {{"registry", "add", "r", "-u", "a", "--env", "e"}, "use --password-stdin"},
      {{"user", "grants", "a", "--revoke", "--filter", "KIND=role"}, "takes no --filter"},
      {{"user", "rm", "a"}, "canceled"}};
  for (const auto& [words, message] : cases) {
    const ScriptedCommand command(words, {inDev});
    cr_expect(command.requests.empty() && test::holds(command.error, message), "%s", message);
  }
}
