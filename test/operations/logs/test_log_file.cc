#include <criterion/criterion.h>

#include "operations/logs/log_file.h"
#include "test/golden.h"

Test(log_file, a_whole_file_is_read_and_a_truncated_one_is_refused) {
  logs::KeptLog log;
  log.id = std::string(64, 'a');
  log.name = "shop-web-1";
  const std::string text = "2026-01-01T00:00:00.000000000Z o hello\n";
  const std::string file = logs::encodeLogFile(log, text);
  cr_expect(logs::decodeLogHeader(file).value_or(logs::KeptLog{}).name == log.name);
  cr_expect(logs::decodeLogText(file) == text);
  cr_expect_throw(logs::decodeLogText(file.substr(0, file.size() - 3)), std::runtime_error);
  cr_expect_not(logs::decodeLogHeader(file.substr(0, 20)).has_value());
}

Test(log_file, a_file_of_an_earlier_build_is_read) {
  const std::string file = test::golden("kept_log.zst");
  logs::KeptLog log = logs::decodeLogHeader(file).value_or(logs::KeptLog{});
  cr_expect(log.labels["com.docker.swarm.service.name"] == "shop_app" &&
            log.removedAt == 1799069398);
  cr_expect(logs::decodeLogText(file) == "2027-01-04T13:29:53.002562509Z o started\n");
}
