// Expected values are from RFC 9110, section 10.2.3.

#include "base/response_text.h"

#include <criterion/criterion.h>

#include <chrono>

using namespace std::chrono_literals;

Test(response_text, a_header_is_found_in_any_letter_case) {
  const char* text = "HTTP/2 200\r\nx-etag: other\r\netag:  \"a:b\" \r\nETag: second\r\n\r\n";
  cr_expect_eq(base::printedHeader(text, "ETag"), "\"a:b\"");
  cr_expect_eq(base::printedHeader(text, "Date"), "");
  cr_expect_eq(base::printedHeader("Date:", "Date"), "");
}

Test(response_text, retry_after_is_seconds_or_a_date) {
  const std::time_t endOf1999 = 946'684'799;
  cr_expect(base::retryAfter("Retry-After: 120\r\n", 0) == 120s);
  cr_expect(base::retryAfter("Retry-After: Fri, 31 Dec 1999 23:59:59 GMT", endOf1999 - 30) == 30s);
  cr_expect(base::retryAfter("Retry-After: Fri, 31 Dec 1999 23:59:59 GMT", endOf1999 + 30) == 1s);
  cr_expect(base::retryAfter("Retry-After: 99999999999", 0) == 168h);
  for (const char* invalid : {"", "Retry-After:", "Retry-After: soon", "Retry-After: 5s"})
    cr_expect_not(base::retryAfter(invalid, 0).has_value(), "%s", invalid);
}
