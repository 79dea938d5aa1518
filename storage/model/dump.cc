#include "storage/model/dump.h"

#include <algorithm>

#include "clients/cli/installer.h"
#include "cluster/catalog/moving_name.h"
#include "storage/model/bind_mounts.h"

namespace storage {
namespace {

// The presets read the variables of the official images inside the container. `printf` is built
// into the shell, so no password becomes an argument of a process.
constexpr const char* readVariable = R"sh(
value() {
  for name; do
    eval "text=\${$name:-} file=\${${name}_FILE:-}"
    if [ -z "$text" ] && [ -n "$file" ]; then text=$(cat "$file"); fi
    if [ -n "$text" ]; then printf %s "$text"; return; fi
  done
}
)sh";

struct Preset {
  const char *login, *dump, *ready, *load;
  const char* manualLoad = load;  // for users, who see its messages
};

// An image's setup runs a server that listens only on a socket. A new server already has the role
// that loads the dump, so the errors of dropping and creating that role are expected. Later
// errors end the load, or psql would append the rows to a database that it could not drop. A
// template, such as the one of PostGIS, can be dropped only after it has become a plain database.
constexpr Preset postgresPreset{
    R"sh(
PGUSER=$(value POSTGRES_USER PGUSER) PGPASSWORD=$(value POSTGRES_PASSWORD PGPASSWORD)
export PGUSER="${PGUSER:-postgres}" PGPASSWORD
case $PGHOST in /* | localhost | 127.*) ;; *) unset PGHOST ;; esac
unset PGHOSTADDR PGSERVICE
export PGOPTIONS="$PGOPTIONS -c default_transaction_read_only=off"
)sh",
    "exec pg_dumpall --no-password --clean --if-exists --lock-wait-timeout=600000",
    "exec pg_isready --host=127.0.0.1",
    R"sh(
errors=$(sed '1,/^.connect /s/^DROP DATABASE IF EXISTS \(.*\);/UPDATE pg_database SET datistemplate = false WHERE quote_ident(datname) = $n$\1$n$; &/' |
  psql --no-password --no-psqlrc --set=VERBOSITY=verbose postgres 2>&1 >/dev/null) || exit
! printf '%s\n' "$errors" | grep -E ':  [0-9A-Z]{5}: ' | grep -qvE ':  (0[01]...|42710|55006|2BP01): '
)sh",
    R"sh(busy=$(psql --no-password -XAt postgres </dev/null -c "SELECT string_agg(DISTINCT datname, chr(32))
  FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND backend_type !~ \$\$^autovacuum\$\$") || exit
if [ -n "$busy" ]; then echo "nothing was loaded; stop the clients of these databases first: $busy" >&2; exit 1; fi
sed -e '1,/^.connect /s/^DROP DATABASE IF EXISTS \(.*\);/UPDATE pg_database SET datistemplate = false WHERE quote_ident(datname) = $n$\1$n$; &/' \
  -e "1,/^.connect /s/^\(ALTER ROLE \"*$PGUSER\"* WITH .*\) PASSWORD '[^']*'/\1/" \
  -e '1,/^.connect /s/^.connect /\\set ON_ERROR_STOP on &/' | psql --no-password --quiet postgres ||
  { echo "the load failed; if it had begun, the databases after the error are missing" >&2; exit 3; })sh"};

// The system databases are left out, because they do not load into another version. A client
// that is configured for utf8 would turn characters of four bytes into question marks. With a
// binary log, a server refuses most stored functions unless it trusts their creators. Under
// LOCK TABLES, MariaDB cannot load a table whose default comes from a sequence.
constexpr Preset mysqlPreset{
    R"sh(
client=$(command -v mariadb || echo mysql) dumper=$(command -v mariadb-dump || echo mysqldump)
admin=$(command -v mariadb-admin || echo mysqladmin)
user=root MYSQL_PWD=$(value MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)
if [ -n "$(value MARIADB_RANDOM_ROOT_PASSWORD MYSQL_RANDOM_ROOT_PASSWORD MARIADB_ROOT_PASSWORD_HASH)" ]; then
  user=$(value MARIADB_USER MYSQL_USER) MYSQL_PWD=$(value MARIADB_PASSWORD MYSQL_PASSWORD)
fi
export MYSQL_PWD
login="--host=localhost --default-character-set=utf8mb4"
)sh",
    R"sh(
names=$("$client" $login --user="$user" --batch --raw --skip-column-names -e 'SHOW DATABASES') || exit
set --
while IFS= read -r name; do
  case $name in '' | information_schema | performance_schema | mysql | sys | '#mysql50#'*) ;; *) set -- "$@" "$name" ;; esac
done <<END
$names
END
if [ $# = 0 ]; then echo "the server has no database that $user can read" >&2; exit 1; fi
case $("$dumper" --help) in *set-gtid-purged*) gtid=--set-gtid-purged=OFF ;; *) gtid= ;; esac
exec "$dumper" $login --user="$user" $gtid --single-transaction --routines --events \
  --add-drop-database --skip-add-locks --hex-blob --no-tablespaces --max-allowed-packet=1G --databases -- "$@"
)sh",
    R"sh(exec "$admin" --host=127.0.0.1 --user="$user" ping)sh",
    R"sh(
sql() { "$client" $login --user="$user" --batch --skip-column-names -e "$1" </dev/null; }
if [ "$user" = root ] && [ "$(sql "SELECT @@log_bin > @@log_bin_trust_function_creators")" = 1 ]; then
  sql 'SET GLOBAL log_bin_trust_function_creators=1' && trap 'sql "SET GLOBAL log_bin_trust_function_creators=0"' EXIT
fi
own() { if [ "$user" = root ]; then cat; else LC_ALL=C sed '/^[/][*]!50/s/ DEFINER=`[^`]*`\(@`[^`]*`\)\{0,1\}/ /'; fi || echo 'unreadable dump;'; }
own | "$client" $login --user="$user" --binary-mode --max-allowed-packet=1G)sh"};

// The server of the image's setup listens only on 127.0.0.1. Loading the accounts would replace the
// one that is logged in, and so end the load before the indexes.
constexpr Preset mongodbPreset{
    R"sh(
user=$(value MONGO_INITDB_ROOT_USERNAME)
tool() {
  if [ -z "$user" ]; then exec "$@"; fi
  exec "$@" --username="$user" --authenticationDatabase=admin --config=/dev/fd/3 3<<END
password: '$(value MONGO_INITDB_ROOT_PASSWORD | sed "s/'/''/g")'
END
}
)sh",
    "tool mongodump --archive",
    "tool mongodump --host=127.0.0.2 --db=admin --collection=system.version --archive",
    "tool mongorestore --archive --drop --stopOnError --nsExclude=admin.system.\\*"};

const Preset* presetNamed(const std::string& name) {
  if (name.empty()) return nullptr;
  return name == "postgres" ? &postgresPreset : name == "mongodb" ? &mongodbPreset : &mysqlPreset;
}

std::vector<std::string> presetCommand(const std::string& name, const char* Preset::*step) {
  const Preset* preset = presetNamed(name);
  if (!preset) return {};
  return {"/bin/sh", "-c", std::string(readVariable) + preset->login + preset->*step};
}

// Without pipefail, "pg_dump | gzip" succeeds when pg_dump fails.
std::vector<std::string> withPipefail(std::vector<std::string> command) {
  if (command.size() != 3 || command[0] != "/bin/sh" || command[1] != "-c") return command;
  return {"/bin/sh", "-c", R"sh(
for shell in /bin/sh bash; do
  if "$shell" -c 'set -o pipefail' 2>/dev/null; then exec "$shell" -o pipefail -c "$1"; fi
done
exec /bin/sh -c "$1")sh",
          "sh", command[2]};
}

// A project must not get the dumps of a container or a service that has none.
std::string folderOf(const std::string& project) {
  return project == "containers" || project == "services" ? project + "+" : project;
}

}  // namespace

std::string dumpNameOf(const labels::Labels& container, const std::string& containerName) {
  const auto label = [&](const char* key) {
    return container.contains(key) ? container.at(key) : std::string();
  };
  std::string project = label("com.docker.stack.namespace");
  std::string service = label("com.docker.swarm.service.name");
  if (!service.empty()) {
    if (!project.empty() && service.starts_with(project + "_"))
      service.erase(0, project.size() + 1);
    return (project.empty() ? "services" : folderOf(project)) + "/" + service + ".dump";
  }
  project = label("com.docker.compose.project");
  service = label("com.docker.compose.service");
  // An image that Compose has built passes the project's labels on to any container.
  if (project.empty() || service.empty() ||
      !container.contains("com.docker.compose.container-number"))
    return "containers/" + catalog::nameAfterMove(containerName) + ".dump";
  return folderOf(project) + "/" + service + ".dump";
}

labels::Labels dumpLabelsOf(const labels::Labels& container) {
  labels::Labels own = stationaryLabelsOf(container);
  std::erase_if(own, [](const auto& each) {
    return each.first.starts_with("io.drover.replica.") || each.first.ends_with(".consistency") ||
           each.first.ends_with(".max-pause") || each.first.ends_with(".group");
  });
  return own;
}

std::vector<std::string> markedDumpCommand(const labels::Dump& dump, const std::string& endMark) {
  std::vector<std::string> command =
      dump.preset.empty() ? withPipefail(dump.command) : presetCommand(dump.preset, &Preset::dump);
  command.insert(command.begin(),
                 {"/bin/sh", "-c",
                  R"sh("$@" </dev/null && printf %s )sh" + endMark + " && read -r line", "sh"});
  return command;
}

std::vector<std::string> readinessCommand(const labels::Dump& dump) {
  return presetCommand(dump.preset, &Preset::ready);
}

std::vector<std::string> loadCommand(const labels::Dump& dump) {
  return dump.load.empty() ? presetCommand(dump.preset, &Preset::load) : withPipefail(dump.load);
}

// A client may take the end of an interrupted export for the end of the dump.
std::string loadExample(const Volume& dump) {
  const Preset* preset = presetNamed(dump.dumpPreset);
  const std::string start = "(set -o pipefail; docker drover volume export " +
                            (dump.removed ? dump.id : dump.name) + " | docker exec -i CONTAINER ";
  if (!preset) return start + "COMMAND)";
  return start + "sh -c " +
         cli::shellQuoted(std::string(readVariable) + preset->login + preset->manualLoad) + ")";
}

std::string MarkedStream::push(std::string bytes) {
  bytes.insert(0, held_);
  const size_t known = bytes.size() - std::min(bytes.size(), mark_.size());
  held_ = bytes.substr(known);
  bytes.resize(known);
  size_ += known;
  return bytes;
}

}  // namespace storage
