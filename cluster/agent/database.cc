#include "cluster/agent/database.h"

#include <utility>

namespace cluster {

Database::Database(std::string path) : path_(std::move(path)) {
  sqlite3* opened = nullptr;
  int result = sqlite3_open_v2(path_.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr);
  database_.reset(opened);
  check(result);
}

std::string Database::damaged() const {
  return path_ + " is damaged; move it away and join this node to the cluster again";
}

void Database::check(int result) {
  switch (result & 0xff) {
    case SQLITE_OK:
      return;
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      throw StoreError(path_ + " is in use by another process; is droverd already running?");
    case SQLITE_NOTADB:
      throw StoreDamaged(path_ + " is not a database; move it away");
    case SQLITE_CORRUPT:
      throw StoreDamaged(damaged());
    case SQLITE_FULL:
      throw StoreUnwritable("cannot write " + path_ + ": the disk is full");
    default:
      break;
  }
  const char* why = database_ ? sqlite3_errmsg(database_.get()) : sqlite3_errstr(result);
  for (int each : {SQLITE_READONLY, SQLITE_CANTOPEN, SQLITE_IOERR, SQLITE_PERM}) {
    if ((result & 0xff) == each) throw StoreUnwritable("cannot write " + path_ + ": " + why);
  }
  throw StoreError("cannot use " + path_ + ": " + why);
}

void Database::run(const char* sql) {
  check(sqlite3_exec(database_.get(), sql, nullptr, nullptr, nullptr));
}

int64_t Database::number(const char* sql) {
  Statement statement(*this, sql);
  return statement.step() ? statement.number(0) : 0;
}

std::string Database::text(const char* sql) {
  Statement statement(*this, sql);
  return statement.step() ? std::string(statement.blob(0)) : std::string();
}

// ---- statements

Database::Statement::Statement(Database& database, const char* sql) : database_(database) {
  sqlite3_stmt* made = nullptr;
  database.check(sqlite3_prepare_v2(database.database_.get(), sql, -1, &made, nullptr));
  statement_.reset(made);
}

Database::Statement& Database::Statement::bind(std::string_view text) {
  database_.check(sqlite3_bind_text(get(), ++bound_, text.data() ? text.data() : "",
                                    static_cast<int>(text.size()), SQLITE_STATIC));
  return *this;
}

Database::Statement& Database::Statement::bindBlob(std::string_view bytes) {
  database_.check(sqlite3_bind_blob(get(), ++bound_, bytes.data() ? bytes.data() : "",
                                    static_cast<int>(bytes.size()), SQLITE_STATIC));
  return *this;
}

Database::Statement& Database::Statement::bind(int64_t number) {
  database_.check(sqlite3_bind_int64(get(), ++bound_, number));
  return *this;
}

bool Database::Statement::step() {
  int result = sqlite3_step(get());
  if (result != SQLITE_ROW && result != SQLITE_DONE) database_.check(result);
  return result == SQLITE_ROW;
}

void Database::Statement::run() {
  step();
  sqlite3_reset(get());
  bound_ = 0;
}

std::string_view Database::Statement::blob(int column) {
  const void* bytes = sqlite3_column_blob(get(), column);
  size_t size = static_cast<size_t>(sqlite3_column_bytes(get(), column));
  return {static_cast<const char*>(bytes), size};
}

// ---- transactions

Database::Transaction::Transaction(Database& database) : database_(database) {
  database.run("BEGIN IMMEDIATE");
}

Database::Transaction::~Transaction() {
  // Some errors have ended it already; then this does nothing.
  if (!done_) sqlite3_exec(database_.database_.get(), "ROLLBACK", nullptr, nullptr, nullptr);
}

void Database::Transaction::commit() {
  database_.run("COMMIT");
  done_ = true;
}

}  // namespace cluster
