#include <criterion/criterion.h>

#include "base/api_error.h"
#include "operations/logs/log_text.h"

namespace {

constexpr std::string_view firstSecond = "1970-01-01T00:00:01.000000000Z",
                           ninthSecond = "1970-01-01T00:00:09.000000000Z";

// The format is that of ContainerAttach in the Engine API.
std::string engineFrame(char stream, std::string_view time, const std::string& message) {
  const std::string entry = std::string(time) + " " + message;
  std::string frame{stream, 0, 0, 0};
  for (int shift = 24; shift >= 0; shift -= 8) frame += static_cast<char>(entry.size() >> shift);
  return frame + entry;
}

std::string messagesOf(std::string_view text) {
  std::string all;
  logs::eachLine(text, [&](const logs::LogLine& line) {
    all.append(line.isStderr ? "!" : "").append(line.message);
  });
  return all;
}

std::string keptByteByByte(std::string_view stream) {
  logs::LogTail tail;
  for (size_t i = 0; i < stream.size(); i++) tail.push(stream.substr(i, 1));
  return tail.finish();
}

}  // namespace

Test(log_text, the_entries_of_a_long_line_are_joined) {
  const std::string stream =
      engineFrame(1, firstSecond, "be") + engineFrame(2, firstSecond, "oops\n") +
      engineFrame(1, firstSecond, "gin\n") + engineFrame(1, ninthSecond, "end");
  cr_expect(messagesOf(keptByteByByte(stream)) == "!oops\nbegin\nend\n");
}

Test(log_text, a_terminal_has_no_frames) {
  cr_expect(messagesOf(keptByteByByte(std::string(firstSecond) + " one\r\n")) == "one\r\n");
}

Test(log_text, the_end_of_a_flood_is_kept) {
  logs::LogTail tail;
  const std::string frame = engineFrame(1, firstSecond, std::string(4000, 'x') + "\n");
  for (int i = 0; i < 3000; i++) tail.push(frame);
  tail.push(engineFrame(2, ninthSecond, "last\n"));
  const std::string text = tail.finish();
  cr_expect_leq(text.size(), logs::maxKeptBytes);
  cr_expect(text.starts_with(firstSecond) && text.ends_with(" e last\n"));
}

Test(log_text, lines_are_selected_by_their_message) {
  const std::string text = keptByteByByte(engineFrame(1, firstSecond, "error one\n") +
                                          engineFrame(2, ninthSecond, "an error\n") +
                                          engineFrame(1, ninthSecond, "fine\n"));
  const auto found = [&](const logs::LineSelection& selection) {
    return messagesOf(logs::selectLines(text, selection));
  };
  cr_expect(found({logs::LogPattern("error")}) == "error one\n!an error\n");
  cr_expect(found({logs::LogPattern("^error")}) == "error one\n");
  cr_expect(found({logs::LogPattern("1970")}).empty());
  cr_expect(found({.pattern = logs::LogPattern(""), .hasStdout = false}) == "!an error\n");
  cr_expect(found({.pattern = logs::LogPattern(""), .since = 9}) == "!an error\nfine\n");
  cr_expect(found({.pattern = logs::LogPattern("error"), .tail = 2}) == "!an error\n");
  cr_expect(found({.pattern = logs::LogPattern("error"), .tail = 1}).empty());
}

Test(log_text, a_bad_pattern_is_refused) {
  cr_expect_throw(logs::LogPattern("(open"), base::ApiError);
  cr_expect_throw(logs::LogPattern(std::string(2000, 'a')), base::ApiError);
}
