// backup.

#include <ostream>

#include "clients/api/storage.h"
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

api::BackupLocation backupLocation(const Context& context, const std::string& url) {
  if (urlHasPassword(url))
    throw UsageError(
        "the URL must not contain a password; pass RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD, "
        "or other credentials, with --credentials-stdin");
  const int stdinReaders = context.has("credentials-stdin") + (context.value("ca-cert") == "-") +
                           (context.value("key-file") == "-");
  if (stdinReaders > 1) throw UsageError("only one option can read from stdin");
  api::BackupLocation location;
  location.url = url;
  location.hostKey = context.value("host-key");
  for (const std::string& each : context.values("option")) location.options.insert(splitPair(each));
  if (context.has("ca-cert"))
    location.caCertificate = readBackupInput(context.value("ca-cert"), "a certificate");
  if (context.has("credentials-stdin")) location.credentials = readBackupInput("-", "credentials");
  return location;
}

int addBackupTarget(Context& context) {
  const api::NewBackupTarget target{backupLocation(context, context.operands[1]),
                                    context.operands[0]};
  const auto added = [&] {
    const Progress progress(context, "Testing the backup target");
    return context.client.post<api::AddedBackupTarget>(backupTargetRoute,
                                                       base::encodeRequest(target));
  }();
  if (printedAsJson(context, added.sent)) return exitSuccess;
  context.err << "Added backup target " << printable(added.name) << ".\n";
  const std::string key = printable(cellText(added.recoveryKey));
  if (key.empty()) return exitSuccess;
  context.out << key << std::endl;
  context.err << "Keep this recovery key outside the cluster. If the cluster is lost, backups "
                 "cannot be read without it.\n";
  return exitSuccess;
}

int listBackupTargets(Context& context) {
  const auto all = context.client.get<std::vector<api::BackupTarget>>(backupTargetRoute);
  const auto access = [](const api::BackupTarget& each) {
    return each.isReadOnly ? "read-only" : "read-write";
  };
  printList(context, all.items(),
            {{"NAME", &api::BackupTarget::name},
             {"URL", &api::BackupTarget::url, 100},
             {"ACCESS", access}});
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
  const auto reply = context.client.get<api::RecoveryKey>("/drover/backup/key");
  context.out << printable(reply.key) << "\n";
  return exitSuccess;
}

int restoreCluster(Context& context) {
  if (!context.has("key-file")) throw UsageError("--key-file is required");
  api::ClusterRestore restore{backupLocation(context, context.operands[0]),
                              readBackupInput(context.value("key-file"), "the recovery key"),
                              {},
                              context.has("take-over"),
                              context.has("list")};
  if (context.has("at")) restore.at.text = base::encodeJson(context.value("at"));
  return runJob(context, "/drover/backup/restore", base::encodeRequest(restore));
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
