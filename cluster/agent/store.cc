#include "cluster/agent/store.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <limits>
#include <string_view>

#include "base/fd.h"
#include "cluster/agent/database.h"
#include "cluster/agent/value_seal.h"
#include "cluster/objects/object_wire.h"
#include "cluster/objects/voters.h"

namespace cluster {
namespace {

constexpr int applicationId = 0x64727672;  // "drvr"
// Since version 3, keys and objects are encrypted. Since version 4, tombstones are collected.
// Version 5 has the same tables, and may have objects of access control.
constexpr int schemaVersion = 5;

// Single values are in `setting` under a name; what there may be many of has a table.
constexpr const char* schema =
    "CREATE TABLE setting (name TEXT PRIMARY KEY, value BLOB NOT NULL) STRICT, WITHOUT ROWID;"
    "CREATE TABLE counter (name TEXT PRIMARY KEY, value INTEGER NOT NULL) STRICT, WITHOUT ROWID;"
    "CREATE TABLE label (key TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID;"
    "CREATE TABLE member (id TEXT PRIMARY KEY, name TEXT NOT NULL, ip TEXT NOT NULL,"
    " gossip_port INTEGER NOT NULL, api_port INTEGER NOT NULL) STRICT, WITHOUT ROWID;"
    "CREATE TABLE removed_member (id TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;";
constexpr const char* addedByVersion2 =
    "CREATE TABLE object (key TEXT PRIMARY KEY, slot BLOB NOT NULL) STRICT;";
// The first release wrote version 1 with other names for tables, columns and rows.
constexpr const char* isFirstLayout = "SELECT count(*) FROM sqlite_schema WHERE name = 'value'";
constexpr const char* setFirstLayoutAside =
    "ALTER TABLE counter RENAME TO old_counter; ALTER TABLE label RENAME TO old_label;"
    "ALTER TABLE member RENAME TO old_member;";
constexpr const char* copyFirstLayout =
    "INSERT INTO setting SELECT * FROM value WHERE name != 'place';"
    "INSERT INTO setting SELECT 'addresses',"
    " CAST(replace(CAST(content AS TEXT), '\"since\":', '\"joinedAt\":') AS BLOB)"
    " FROM value WHERE name = 'place';"
    "INSERT INTO counter SELECT iif(name = 'reserved', 'record_version', name), next FROM "
    "old_counter;"
    "INSERT INTO label SELECT * FROM old_label;"
    "INSERT INTO member SELECT * FROM old_member;"
    "INSERT INTO removed_member SELECT * FROM removed;"
    "DROP TABLE value; DROP TABLE old_counter; DROP TABLE old_label; DROP TABLE old_member;"
    "DROP TABLE removed;";
constexpr const char* eraseAll =
    "DELETE FROM setting; DELETE FROM counter; DELETE FROM label; DELETE FROM member;"
    "DELETE FROM removed_member; DELETE FROM object;";

// Of the setting with the key that others are sealed with; itself sealed if there is an unlock key.
constexpr std::string_view valueKeyName = "value_key";

[[noreturn]] void throwFor(int error, const std::string& what) {
  std::string why = what + ": " + std::strerror(error);
  for (int each : {ENOSPC, EDQUOT, EROFS, EACCES, EPERM, EIO}) {
    if (error == each) throw StoreUnwritable(why);
  }
  throw StoreError(why);
}

void makeDirectory(const std::string& directory) {
  std::error_code failed;
  std::filesystem::create_directories(directory, failed);
  if (failed || ::chmod(directory.c_str(), 0700) != 0)
    throwFor(failed ? failed.value() : errno, "cannot create the state directory " + directory);
}

// SQLite gives the files beside it (-wal) the mode of this one.
void makeFile(const std::string& path) {
  base::Fd made(::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600));
  // One that is there is not opened, since closing it would drop the locks of our own process.
  bool good = made || (errno == EEXIST && ::chmod(path.c_str(), 0600) == 0);
  if (!good) throwFor(errno, "cannot create " + path);
}

// Made if it is not there.
std::string fileIn(const std::string& directory) {
  std::string path = directory + "/drover.db";
  makeDirectory(directory);
  makeFile(path);
  return path;
}

}  // namespace

class Store::Impl {
 public:
  explicit Impl(const std::string& directory) : database_(fileIn(directory)) {
    // The lock is taken by the first access and kept, also of the file's readers.
    database_.run("PRAGMA locking_mode=EXCLUSIVE");
    refuseForeign();
    database_.run(
        "PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA secure_delete=ON;"
        "BEGIN EXCLUSIVE; COMMIT");
    makeTables(database_.number("PRAGMA user_version"));
    std::string damage = database_.text("PRAGMA quick_check(1)");
    if (damage != "ok") throw StoreError(database_.damaged() + ": " + damage);
  }

  Saved load() {
    Saved saved;
    saved.node = idOr(value("node"), NodeId());
    saved.addresses = value("addresses");
    saved.config = open("config", value("config")).reveal();
    saved.certificate = value("certificate");
    saved.key = open("key", value("key"));
    saved.availability = value("availability");
    Statement labels(database_, "SELECT key, value FROM label");
    while (labels.step()) saved.labels.emplace(labels.blob(0), labels.blob(1));
    Statement members(database_,
                      "SELECT id, name, ip, gossip_port, api_port FROM member ORDER BY id");
    while (members.step()) saved.members.push_back(seed(members));
    Statement removed(database_, "SELECT id FROM removed_member ORDER BY id");
    while (removed.step()) saved.removed.push_back(id(removed.blob(0)));
    return saved;
  }

  void save(const Change& change) {
    Transaction transaction(database_);
    if (change.node) put("node", change.node->text());
    if (change.addresses) put("addresses", *change.addresses);
    if (change.config) put("config", seal("config", *change.config));
    if (change.certificate) put("certificate", *change.certificate);
    if (change.key) put("key", seal("key", change.key->reveal()));
    if (change.availability) put("availability", *change.availability);
    if (change.labels) putLabels(*change.labels);
    if (change.members) putMembers(*change.members);
    if (change.removed) putRemoved(*change.removed);
    bool isLockNew = change.unlockKey && !unlockKey_.equals(*change.unlockKey);
    Secret unlockKey(isLockNew ? std::string_view(*change.unlockKey) : std::string_view());
    if (isLockNew) putValueKey(unlockKey);
    transaction.commit();
    if (!isLockNew) return;
    unlockKey_ = std::move(unlockKey);
    dropLog();
  }

  bool isLocked() { return valueKey_.empty() && value(valueKeyName).size() > valueKeySize; }

  bool unlock(std::string_view key) {
    Secret given(key);
    std::optional<std::string> opened = openValue(given, valueKeyName, value(valueKeyName));
    if (!opened) return false;
    valueKey_ = Secret(*opened);
    unlockKey_ = std::move(given);
    return true;
  }

  Objects loadObjects() {
    Objects objects;
    Statement rows(database_, "SELECT key, slot FROM object");
    while (rows.step()) {
      std::string key(rows.blob(0));
      Secret slot = open(key, rows.blob(1));
      objects.emplace(std::move(key), slot.reveal());
    }
    return objects;
  }

  void saveObjects(const Objects& objects) {
    Transaction transaction(database_);
    Statement statement(database_, "INSERT OR REPLACE INTO object VALUES (?, ?)");
    Statement erase(database_, "DELETE FROM object WHERE key = ?");
    for (const auto& [key, slot] : objects) {
      if (slot.empty()) {
        erase.bind(key).run();
        continue;
      }
      std::string sealed = seal(key, slot);
      statement.bind(key).bindBlob(sealed).run();
    }
    transaction.commit();
  }

  uint64_t reserve(uint64_t block) {
    Transaction transaction(database_);
    uint64_t start = std::max<uint64_t>(static_cast<uint64_t>(next("record_version")), 1);
    constexpr uint64_t most = std::numeric_limits<int64_t>::max();
    if (start > most || block > most - start)
      throw StoreError(database_.path() + ": the counter is exhausted");
    putNext("record_version", static_cast<int64_t>(start + block));
    transaction.commit();
    return start;
  }

  void reserveAbove(uint64_t used) {
    if (used >= std::numeric_limits<int64_t>::max())
      throw StoreError(database_.path() + ": the counter is exhausted");
    Transaction transaction(database_);
    int64_t wanted = static_cast<int64_t>(used) + 1;
    if (next("record_version") >= wanted) return;
    putNext("record_version", wanted);
    transaction.commit();
  }

  uint64_t beginSession() {
    Transaction transaction(database_);
    int64_t starts = next("starts") + 1;
    putNext("starts", starts);
    transaction.commit();
    uint32_t drawn = 0;
    fillRandom(&drawn, sizeof drawn);
    return static_cast<uint64_t>(starts) << 32 | drawn;
  }

  void forget() {
    Transaction transaction(database_);
    database_.run(eraseAll);
    put(valueKeyName, Secret::random(valueKeySize).reveal());
    transaction.commit();
    valueKey_ = Secret();
    unlockKey_ = Secret();
    dropLog();
  }

 private:
  using Statement = Database::Statement;
  using Transaction = Database::Transaction;

  void refuseForeign() {
    int64_t program = database_.number("PRAGMA application_id");
    int64_t version = database_.number("PRAGMA user_version");
    bool empty = database_.number("SELECT count(*) FROM sqlite_schema") == 0;
    if (empty && version == 0 && program == 0) return;
    if (program != applicationId)
      throw StoreError(database_.path() + " is a database of another program; move it away");
    if (version > schemaVersion)
      throw StoreError(
          database_.path() + " was written by a newer drover: it has version " +
          std::to_string(version) + " of the state format, and this drover reads up to version " +
          std::to_string(schemaVersion) +
          "; reinstall the newer release, or move the file away and join this node again");
  }

  // Those that a database of version `from` lacks; 0: all of them.
  void makeTables(int64_t from) {
    if (from >= schemaVersion) return;
    Transaction transaction(database_);
    if (from < 1) database_.run(schema);
    if (from == 1 && database_.number(isFirstLayout) > 0) {
      for (const char* step : {setFirstLayoutAside, schema, copyFirstLayout}) database_.run(step);
    }
    if (from < 2) database_.run(addedByVersion2);
    if (from == 1) addVoters();
    if (from < 3) {
      put(valueKeyName, Secret::random(valueKeySize).reveal());
      sealAll();
    }
    // An earlier release may have stored a collection, but has not applied it.
    if (from < 4) Statement(database_, "DELETE FROM object WHERE key = ?").bind(collectedKey).run();
    database_.run(("PRAGMA application_id=" + std::to_string(applicationId)).c_str());
    database_.run(("PRAGMA user_version=" + std::to_string(schemaVersion)).c_str());
    transaction.commit();
    dropLog();
  }

  // Version 1 had no objects, and no object can be written before the voters are known. Every node
  // starts with the members that it had stored; the nodes then converge on the highest ballot.
  void addVoters() {
    std::string self = value("node");
    if (self.empty() || value("config").empty()) return;
    std::set<NodeId> members{id(self)};
    Statement rows(database_, "SELECT id FROM member EXCEPT SELECT id FROM removed_member");
    while (rows.step()) members.insert(id(rows.blob(0)));
    uint64_t edit = 0;
    fillRandom(&edit, sizeof edit);
    std::string slot = encodeSlot(votersKey, firstVoters(id(self), Voters(members), edit));
    Statement(database_, "INSERT INTO object VALUES (?, ?)").bind(votersKey).bindBlob(slot).run();
  }

  // What was written before version 3.
  void sealAll() {
    for (const char* name : {"config", "key"}) {
      Secret plain(value(name));
      if (!plain.empty()) put(name, seal(name, plain.reveal()));
    }
    Objects objects;
    Statement rows(database_, "SELECT key, slot FROM object");
    while (rows.step()) objects.emplace(rows.blob(0), seal(rows.blob(0), rows.blob(1)));
    Statement statement(database_, "UPDATE object SET slot = ?2 WHERE key = ?1");
    for (const auto& [key, slot] : objects) statement.bind(key).bindBlob(slot).run();
  }

  // It still has what was written before.
  void dropLog() { database_.run("PRAGMA wal_checkpoint(TRUNCATE)"); }

  // ---- what is sealed

  const Secret& valueKey() {
    if (!valueKey_.empty()) return valueKey_;
    Secret known(value(valueKeyName));
    if (known.reveal().size() > valueKeySize) throw StoreLocked();
    valueKey_ = std::move(known);
    return valueKey_;
  }
  void putValueKey(const Secret& unlockKey) {
    std::string_view key = valueKey().reveal();
    if (unlockKey.empty()) return put(valueKeyName, key);
    put(valueKeyName, sealValue(unlockKey, valueKeyName, key));
  }
  std::string seal(std::string_view name, std::string_view content) {
    return sealValue(valueKey(), name, content);
  }
  Secret open(std::string_view name, std::string_view sealed) {
    if (sealed.empty()) return Secret();
    std::optional<std::string> opened = openValue(valueKey(), name, sealed);
    if (!opened)
      throw StoreError(database_.damaged() + ": " + std::string(name) + " cannot be decrypted");
    return Secret(*opened);
  }

  // ---- values

  std::string value(std::string_view name) {
    Statement statement(database_, "SELECT value FROM setting WHERE name = ?");
    statement.bind(name);
    return statement.step() ? std::string(statement.blob(0)) : std::string();
  }
  void put(std::string_view name, std::string_view content) {
    Statement statement(database_, "INSERT OR REPLACE INTO setting VALUES (?, ?)");
    statement.bind(name).bindBlob(content).run();
  }

  int64_t next(std::string_view name) {
    Statement statement(database_, "SELECT value FROM counter WHERE name = ?");
    statement.bind(name);
    return statement.step() ? statement.number(0) : 0;
  }
  void putNext(std::string_view name, int64_t next) {
    Statement statement(database_, "INSERT OR REPLACE INTO counter VALUES (?, ?)");
    statement.bind(name).bind(next).run();
  }

  // ---- tables

  void putLabels(const std::map<std::string, std::string>& labels) {
    database_.run("DELETE FROM label");
    Statement statement(database_, "INSERT INTO label VALUES (?, ?)");
    for (const auto& [name, content] : labels) statement.bind(name).bind(content).run();
  }

  void putMembers(const std::vector<Seed>& members) {
    database_.run("DELETE FROM member");
    Statement statement(database_, "INSERT OR REPLACE INTO member VALUES (?, ?, ?, ?, ?)");
    for (const Seed& each : members) {
      std::string host = each.gossip.host();
      statement.bind(each.id.text()).bind(each.name).bind(host);
      statement.bind(int64_t{each.gossip.port}).bind(int64_t{each.apiPort}).run();
    }
  }

  void putRemoved(const std::vector<NodeId>& removed) {
    database_.run("DELETE FROM removed_member");
    Statement statement(database_, "INSERT OR REPLACE INTO removed_member VALUES (?)");
    for (const NodeId& each : removed) statement.bind(each.text()).run();
  }

  // ---- reading what may have been tampered with

  NodeId id(std::string_view text) const {
    std::optional<NodeId> parsed = NodeId::parse(text);
    if (!parsed) throw StoreError(database_.damaged() + ": it has an invalid node ID");
    return *parsed;
  }
  NodeId idOr(const std::string& text, const NodeId& otherwise) const {
    return text.empty() ? otherwise : id(text);
  }
  uint16_t port(int64_t number) const {
    if (number < 0 || number > std::numeric_limits<uint16_t>::max())
      throw StoreError(database_.damaged() + ": it has an invalid port");
    return static_cast<uint16_t>(number);
  }
  Seed seed(Statement& row) const {
    Seed seed;
    seed.id = id(row.blob(0));
    seed.name = row.blob(1);
    std::optional<Endpoint> gossip = Endpoint::parse(std::string(row.blob(2)), port(row.number(3)));
    if (!gossip) throw StoreError(database_.damaged() + ": it has an invalid address");
    seed.gossip = *gossip;
    seed.apiPort = port(row.number(4));
    return seed;
  }

  Database database_;
  Secret valueKey_;   // none until it is needed, or while it is locked
  Secret unlockKey_;  // none: a restart needs none
};

Store::Store(const std::string& directory) : directory_(directory) {
  try {
    impl();
  } catch (const StoreUnwritable&) {
    // The first call says so.
  }
}
Store::~Store() = default;

Store::Impl& Store::impl() {
  if (!impl_) impl_ = std::make_unique<Impl>(directory_);
  return *impl_;
}

Saved Store::load() {
  return impl().load();
}

bool Store::isLocked() {
  return impl().isLocked();
}

bool Store::unlock(std::string_view key) {
  return impl().unlock(key);
}

void Store::save(const Change& change) {
  impl().save(change);
}

Store::Objects Store::loadObjects() {
  return impl().loadObjects();
}

void Store::saveObjects(const Objects& objects) {
  impl().saveObjects(objects);
}

uint64_t Store::reserve(uint64_t block) {
  return impl().reserve(block);
}

void Store::reserveAbove(uint64_t used) {
  impl().reserveAbove(used);
}

uint64_t Store::beginSession() {
  return impl().beginSession();
}

void Store::forget() {
  impl().forget();
}

}  // namespace cluster
