// backup.

#include <ostream>

#include "clients/cli/jobs.h"

namespace cli {
namespace {

constexpr const char* backupTargetRoute = "/drover/backup/targets";
constexpr size_t maxBackupInput = 1024 * 1024;  // bytes of a key, credentials or certificates

constexpr Option caCertOption{"--ca-cert", "FILE",
                              "PEM file with the CA certificate of the server"};
constexpr Option credentialsOption{
    "--credentials-stdin", "",
    "Read KEY=VALUE lines, such as AWS_ACCESS_KEY_ID=..., or an SSH private key from stdin"};
constexpr Option hostKeyOption{"--host-key", "KEY",
                               "The server's public key, as from ssh-keyscan (required for SFTP)"};

constexpr Option targetOption{
    "--option", "KEY=VALUE",
    "limit-upload or limit-download in KiB/s, or an option of restic such as s3.storage-class",
    true};

std::string readBackupInput(const std::string& path, const std::string& content) {
  std::string text = readTextInput(path, maxBackupInput);
  if (text.find_first_not_of(" \t\r\n") == text.npos)
    throw std::runtime_error((path == "-" ? "stdin" : path) + " is empty; expected " + content);
  return text;
}

bool urlHasPassword(std::string_view url) {
  const size_t scheme = url.find("://");
  if (scheme == url.npos) return false;
  url.remove_prefix(scheme + 3);
  const std::string_view authority = url.substr(0, url.find('/'));
  const size_t at = authority.rfind('@');
  return at != url.npos && authority.find(':') < at;
}

// Writes the members that tell the daemon how to reach a target.
void writeTargetAccess(const Context& context, const std::string& url, base::JsonWriter& json) {
  if (urlHasPassword(url))
    throw UsageError(
        "the URL must not contain a password; pass RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD, "
        "or other credentials, with --credentials-stdin");
  const int stdinReaders = context.has("credentials-stdin") + (context.value("ca-cert") == "-") +
                           (context.value("key-file") == "-");
  if (stdinReaders > 1) throw UsageError("only one option can read from stdin");
  json.member("URL", url).member("HostKey", context.value("host-key"));
  std::map<std::string, std::string> options;
  for (const std::string& each : context.values("option")) options.insert(splitPair(each));
  if (!options.empty()) json.members("Options", options);
  if (context.has("ca-cert"))
    json.member("CACert", readBackupInput(context.value("ca-cert"), "a certificate"));
  if (context.has("credentials-stdin"))
    json.member("Credentials", readBackupInput("-", "credentials"));
}

int addBackupTarget(Context& context) {
  base::JsonWriter json;
  writeTargetAccess(context, context.operands[1],
                    json.object().member("Name", context.operands[0]));
  const rapidjson::Document added = [&] {
    const Progress progress(context, "Testing the backup target");
    return context.client.post(backupTargetRoute, json.endObject().text());
  }();
  if (printedAsJson(context, added)) return exitSuccess;
  context.err << "Added backup target " << printable(textOf(added, "Name")) << ".\n";
  const std::string key = printable(textOf(added, "RecoveryKey"));
  if (key.empty()) return exitSuccess;
  context.out << key << std::endl;
  context.err << "Keep this recovery key outside the cluster. If the cluster is lost, backups "
                 "cannot be read without it.\n";
  return exitSuccess;
}

int listBackupTargets(Context& context) {
  const rapidjson::Document all = context.client.get(backupTargetRoute);
  printList(context, base::elements(all),
            {{"NAME", field("Name")}, {"URL", field("URL"), 100}, {"ACCESS", [](const Json& each) {
                                                                     return base::isTrue(each,
                                                                                         "ReadOnly")
                                                                                ? "read-only"
                                                                                : "read-write";
                                                                   }}});
  return exitSuccess;
}

int removeBackupTarget(Context& context) {
  const std::string& name = context.operands[0];
  confirm(context, "Remove backup target " + name + "? The backups on it are not deleted.");
  context.client.call({"DELETE", backupTargetRoute + ("/" + escaped(name))});
  context.out << name << "\n";
  return exitSuccess;
}

int printRecoveryKey(Context& context) {
  const rapidjson::Document reply = context.client.get("/drover/backup/key");
  context.out << printable(textOf(reply, "RecoveryKey")) << "\n";
  return exitSuccess;
}

int restoreCluster(Context& context) {
  if (!context.has("key-file")) throw UsageError("--key-file is required");
  base::JsonWriter json;
  writeTargetAccess(context, context.operands[0], json.object());
  const std::string key = readBackupInput(context.value("key-file"), "the recovery key");
  json.member("Key", key).member("TakeOver", context.has("take-over"));
  if (context.has("at")) json.member("At", context.value("at"));
  if (context.has("list")) json.member("List", true);
  return runJob(context, "/drover/backup/restore", json.endObject().text());
}

}  // namespace

Commands backupCommands() {
  return {{"backup target add",
           "NAME URL",
           "Add a backup target: s3:..., sftp:..., rest:... or a directory on every node",
           {caCertOption, credentialsOption, formatOption, hostKeyOption, targetOption},
           addBackupTarget},
          {"backup target ls", "", "List backup targets", listOptions(), listBackupTargets},
          {"backup target rm",
           "NAME",
           "Remove a backup target, but not the backups on it",
           {forceOption},
           removeBackupTarget},
          {"backup key", "", "Print the recovery key of all backups", {}, printRecoveryKey},
          {"backup restore-cluster", "URL", "Restore a lost cluster from its backup target",
           jobOptions(
               {{"--at", "TIME",
                 "Use the state and the backups at or before a time, such as 2026-01-31T12:00:00Z "
                 "or 2h"},
                caCertOption,
                credentialsOption,
                hostKeyOption,
                {"--key-file", "FILE", "File with the recovery key, or - for stdin (required)"},
                {"--list", "", "Only print the times of the saved states"},
                targetOption,
                {"--take-over", "", "Continue backups to the target; by default it is only read"}}),
           restoreCluster}};
}

}  // namespace cli
