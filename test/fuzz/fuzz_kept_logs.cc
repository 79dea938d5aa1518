// Any stream of an engine becomes lines, and any file is read or refused.

#include <stdexcept>
#include <string>

#include "operations/logs/log_file.h"
#include "operations/logs/log_text.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  logs::LogTail tail;
  tail.push(input.substr(0, size / 2));
  tail.push(input.substr(size / 2));
  const std::string text = tail.finish();
  fuzz::require(text.empty() || text.ends_with('\n'));
  logs::decodeLogHeader(input);
  try {
    logs::selectLines(input, {logs::LogPattern("e.r")});
    logs::decodeLogText(input);
  } catch (const std::runtime_error&) {
    return 0;
  }
  return 0;
}
