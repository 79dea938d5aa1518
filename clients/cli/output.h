#pragma once

// Docker's conventions for output: tables, --format json, --quiet, --filter and --no-trunc, and
// progress and questions on stderr.

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <span>
#include <thread>

#include "clients/cli/command.h"
#include "clients/cli/table.h"

namespace cli {

using Json = rapidjson::Value;

inline constexpr Option formatOption{"--format", "FORMAT",
                                     "Output format: table (default) or json"};
inline constexpr Option forceOption{"-f,--force", "", "Do not ask for confirmation"};
// Returns the options that printList() honors, followed by `more`.
std::vector<Option> listOptions(std::initializer_list<Option> more = {});

struct Column {
  std::string header;  // in lower case, it is also the key for --filter
  std::function<std::string(const Json& item)> text;
  size_t width = 60;  // beyond which it is truncated
};
// Returns a function for Column::text that shows a string, a number or a list of strings.
std::function<std::string(const Json&)> field(const char* name);
std::string textOf(const Json& item, const char* name);

// --quiet prints the first column. --format json prints each item on a line, as the API sent it.
void printList(Context& context, std::span<const Json> items, const std::vector<Column>& columns);
// Prints the value and returns true if --format json was given.
bool printedAsJson(Context& context, const Json& value);
void printWarnings(Context& context, const Words& warnings);

// Asks on the terminal unless --force was given. Throws if the user does not agree.
void confirm(Context& context, const std::string& question);

// Shows on stderr that a long operation continues, for as long as it exists.
class Progress {
 public:
  Progress(Context& context, const std::string& activity);
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;
  ~Progress();

 private:
  std::mutex mutex_;
  std::condition_variable ended_;
  bool hasEnded_ = false;
  std::thread ticker_;
};

// Calls `pending` twice a second until it returns an empty string, and prints each new text that it
// returns. Throws with the last text after `limit`.
void waitUntil(Context& context, std::chrono::seconds limit,
               const std::function<std::string()>& pending);

// Returns the value of an option as a number. Throws UsageError.
int64_t numberOption(const Context& context, const std::string& name, int64_t otherwise);
std::optional<int64_t> parseInteger(std::string_view text);
// Splits "KEY=VALUE". Throws UsageError.
std::pair<std::string, std::string> splitPair(const std::string& text);

}  // namespace cli
