#include "operations/cron/history.h"

#include <filesystem>

#include "base/private_file.h"
#include "base/wall_clock.h"
#include "cluster/agent/database.h"

namespace cron {
namespace {

using Statement = cluster::Database::Statement;

constexpr std::chrono::milliseconds keepRemovedJobsFor = std::chrono::days(7);

// Without a sync at each commit, a power cut can lose the last runs, but never damages the file.
constexpr const char* runsSchema =
    "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;"
    "CREATE TABLE IF NOT EXISTS runs (job TEXT, id TEXT, started INTEGER, skipped INTEGER, run "
    "TEXT,"
    " output BLOB, PRIMARY KEY (job, id));";

std::optional<LatestRuns> decodeLatest(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  return LatestRuns{decodeRun(base::text(json, "Active")), decodeRun(base::text(json, "Last"))};
}

constexpr catalog::RecordKind<LatestRuns> latestRunsKind{
    "cron/", catalog::decodeNamed<LatestRuns, decodeLatest>};

void keepNewer(std::optional<Run>& known, const std::optional<Run>& other, int64_t Run::*time) {
  if (other && (!known || *other.*time >= *known.*time)) known = other;
}

Run unfinished(Run run) {
  run.state = state::failed;
  run.error = "its result was not stored, because droverd stopped or its disk was full";
  run.finishedAt = run.startedAt;
  return run;
}

}  // namespace

History::History(catalog::Context& context, LostNodes lost, std::string path)
    : context_(context), lost_(lost), path_(std::move(path)) {
  context.feed.on(latestRunsKind, {[this](const auto& record) {
                                     published_[record.name][record.owner] = record.value;
                                   },
                                   [this](const cluster::NodeId& owner, const std::string& job) {
                                     published_[job].erase(owner);
                                     if (published_[job].empty()) published_.erase(job);
                                   }});
  context.feed.onMembership(
      {[this](const cluster::Endpoint&) { load(); }, [this] { published_.clear(); }});
}

History::~History() = default;

cluster::Database* History::database(bool creates) {
  if (database_ || (!creates && !std::filesystem::exists(path_))) return database_.get();
  if (!std::filesystem::exists(path_)) base::writePrivateFile(path_, "");
  auto opened = std::make_unique<cluster::Database>(path_);
  opened->run(runsSchema);
  database_ = std::move(opened);
  return database_.get();
}

void History::load() {
  own_.clear();
  try {
    if (!database(false)) return;
    Statement select(*database_, "SELECT run FROM runs ORDER BY started");
    while (select.step()) {
      const std::optional<Run> run = decodeRun(select.blob(0));
      if (!run) continue;
      // The disk may have been full when an earlier run started or ended. It is not repeated.
      if (run->state != state::skipped && run->state != state::missed)
        own_[run->job].active.reset();
      note(run->isActive() && run->exec.empty() ? unfinished(*run) : *run);
    }
  } catch (const std::exception& error) {
    context_.log.warn("cannot read the history of scheduled jobs", {{"reason", error.what()}});
  }
  for (const auto& [job, latest] : own_) publish(job);
}

void History::note(const Run& run) {
  LatestRuns& latest = own_[run.job];
  if (latest.active && latest.active->id == run.id) latest.active.reset();
  if (run.isActive()) {
    latest.active = run;
  } else if (run.state != state::skipped) {
    keepNewer(latest.last, run, &Run::finishedAt);
  }
}

void History::publish(const std::string& job) {
  const LatestRuns& latest = own_[job];
  base::JsonWriter json;
  json.object();
  if (latest.active) json.member("Active", base::encodeJson(*latest.active));
  if (latest.last) json.member("Last", base::encodeJson(*latest.last));
  context_.records.put(std::string(latestRunsKind.prefix) + job, json.endObject().text());
}

void History::save(const std::vector<Run>& runs, std::string_view output) {
  if (runs.empty()) return;
  for (const Run& run : runs) {
    underWay_.erase(run.id);
    if (run.isActive()) underWay_.insert(run.id);
    note(run);
    publish(run.job);
  }
  try {
    cluster::Database::Transaction transaction(*database(true));
    Statement insert(*database_, "INSERT OR REPLACE INTO runs VALUES (?, ?, ?, ?, ?, ?)");
    Statement trim(
        *database_,
        "DELETE FROM runs WHERE job = ?1 AND id IN (SELECT id FROM runs WHERE job = ?1 AND"
        " skipped = ?2 ORDER BY started DESC LIMIT -1 OFFSET ?3)");
    for (const Run& run : runs) {
      const std::string json = base::encodeJson(run);
      const int64_t isSkipped = run.state == state::skipped;
      insert.bind(run.job)
          .bind(run.id)
          .bind(run.startedAt)
          .bind(isSkipped)
          .bind(json)
          .bindBlob(output)
          .run();
      if (!run.isActive()) trim.bind(run.job).bind(isSkipped).bind(keptRuns).run();
    }
    transaction.commit();
  } catch (const std::exception& error) {
    context_.log.warn("cannot store the run of a scheduled job", {{"reason", error.what()}});
  }
}

std::vector<Run> History::runsOf(const std::string& job) {
  std::map<std::string, Run> byId;
  if (database(false)) {
    Statement select(*database_, "SELECT run FROM runs WHERE job = ?");
    for (select.bind(job); select.step();) {
      if (const std::optional<Run> run = decodeRun(select.blob(0)))
        byId[run->id] = run->isActive() && !underWay_.contains(run->id) ? unfinished(*run) : *run;
    }
  }
  if (const auto latest = own_.find(job); latest != own_.end()) {
    for (const std::optional<Run>& each : {latest->second.active, latest->second.last}) {
      if (each) byId[each->id] = *each;
    }
  }
  std::vector<Run> runs;
  runs.reserve(byId.size());
  for (auto& [id, run] : byId) runs.push_back(std::move(run));
  return runs;
}

std::optional<std::string> History::outputOf(const std::string& job, const std::string& run) {
  if (!database(false)) return std::nullopt;
  Statement select(*database_, "SELECT output FROM runs WHERE job = ? AND id = ?");
  if (!select.bind(job).bind(run).step()) return std::nullopt;
  return std::string(select.blob(0));
}

bool History::has(const Run& run) {
  const auto latest = own_.find(run.job);
  if (latest == own_.end()) return false;
  for (const std::optional<Run>& each : {latest->second.active, latest->second.last}) {
    if (each && each->id == run.id) return true;
  }
  try {
    return database_ && outputOf(run.job, run.id);
  } catch (const std::exception&) {
    return false;  // A damaged history must not stop the jobs. Saving the run logs the error.
  }
}

std::vector<Run> History::activeRuns() const {
  std::vector<Run> runs;
  for (const auto& [job, latest] : own_) {
    if (latest.active) runs.push_back(*latest.active);
  }
  return runs;
}

void History::forget(const std::function<bool(const std::string& job)>& isGone) {
  const int64_t oldest = base::unixTime<std::chrono::milliseconds>() - keepRemovedJobsFor.count();
  std::erase_if(own_, [&](const auto& each) {
    const auto& [job, latest] = each;
    if (latest.active || (latest.last && latest.last->finishedAt > oldest) || !isGone(job))
      return false;
    if (database_) Statement(*database_, "DELETE FROM runs WHERE job = ?").bind(job).run();
    context_.records.erase(std::string(latestRunsKind.prefix) + job);
    return true;
  });
}

// A command continues while the droverd of its host is down.
bool History::mayBeRunning(const cluster::NodeId& owner, const Run& run) const {
  const std::optional<cluster::Node> node = context_.locator.node(owner);
  return node && (node->up || (base::unixTime<std::chrono::milliseconds>() < run.deadline &&
                               !lost_.contains(*node)));
}

LatestRuns History::latestOf(const std::string& job) const {
  LatestRuns latest;
  const auto found = published_.find(job);
  if (found == published_.end()) return latest;
  for (const auto& [id, runs] : found->second) {
    keepNewer(latest.last, runs.last, &Run::finishedAt);
    if (!runs.active) continue;
    if (mayBeRunning(id, *runs.active)) {
      keepNewer(latest.active, runs.active, &Run::startedAt);
    } else {
      Run lost = *runs.active;
      lost.state = state::failed;
      lost.error = "node " + lost.node + " went down during the run";
      lost.finishedAt = lost.startedAt;
      keepNewer(latest.last, lost, &Run::finishedAt);
    }
  }
  return latest;
}

std::string History::activeNodeOf(const std::string& job) const {
  const auto found = published_.find(job);
  if (found == published_.end()) return {};
  for (const auto& [id, runs] : found->second) {
    if (runs.active && mayBeRunning(id, *runs.active)) return std::string(id.text());
  }
  return {};
}

}  // namespace cron
