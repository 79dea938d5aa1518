// The header Retry-After. The date is the example of RFC 9110, section 10.2.3.

#include "hooks/retry.h"

#include <criterion/criterion.h>

#include <string>
#include <utility>

Test(hook_retry, the_last_response_sets_the_delay_up_to_an_hour) {
  constexpr int64_t now = 946'684'799 - 90;
  const std::pair<std::string, int64_t> rows[] = {
      {"Retry-After: 120", 120},
      {"retry-after:\t7 ", 7},
      {"Retry-After: Fri, 31 Dec 1999 23:59:59 GMT", 90},
      {"Retry-After: Fri, 31 Dec 1999 00:00:00 GMT", 0},
      {"Retry-After: 86400", 3'600},
      {"Retry-After: 99999999999999999999999", 3'600},
      {"Retry-After: -5", 0},
      {"Retry-After: 5 minutes", 0},
      {"Retry-After:", 0},
      {"X-Retry-After: 5", 0},
      {"Retry-After: 5\r\n\r\nHTTP/2 500", 0}};
  for (const auto& [header, delay] : rows) {
    const std::string headers = "HTTP/1.1 429 Too Many Requests\r\n" + header + "\r\n\r\n";
    cr_expect_eq(hooks::retryAfterOf(headers, now).count(), delay, "%s", header.c_str());
  }
}
