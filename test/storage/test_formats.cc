// What storage reads: objects, targets, restic's lists, an exec's output and pause records.

#include <criterion/criterion.h>

#include <fstream>
#include <iterator>

#include "base/api_error.h"
#include "storage/model/pause_record.h"
#include "storage/model/snapshot.h"
#include "storage/model/target.h"
#include "storage/model/volume.h"
#include "storage/worker/exec_output.h"
#include "test/golden.h"

namespace {

using namespace storage;

Target targetOf(const std::string& url, const std::string& credentials,
                const std::string& hostKey = "") {
  return requestedTarget({url, credentials, hostKey, "", {}});
}

std::string streamFrame(char stream, const std::string& bytes) {
  return stream + std::string(6, '\0') + static_cast<char>(bytes.size()) + bytes;
}

}  // namespace

Test(storage_formats, a_recovery_key_is_found_in_pasted_text) {
  const std::string half = "0123456789abcdef0123456789abcdef", key = half + half;
  const std::string wrapped = half + "\n" + half;
  for (const std::string& text :
       {key + "\r\n", "export RESTIC_PASSWORD=\"" + key + "\"", "# a cafe\n" + key,
        "Added backup target a.\n" + key + "\nKeep this key", wrapped,
        "0123456789ABCDEF0123456789ABCDEF" + half})
    cr_expect(recoveryKeyIn(text) == key, "%s", text.c_str());
  for (const std::string& text :
       {std::string(), key.substr(4), key + "0", key + "\n" + std::string(key.size(), 'f')})
    cr_expect_throw(recoveryKeyIn(text), base::ApiError);
}

Test(storage_formats, a_comment_after_a_credential_is_not_part_of_it) {
  const std::map<std::string, std::string> values{
      {"a#b # prod", "a#b"}, {"'a # b' # prod", "a # b"}, {"\"a\"b\"", "a\"b"}, {"\"a", "\"a"}};
  for (const auto& [text, value] : values) {
    const Target target = targetOf("rest:https://a.example", "RESTIC_REST_PASSWORD=" + text);
    cr_expect(target.environment.at("RESTIC_REST_PASSWORD") == value, "%s", text.c_str());
  }
}

Test(storage_formats, a_stored_volume_opens_whole) {
  std::string stored;
  std::getline(std::ifstream(DROVER_SOURCE_DIR "/test/corpus/storage/volume"), stored);
  const std::optional<Volume> volume = decodeVolume("v1", stored);
  cr_assert(volume && volume->handover && volume->restore);
  cr_expect(volume->policy.failsOver() && volume->policy.replicas == 2);
  cr_expect(volume->hasRole("n1", Role::diverged));
  cr_expect_eq(encodeVolume(*volume), stored);
  cr_expect_not(decodeVolume("../v1", stored));
}

Test(storage_formats, credentials_are_accepted_as_people_keep_them) {
  for (const char* text : {"AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=a=b",
                           "\xEF\xBB\xBF# S3\r\nexport AWS_ACCESS_KEY_ID=\"id\"\r\n\r\nexport "
                           "AWS_SECRET_ACCESS_KEY='a=b'\r\n",
                           "[default]\naws_access_key_id = id\naws_secret_access_key = a=b\n"}) {
    const Target target = targetOf("s3:https://host/bucket/", text);
    const std::map<std::string, std::string> wanted{{"AWS_ACCESS_KEY_ID", "id"},
                                                    {"AWS_SECRET_ACCESS_KEY", "a=b"}};
    cr_expect(target.environment == wanted && target.url == "s3:https://host/bucket", "%s", text);
  }
  const Target sftp =
      targetOf("sftp://me@host:22//path", "-----BEGIN OPENSSH PRIVATE KEY-----\r\nx",
               "# host:22 SSH-2.0\nhost ssh-ed25519 AAAAC3 comment\n");
  cr_expect_eq(sftp.hostKey, "ssh-ed25519 AAAAC3\n");
}

Test(storage_formats, a_bad_target_is_refused_without_its_secrets) {
  const std::array<const char*, 3> rows[] = {
      {"backups", "", "must be s3:"},
      {"/a/../b", "", "\"..\""},
      {"s3://bucket/path", "", "names the server"},
      {"s3:https://host/bucket", "", "AWS_ACCESS_KEY_ID"},
      {"s3:https://host/bucket", "hunter2", "line 1"},
      {"rest:https://me:hunter2@host/", "", "contains a password"},
      {"rest:https://host", "RESTIC_PASSWORD_COMMAND=hunter2", "line 1"},
      {"rclone:remote:path", "", "must be s3:"},
      {"sftp:-oProxyCommand=x:/path", "", "must be s3:"},
      {"sftp:me@host:/path", "hunter2", "--host-key"}};
  for (const auto& [url, credentials, wanted] : rows) {
    std::string error;
    try {
      targetOf(url, credentials);
    } catch (const base::ApiError& refused) {
      error = refused.what();
    }
    cr_expect(error.contains(wanted) && !error.contains("hunter2"), "%s: %s", url, error.c_str());
  }
}

Test(storage_formats, snapshots_are_merged_found_and_expired) {
  auto listed = [](const char* id, int time, const std::string& more = "") {
    return std::string(R"({"id":"restic","tags":["id=)") + id + R"(","at=)" + std::to_string(time) +
           "\"" + more + "]}";
  };
  SnapshotList all;
  addSnapshots(all,
               "[" + listed("ab1", 1000, R"(,"name=first")") + "," + listed("cd", 3100) + "," +
                   listed("ef", 9000, R"(,"diverged")") + R"(,{"id":"foreign"}])",
               &Snapshot::onNodes, "n1");
  addSnapshots(all, "[" + listed("cd", 3100) + "," + listed("ab2", 3000) + "]", &Snapshot::onNodes,
               "n2");
  cr_assert_eq(all.size(), 4);
  cr_expect(findSnapshot(all, "latest")->id == "cd" &&
            findSnapshot(all, "cd")->onNodes.size() == 2);
  cr_expect(findSnapshot(all, "", 2999)->id == "ab1" && findSnapshot(all, "first")->id == "ab1");
  cr_expect_null(findSnapshot(all, "", 999));
  cr_expect_throw(findSnapshot(all, "ab"), base::ApiError);
  const SnapshotList expired =
      expiredSnapshots(all, std::array{labels::Retention{.last = 1}}, INT64_MAX);
  cr_expect(expired.size() == 1 && expired[0].id == "ab2");
}

// The tags are those of docs/design/storage.md. Every later release must read them.
Test(storage_formats, a_stored_snapshot_keeps_its_exclusions) {
  SnapshotList all;
  addSnapshots(all, R"([{"id":"0a1b","tags":["id=ab","at=1000","exclude=%2Fcache%0A*.a%2Cb"]}])",
               &Snapshot::onNodes, "n1");
  cr_assert_eq(all.size(), 1);
  cr_expect(all[0].exclusions == "/cache\n*.a,b");
  cr_expect_eq(std::ranges::count(tagsOf(all[0], ""), ','), 2, "restic splits tags at commas");
}

Test(storage_formats, an_execs_output_may_be_cut_anywhere) {
  const std::string stream = streamFrame(2, "@scanned sent=") + streamFrame(1, "da") +
                             streamFrame(2, "12\nFatal: \x1b\n") + streamFrame(1, "ta") +
                             streamFrame(2, "@error disk full\n");
  for (size_t cut = 0; cut <= stream.size(); cut++) {
    ExecOutput output;
    std::string out = output.push(stream.substr(0, cut));
    out += output.push(stream.substr(cut));
    cr_assert(out == "data" && output.error == "disk full" && output.messages == "Fatal: ?");
    cr_assert(output.reports.size() == 1 && output.reports[0].word == "scanned" &&
              output.reports[0]["sent"] == 12);
  }
}

// restic 0.18 prints these lines. A file that is only missing must not be taken for a corrupt one.
Test(storage_formats, corrupt_packs_are_found_in_the_output_of_a_check) {
  const std::string corrupt(64, 'a'), missing(64, 'b');
  ExecOutput output;
  output.push(streamFrame(2, "pack " + corrupt + " contains 2 errors: [blob\n"));
  output.push(streamFrame(2, "pack " + missing + ": does not exist\n"));
  cr_expect(output.corruptPacks == std::set{corrupt});
}

Test(storage_formats, a_pause_record_covers_only_its_pauses) {
  std::string record = withPauseEnd(withPauseStart("", 10), 12);
  record = withPauseStart(record, 50);
  cr_expect(coversTime(record, 11) && !coversTime(record, 13) && coversTime(record, 99));
  cr_expect_not(coversTime(withPauseEnd(record, 60), 99));
  for (int time = 100; time < 1000; time++) record = withPauseStart(record, time);
  cr_expect_lt(record.size(), 250);
}

Test(storage_formats, a_stored_directory_dump_and_default_replica_open_whole) {
  const auto opened = [](const std::string& file) {
    Volume volume = decodeVolume("v1", test::golden(file)).value_or(Volume());
    test::expectGolden(file, encodeVolume(volume));
    return volume;
  };
  const Volume directory = opened("object_directory.json"), dump = opened("object_dump.json");
  cr_expect(directory.isDirectory() && directory.directory.realPath == "/srv/notes" &&
            directory.directory.mountPoint == "/srv");
  cr_expect(dump.isDump() && isProtectedDump(dump));
  cr_expect(opened("object_volume.json").hasDefaultReplica);
}
