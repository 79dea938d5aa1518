// The commands volume, backup and job, against a server with scripted responses.

#include <criterion/criterion.h>

#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "clients/cli/table.h"
#include "test/clients/cli/scripted_command.h"
#include "test/texts.h"

namespace {

using test::jsonReply;
using test::ScriptedCommand;

std::string jobReply(const std::string& state, const std::string& more = R"("Result":"ok")") {
  return jsonReply(R"({"ID":"j1","State":")" + state + "\"," + more + "}");
}

}  // namespace

Test(storage_commands, commands_send_their_requests) {
  const std::pair<cli::Words, const char*> cases[] = {
      {{"volume", "ls", "--removed"}, "GET /drover/volumes?removed=1 "},
      {{"volume", "update", "v", "--label-add", "snapshot.keep=last=1,daily=2", "--label-rm",
        "io.drover.volumes"},
       R"(POST /drover/volumes/v/update {"Add":{"io.drover.snapshot.keep":"last=1,daily=2"},)"
       R"("Remove":["io.drover.volumes"]})"},
      {{"volume", "snapshot", "v", "--name", "n", "--backup"},
       R"(POST /drover/volumes/v/snapshots {"Name":"n","Backup":true})"},
      {{"volume", "snapshots", "v", "--backups"}, "GET /drover/volumes/v/snapshots?backups=1 "},
      {{"volume", "forget", "-f", "v@a/b"}, "DELETE /drover/volumes/v/snapshots/a%2Fb "},
      {{"volume", "restore", "v@s", "-f"}, R"(POST /drover/volumes/v/restore {"Snapshot":"s"})"},
      {{"volume", "restore", "v", "--at", "2h", "--to", "w", "--node", "n"},
       R"(POST /drover/volumes/v/restore {"At":"2h","To":"w","Node":"n"})"},
      {{"volume", "export", "v", "a b"},
       "GET /drover/volumes/v/snapshots/latest/archive?path=a%20b "},
      {{"volume", "verify", "v"}, "POST /drover/volumes/v/verify {}"},
      {{"volume", "move", "v", "n"}, R"(POST /drover/volumes/v/move {"Node":"n"})"},
      {{"volume", "promote", "v", "--accept-loss"},
       R"(POST /drover/volumes/v/promote {"AcceptLoss":true})"},
      {{"backup", "target", "add", "t", "sftp://u@h:22//p", "--host-key", "k"},
       R"(POST /drover/backup/targets {"Name":"t","URL":"sftp://u@h:22//p","HostKey":"k"})"},
      {{"backup", "target", "ls"}, "GET /drover/backup/targets "},
      {{"backup", "target", "rm", "t", "-f"}, "DELETE /drover/backup/targets/t "},
      {{"backup", "key"}, "GET /drover/backup/key "},
      {{"job", "inspect", "j1"}, "GET /drover/jobs/j1 "},
      {{"job", "cancel", "j1"}, "DELETE /drover/jobs/j1 "}};
  for (const auto& [words, request] : cases) {
    const ScriptedCommand command(words, {jobReply("done")});
    cr_expect(command.error.empty() && command.requests == cli::Words{request}, "%s: %s %s",
              request, cli::joined(command.requests).c_str(), command.error.c_str());
  }
}

Test(storage_commands, mistakes_and_unconfirmed_commands_send_nothing) {
  const std::pair<cli::Words, const char*> cases[] = {
      {{"volume", "update", "v"}, "--label-add"},
      {{"volume", "forget", "v", "-f"}, "VOLUME@SNAPSHOT"},
      {{"volume", "forget", "v@s"}, "canceled"},
      {{"volume", "restore", "v", "--only"}, "canceled"},
      {{"volume", "accept", "v"}, "canceled"},
      {{"volume", "restore", "v@", "-f"}, "VOLUME@SNAPSHOT"},
      {{"volume", "restore", "v", "-f", "--to", ""}, "--to"},
      {{"volume", "restore", "v@s", "--at", "1h"}, "not both"},
      {{"volume", "promote", "v"}, "--accept-loss"},
      {{"backup", "target", "rm", "t"}, "canceled"},
      {{"backup", "target", "add", "t", "rest:https://u:p@h/"}, "must not contain a password"},
      {{"backup", "target", "add", "t", "/b", "--credentials-stdin"}, "stdin is empty"},
      {{"backup", "restore-cluster", "/b"}, "--key-file"},
      {{"backup", "restore-cluster", "/b", "--key-file", "-", "--credentials-stdin"}, "only one"}};
  for (const auto& [words, error] : cases) {
    const ScriptedCommand command(words, {jobReply("done")});
    cr_expect(command.requests.empty() && test::holds(command.error, error), "%s: %s",
              cli::joined(words, " ").c_str(), command.error.c_str());
  }
}

Test(storage_commands, an_unconfirmed_rollback_only_reads_the_group) {
  const ScriptedCommand command({"volume", "restore", "v"}, {jobReply("done")});
  cr_expect(command.requests == cli::Words{"GET /drover/volumes "});
  cr_expect(test::holds(command.error, "canceled"));
}

Test(storage_commands, a_job_reports_each_step_and_warning_once) {
  const std::string copying = R"("Progress":"Copying","Warnings":["slow"])";
  const ScriptedCommand command({"volume", "snapshot", "v"},
                                {jobReply("running", copying), jobReply("running", copying),
                                 jobReply("done", R"("Result":"abc","Warnings":["slow","big"])")});
  cr_expect_eq(command.out, "abc\n");
  cr_expect_eq(command.err, "WARNING: slow\nCopying\nWARNING: big\n");
  cr_expect_eq(command.requests.back(), "GET /drover/jobs/j1 ");
}

Test(storage_commands, a_job_that_does_not_succeed_is_an_error) {
  const cli::Words verify{"volume", "verify", "v"};
  cr_expect_eq(ScriptedCommand(verify, {jobReply("failed", R"("Error":"bad")")}).error, "bad");
  cr_expect_eq(ScriptedCommand(verify, {jobReply("canceled")}).error, "job j1: canceled");
  cr_expect(test::holds(ScriptedCommand(verify, {jobReply("running")}).error, "job inspect j1"));
  const ScriptedCommand lost(verify, {jobReply("running"), jsonReply(R"({"message":"no"})", 404)});
  cr_expect(test::holds(lost.error, "job j1") && test::holds(lost.error, "restarted"));
}

Test(storage_commands, detach_prints_the_job) {
  cr_expect_eq(ScriptedCommand({"volume", "verify", "v", "--detach"}, {jobReply("running")}).out,
               "j1\n");
}

Test(storage_commands, volumes_are_listed_with_ages) {
  const std::string earlier = base::rfc3339(base::wallTime() - std::chrono::minutes(200));
  const ScriptedCommand command(
      {"volume", "ls"},
      {jsonReply(R"([{"Name":"v","Home":"a","State":"ready","LastBackup":"","Warnings":["w"],)"
                 R"("Replicas":[{"Node":"b","AgeSeconds":12},{"Node":"c","AgeSeconds":-1}],)"
                 R"("LastError":"\u001b[2J","LastSnapshot":")" +
                 earlier + "\"}]")});
  cr_expect(test::holds(command.out, "b (12s), c (not synced)"), "%s", command.out.c_str());
  cr_expect(test::holds(command.out, "3h ago") && !test::holds(command.out, "\033"));
  cr_expect_eq(command.err, "WARNING: volume v: w\n");
}

Test(storage_commands, an_export_fails_without_its_final_chunk) {
  const std::string start = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\ntar\r\n";
  const ScriptedCommand whole({"volume", "export", "v@s"}, {start + "0\r\n\r\n"});
  cr_expect(whole.out == "tar" && whole.error.empty());
  cr_expect(test::holds(ScriptedCommand({"volume", "export", "v"}, {start}).error, "incomplete"));
}

Test(storage_commands, only_the_recovery_key_goes_to_stdout) {
  const cli::Words add{"backup", "target", "add", "t", "s3:h/b", "--credentials-stdin"};
  const ScriptedCommand first(add, {jsonReply(R"({"Name":"t","RecoveryKey":"key"})")}, "A=b\n");
  cr_expect_eq(first.out, "key\n");
  cr_expect(test::holds(first.requests.at(0), R"("Credentials":"A=b\n")"));
  cr_expect_eq(ScriptedCommand(add, {jsonReply(R"({"Name":"t"})")}, "A=b").out, "");
}

Test(storage_commands, a_key_file_may_come_from_any_editor) {
  for (const std::string& file : cli::Words{"ky\r\n", "\xef\xbb\xbfky\r\n"}) {
    const ScriptedCommand command({"backup", "restore-cluster", "/b", "--key-file", "-"},
                                  {jobReply("done")}, file);
    cr_expect(test::holds(command.requests.at(0), R"("Key":"ky\r\n")"));
  }
  const ScriptedCommand utf16({"backup", "restore-cluster", "/b", "--key-file", "-"}, {},
                              {"\xff\xfek\0y\0", 6});
  cr_expect_eq(utf16.error, "the input is in UTF-16; save it as UTF-8");
}
