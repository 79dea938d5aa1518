#include "operations/monitoring/history_file.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/fd.h"
#include "cluster/agent/database.h"

namespace monitoring {
namespace {

using cluster::Database;

constexpr int64_t historyVersion = 1;

// Buckets are ordered by time, so that a write touches only the first and last pages of a table.
// An event's `position` is the number of bytes of all events up to it, which makes their size cheap
// to limit. `newest` is the last quarter of an hour in which a series had a sample.
constexpr const char* historySchema = R"(
  PRAGMA auto_vacuum = FULL;
  PRAGMA journal_mode = TRUNCATE;
  PRAGMA synchronous = NORMAL;
  PRAGMA cache_size = -256;
  PRAGMA user_version = 1;
  CREATE TABLE IF NOT EXISTS series (
    id INTEGER PRIMARY KEY AUTOINCREMENT, kind INTEGER, name TEXT, service TEXT, stack TEXT,
    newest INTEGER, UNIQUE (kind, name, service, stack));
  CREATE INDEX IF NOT EXISTS series_by_newest ON series (newest);
  CREATE TABLE IF NOT EXISTS minutes (
    time INTEGER, series INTEGER, bucket BLOB, PRIMARY KEY (time, series)) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS quarters (
    time INTEGER, series INTEGER, bucket BLOB, PRIMARY KEY (time, series)) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS events (position INTEGER PRIMARY KEY, time INTEGER, json TEXT);
  CREATE INDEX IF NOT EXISTS events_by_time ON events (time);
)";

constexpr int64_t nanosecondsPerSecond = 1'000'000'000;
constexpr uint64_t reservedDiskBytes = uint64_t{16} << 20;  // left for the cluster's state

Database::Statement prepare(Database& database, const std::string& sql) {
  return {database, sql.c_str()};
}

void checkFreeSpace(const std::string& path) {
  struct statvfs space {};
  const std::string directory = std::filesystem::path(path).parent_path();
  if (::statvfs(directory.c_str(), &space) == 0 && space.f_blocks > 0 &&
      space.f_bavail * space.f_frsize < reservedDiskBytes)
    throw cluster::StoreUnwritable("cannot write " + path + ": the disk is full");
}

std::vector<int64_t> registerSeries(Database& database, const std::vector<MinuteBucket>& minutes) {
  Database::Statement find(database,
                           "SELECT ifnull(max(id), 0) FROM series "
                           "WHERE kind = ? AND name = ? AND service = ? AND stack = ?");
  Database::Statement insert(database, "INSERT INTO series VALUES (NULL, ?, ?, ?, ?, 0)");
  Database::Statement touch(database,
                            "UPDATE series SET newest = ?1 WHERE id = ?2 AND newest < ?1");
  std::vector<int64_t> ids;
  for (const MinuteBucket& each : minutes) {
    auto withKey = [&key = each.key](Database::Statement& statement) -> Database::Statement& {
      statement.bind(static_cast<int64_t>(key.kind));
      return statement.bind(key.name).bind(key.service).bind(key.stack);
    };
    int64_t id = withKey(find).step() ? find.number(0) : 0;
    find.run();
    if (id == 0) {
      withKey(insert).run();
      id = database.number("SELECT last_insert_rowid()");
    }
    touch.bind(roundDown(each.time, quarterTier.width)).bind(id).run();
    ids.push_back(id);
  }
  return ids;
}

void extendBuckets(Database& database, const Tier& tier, const std::vector<MinuteBucket>& minutes,
                   const std::vector<int64_t>& ids) {
  const std::string table = tier.table;
  auto find = prepare(database, "SELECT bucket FROM " + table + " WHERE time = ? AND series = ?");
  auto replace = prepare(database, "REPLACE INTO " + table + " VALUES (?, ?, ?)");
  for (size_t i = 0; i < minutes.size(); i++) {
    const int64_t time = roundDown(minutes[i].time, tier.width);
    Bucket bucket = minutes[i].bucket;
    if (find.bind(time).bind(ids[i]).step()) bucket.extend(decodeBucket(find.blob(0)));
    find.run();
    const std::string bytes = encodeBucket(bucket);
    replace.bind(time).bind(ids[i]).bindBlob(bytes).run();
  }
}

void appendEvents(Database& database, const std::vector<StoredEvent>& events, int64_t maxBytes) {
  int64_t position = database.number("SELECT max(position) FROM events");
  Database::Statement insert(database, "INSERT INTO events VALUES (?, ?, ?)");
  for (const StoredEvent& each : events) {
    position += static_cast<int64_t>(each.json.size());
    insert.bind(position).bind(each.nanoseconds).bind(each.json).run();
  }
  prepare(database, "DELETE FROM events WHERE position <= ?").bind(position - maxBytes).run();
}

void deleteBefore(Database& database, const std::string& table, int64_t time) {
  prepare(database, "DELETE FROM " + table + " WHERE time < ?").bind(time).run();
}

void deleteUnusedSeries(Database& database) {
  database.run(
      "DELETE FROM series WHERE newest < ifnull((SELECT min(time) FROM quarters), 1 << 62)");
}

int64_t usedBytes(Database& database) {
  return (database.number("PRAGMA page_count") - database.number("PRAGMA freelist_count")) *
         database.number("PRAGMA page_size");
}

struct TierExtent {
  std::string table;
  int64_t first = 0, seconds = 0, buckets = 0;  // without the newest bucket
};

TierExtent extentOf(Database& database, const Tier& tier) {
  const std::string table = tier.table;
  const int64_t first = database.number(("SELECT min(time) FROM " + table).c_str());
  const int64_t last = database.number(("SELECT max(time) FROM " + table).c_str());
  return {table, first, last - first, (last - first) / tier.width};
}

// Shortens the tier that has more buckets, so that the coarse tier still reaches further back.
void shrinkTo(Database& database, int64_t maxBytes) {
  constexpr int64_t parts = 32;
  while (usedBytes(database) > maxBytes) {
    const TierExtent minutes = extentOf(database, minuteTier);
    const TierExtent quarters = extentOf(database, quarterTier);
    const TierExtent& larger = minutes.buckets >= quarters.buckets ? minutes : quarters;
    if (larger.buckets == 0) return;
    deleteBefore(database, larger.table, larger.first + larger.seconds / parts + 1);
    deleteUnusedSeries(database);
  }
}

std::map<int64_t, SeriesKey> seriesFor(Database& database, const Chart& chart) {
  Database::Statement all(database,
                          "SELECT id, kind, name, service, stack FROM series WHERE newest >= ?");
  all.bind(roundDown(chart.query().start, quarterTier.width));
  std::map<int64_t, SeriesKey> needed;
  while (all.step()) {
    SeriesKey key{static_cast<SeriesKind>(all.number(1)), std::string(all.blob(2)),
                  std::string(all.blob(3)), std::string(all.blob(4))};
    if (chart.needs(key)) needed.emplace(all.number(0), std::move(key));
  }
  return needed;
}

// Returns a statement for the buckets of these series from ?1 to before ?2, in order of time.
std::string bucketSelection(const Tier& tier, const std::map<int64_t, SeriesKey>& series) {
  constexpr size_t maxLookups = 32;  // for each time; with more series, a scan is faster
  const std::string table = tier.table;
  std::string ids;
  for (const auto& [id, key] : series)
    ids.append(ids.empty() ? "" : ",").append(std::to_string(id));
  const std::string select =
      "SELECT time, series, bucket FROM " + table + " WHERE series IN (" + ids + ") AND ";
  if (series.size() > maxLookups) return select + "time >= ?1 AND time < ?2 ORDER BY time";
  const std::string width = std::to_string(tier.width);
  return "WITH RECURSIVE times (t) AS (SELECT ?1 UNION ALL SELECT t + " + width +
         " FROM times WHERE t + " + width + " < ?2) " + select + "time IN times ORDER BY time";
}

}  // namespace

HistoryFile::HistoryFile(std::string path, size_t maxBytes)
    : path_(std::move(path)), maxBytes_(static_cast<int64_t>(maxBytes)) {}

HistoryFile::~HistoryFile() = default;

void HistoryFile::use(const std::function<void(Database&)>& work) {
  const std::lock_guard lock(mutex_);
  try {
    if (!database_) {
      // The descriptor is closed first, because closing it would release SQLite's locks.
      if (const base::Fd created(::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
          !created)
        throw cluster::StoreUnwritable("cannot open " + path_ + ": " +
                                       std::generic_category().message(errno));
      database_ = std::make_unique<Database>(path_);
      if (database_->number("PRAGMA user_version") > historyVersion)
        throw cluster::StoreError(path_ +
                                  " is from a later release; upgrade droverd, or delete the file");
      database_->run(historySchema);
    }
    work(*database_);
  } catch (const cluster::StoreDamaged&) {
    database_.reset();
    ::unlink(path_.c_str());
    ::unlink((path_ + "-journal").c_str());
    throw cluster::StoreError(path_ + " was damaged and has been deleted");
  } catch (const cluster::StoreError&) {
    database_.reset();
    throw;
  }
}

void HistoryFile::write(const std::vector<MinuteBucket>& minutes,
                        const std::vector<StoredEvent>& events, int64_t now) {
  checkFreeSpace(path_);
  use([&](Database& database) {
    Database::Transaction transaction(database);
    const std::vector<int64_t> ids = registerSeries(database, minutes);
    for (const Tier& tier : {minuteTier, quarterTier}) {
      extendBuckets(database, tier, minutes, ids);
      deleteBefore(database, tier.table, now - tier.retention);
    }
    deleteUnusedSeries(database);
    appendEvents(database, events, maxBytes_ / 4);
    deleteBefore(database, "events", (now - eventRetention) * nanosecondsPerSecond);
    shrinkTo(database, maxBytes_);
    transaction.commit();
  });
}

void HistoryFile::erase() {
  const std::lock_guard lock(mutex_);
  database_.reset();
  std::filesystem::remove(path_);
}

void HistoryFile::addTo(Chart& chart, int64_t before) {
  const Tier& tier = chart.query().tier();
  use([&](Database& database) {
    const TierExtent extent = extentOf(database, tier);
    const int64_t to = std::min({chart.query().end(), before, extent.first + extent.seconds + 1});
    const int64_t from = roundDown(std::max(chart.query().start, to - tier.retention), tier.width);
    if (from >= to) return;
    const std::map<int64_t, SeriesKey> series = seriesFor(database, chart);
    auto buckets = prepare(database, bucketSelection(tier, series));
    buckets.bind(from).bind(to);
    while (buckets.step()) {
      const int64_t time = buckets.number(0);
      chart.add(series.at(buckets.number(1)), time, std::min(time + tier.width, before),
                decodeBucket(buckets.blob(2)));
    }
  });
}

std::string HistoryFile::events(const EventQuery& query) {
  std::string list;
  use([&](Database& database) {
    Database::Statement select(
        database,
        "SELECT json FROM events WHERE time >= ? AND time < ? ORDER BY time DESC LIMIT ?");
    select.bind(query.since * nanosecondsPerSecond).bind((query.until + 1) * nanosecondsPerSecond);
    select.bind(query.limit);
    while (select.step()) list.append(list.empty() ? "" : ",").append(select.blob(0));
  });
  return "[" + list + "]";
}

}  // namespace monitoring
