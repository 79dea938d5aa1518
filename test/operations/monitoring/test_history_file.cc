#include "operations/monitoring/history_file.h"

#include <criterion/criterion.h>

#include <filesystem>
#include <fstream>

#include "base/wall_clock.h"
#include "cluster/agent/database.h"
#include "cluster/agent/store_error.h"
#include "operations/monitoring/history.h"
#include "test/operations/monitoring/samples.h"
#include "test/stage.h"
#include "test/texts.h"

namespace {

constexpr size_t oneMebibyte = size_t{1} << 20;

struct StoredHistory {
  test::TempDir directory;
  std::string path = directory / "history.db";
  monitoring::HistoryFile file{path, oneMebibyte};

  void save(const monitoring::Sample& sample) {
    monitoring::RecentSamples recent;
    recent.add(sample);
    file.write(recent.unsaved(), {}, sample.time);
  }
  std::string points(const std::string& selection, int64_t start, int64_t step, int64_t count) {
    monitoring::Chart chart(test::queryOf(selection, start, step, count));
    file.addTo(chart, INT64_MAX);
    return test::pointsOf(chart.query(), {chart.encodePart()});
  }
};

monitoring::StoredEvent eventAt(int64_t time, std::string json) {
  return {(test::midnight + time) * 1'000'000'000, std::move(json)};
}

std::vector<monitoring::ContainerUsage> tasksOfWeb(int count) {
  std::vector<monitoring::ContainerUsage> tasks;
  for (int i = 0; i < count; i++) {
    tasks.push_back(test::usingCores("c" + std::to_string(i), 1, "web"));
    tasks.back().diskWrite = 1;
  }
  return tasks;
}

}  // namespace

Test(history_file, writes_extend_both_tiers_and_each_expires) {
  StoredHistory history;
  history.save(test::sampleAt(0, {test::usingCores("a", 1)}));
  history.save(test::sampleAt(30, {test::usingCores("a", 3)}));
  history.save(test::sampleAt(120, {test::usingCores("a", 8)}));
  cr_expect(history.points("container=a", 0, 60, 3) == "[2,null,8] [3,null,8]");
  cr_expect(history.points("container=a", 40, 10, 3) == "[2,2,null] [3,3,null]");
  history.save(test::sampleAt(2 * monitoring::daySeconds));
  cr_expect(history.points("container=a", 0, 60, 1) == "[null] [null]");
  cr_expect(history.points("container=a", 0, 900, 1) == "[4] [8]");
  history.save(test::sampleAt(31 * monitoring::daySeconds));
  cr_expect(history.points("container=a", 0, 900, 1) == "[null] [null]");
}

Test(history_file, the_size_limit_deletes_old_minutes_before_old_quarters) {
  StoredHistory history;
  constexpr int64_t minutes = 120;
  monitoring::RecentSamples recent;
  for (int64_t minute = 0; minute < minutes; minute++) {
    recent.add(test::sampleAt(minute * 60, tasksOfWeb(200)));
    if (minute % 30 != 29) continue;
    history.file.write(recent.unsaved(), {}, recent.newest());
    recent.markSaved(recent.newest());
  }
  cr_expect_leq(std::filesystem::file_size(history.path), oneMebibyte);
  cr_expect(history.points("service=web", 0, 60, 1) == "[null] [null]");
  cr_expect(history.points("service=web", 0, 900, 1) == "[200] [200]");
  cr_expect(history.points("service=web", (minutes - 1) * 60, 60, 1) == "[200] [200]");
}

Test(history_file, events_are_returned_newest_first_for_seven_days) {
  StoredHistory history;
  const int64_t start = test::midnight;
  history.file.write({}, {eventAt(1, "1"), eventAt(3, "3"), eventAt(2, "2")}, start);
  cr_expect(history.file.events({0, start + 9, 2}) == "[3,2]");
  cr_expect(history.file.events({start + 1, start + 2, 9}) == "[2,1]");
  history.file.write({}, {}, start + monitoring::eventRetention + 3);
  cr_expect(history.file.events({0, start + 9, 9}) == "[3]");
}

Test(history_file, a_flood_of_events_does_not_displace_usage) {
  StoredHistory history;
  history.save(test::sampleAt(0));
  history.save(test::sampleAt(60));
  history.file.write({}, std::vector(2000, eventAt(1, std::string(1000, '1'))), test::midnight);
  cr_expect_leq(std::filesystem::file_size(history.path), oneMebibyte);
  cr_expect(history.points("metric=cpu", 0, 60, 1) == "[1] [1]");
}

Test(history_file, format_1_opens) {
  StoredHistory history;
  std::string sql;
  std::getline(std::ifstream(DROVER_SOURCE_DIR "/test/golden/history.1.sql"), sql, '\0');
  std::ofstream(history.path).close();
  cluster::Database(history.path).run(sql.c_str());
  cr_expect(history.points("container=a", 0, 60, 1) == "[2] [3]");
  cr_expect(history.points("container=a", 0, 900, 1) == "[2] [3]");
}

Test(history_file, a_later_format_is_left_alone) {
  StoredHistory history;
  std::ofstream(history.path).close();
  cluster::Database(history.path).run("PRAGMA user_version = 2");
  cr_expect_throw(history.save(test::sampleAt(0)), cluster::StoreError);
  cr_expect_eq(cluster::Database(history.path).number("PRAGMA user_version"), 2);
}

Test(history_file, a_damaged_file_is_replaced) {
  StoredHistory history;
  std::ofstream(history.path) << std::string(8192, 'x');
  cr_expect_throw(history.save(test::sampleAt(0)), cluster::StoreError);
  history.save(test::sampleAt(0));
  cr_expect(history.points("metric=cpu", 0, 60, 1) == "[1] [1]");
}

Test(history, samples_wait_in_memory_until_the_file_can_be_written) {
  test::Stage stage;
  base::Log log;
  log.setLevel(base::Level::error);
  const test::TempDir directory;
  const std::string path = directory / "later/history.db";
  const int64_t now = monitoring::roundDown(base::unixTime(), 60) - test::midnight;
  const auto query = test::queryOf("metric=cpu", now, 60, 2);
  {
    monitoring::History history(stage.loop, log, path, oneMebibyte);
    history.add(test::sampleAt(now));
    stage.run(history.saveIfDue());
    cr_expect(test::holds(history.error(), "cannot open"));
    cr_expect(test::pointsOf(query, {stage.run(history.chart(query, ""))}) == "[1,null] [1,null]");
    const auto older = test::queryOf("metric=cpu", now - 86'400, 60, 2);
    const api::History merged =
        monitoring::mergeCharts(older, {stage.run(history.chart(older, "h1"))});
    cr_expect(test::holds(base::encodeJson(merged), R"("Warnings":["h1 cannot read its stored)"));
    std::filesystem::create_directory(directory / "later");
    history.add(test::sampleAt(now + 60));
    stage.start(history.saveIfDue());
    cr_expect(stage.run(history.events({0, 1, 1})) == "[]");  // waits for the write
    cr_expect(history.error().empty());
  }
  monitoring::History restarted(stage.loop, log, path, oneMebibyte);
  cr_expect(test::pointsOf(query, {stage.run(restarted.chart(query, ""))}) == "[1,1] [1,1]");
}
