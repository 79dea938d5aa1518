#include "clients/cli/output.h"

#include <algorithm>
#include <charconv>
#include <iostream>

#include "base/text.h"
#include "clients/cli/format_template.h"

namespace cli {
namespace {

// As in Docker, values of one key are alternatives, and different keys must all match.
std::map<size_t, Words> filtersByColumn(const Context& context,
                                        const std::vector<Heading>& columns) {
  Words keys;
  for (const Heading& each : columns) keys.push_back(base::lowered(each.header));
  std::map<size_t, Words> filters;
  for (const std::string& each : context.values("filter")) {
    auto [key, value] = splitPair(each);
    const auto found = std::ranges::find(keys, base::lowered(key));
    if (found == keys.end())
      throw UsageError("invalid filter '" + key + "'; use one of: " + joined(keys));
    filters[static_cast<size_t>(found - keys.begin())].push_back(std::move(value));
  }
  return filters;
}

}  // namespace

std::vector<Option> listOptions(std::initializer_list<Option> more) {
  std::vector<Option> options{
      {"--filter", "COLUMN=TEXT", "Show only rows whose column contains the text", true},
      listFormatOption,
      {"--no-trunc", "", "Do not truncate output"},
      {"-q,--quiet", "", "Show only the first column"}};
  options.insert(options.end(), more);
  return options;
}

std::string textOf(const Json& item, const char* name) {
  const Json& value = base::child(item, name);
  if (value.IsInt64()) return std::to_string(value.GetInt64());
  return value.IsArray() ? joined(base::texts(item, name)) : std::string(base::text(item, name));
}

std::string cellText(std::string text) {
  return text;
}

std::string cellText(const char* text) {
  return text;
}

std::string cellText(bool isTrue) {
  return isTrue ? "yes" : "no";
}

std::string cellText(int64_t number) {
  return std::to_string(number);
}

std::string cellText(uint64_t number) {
  return std::to_string(number);
}

std::string cellText(const Words& words) {
  return joined(words);
}

std::string cellText(const std::map<std::string, std::string>& pairs) {
  Words all;
  for (const auto& [key, value] : pairs) all.emplace_back(key).append("=").append(value);
  return joined(all);
}

Words fieldNamesOf(const base::JsonType& type) {
  const std::shared_ptr<void> blank = type.make();
  Words names;
  for (const base::Fields::Field& each : base::Fields::of(type, blank.get()))
    names.emplace_back(each.name);
  return names;
}

void printRows(Context& context, const std::vector<Heading>& headings, std::vector<ListRow> rows,
               const Words& fields) {
  const std::map<size_t, Words> filters = filtersByColumn(context, headings);
  Rows table(1);
  for (const Heading& each : headings) table.front().push_back(each.header);
  std::optional<FormatTemplate> format;
  if (context.value("format").contains("{{")) format.emplace(context.value("format"));
  if (format) {
    table.front() = format->headers();
    if (const std::string field = format->unknownField(fields); !field.empty() && !fields.empty())
      throw UsageError("there is no field " + field + "; the fields are " + joined(fields));
  }
  for (ListRow& item : rows) {
    Words& row = item.cells;
    for (std::string& cell : row) cell = printable(cell);
    const bool passes = std::ranges::all_of(filters, [&](const auto& filter) {
      return std::ranges::any_of(
          filter.second, [&](const std::string& text) { return row[filter.first].contains(text); });
    });
    if (!passes) continue;
    if (context.has("quiet")) {
      context.out << row.front() << "\n";
    } else if (format && format->isTable()) {
      table.push_back(format->cells(*item.sent));
    } else if (format) {
      const Words cells = format->cells(*item.sent);
      for (const std::string& each : cells)
        context.out << each << (&each == &cells.back() ? "\n" : "\t");
    } else if (!printedAsJson(context, *item.sent)) {
      for (size_t i = 0; i < row.size() && !context.has("no-trunc"); i++)
        row[i] = headings[i].header == "ID" ? row[i].substr(0, 12)
                                            : truncated(row[i], headings[i].width);
      table.push_back(std::move(row));
    }
  }
  const bool isTable = format ? format->isTable() : context.value("format") != "json";
  if (!context.has("quiet") && isTable) context.out << aligned(table);
}

bool printedAsJson(Context& context, const Json& value) {
  if (context.value("format") != "json") return false;
  context.out << base::JsonWriter().value(value).text() << "\n";
  return true;
}

std::string detailsText(Rows rows) {
  std::erase_if(rows, [](const Words& row) { return row[1].empty(); });
  for (Words& row : rows) row = {row[0] + ":", printable(row[1])};
  return aligned(rows);
}

void printDetails(Context& context, const Json& sent, Rows rows) {
  if (!printedAsJson(context, sent)) context.out << detailsText(std::move(rows));
}

void printWarnings(Context& context, const Words& warnings) {
  for (const std::string& each : warnings) {
    if (!each.empty()) context.err << "WARNING: " << printable(each) << "\n";
  }
}

void confirm(Context& context, const std::string& question) {
  if (context.has("force")) return;
  context.err << question << " [y/N] " << std::flush;
  std::string reply;
  if (!std::getline(std::cin, reply)) context.err << "\n";
  reply = base::lowered(reply);
  if (reply != "y" && reply != "yes")
    throw std::runtime_error("canceled; use --force to skip this question");
}

Progress::Progress(Context& context, const std::string& activity) {
  context.err << activity << "..." << std::endl;
  ticker_ = std::thread([this, &err = context.err] {
    constexpr std::chrono::seconds interval(10);
    std::unique_lock lock(mutex_);
    for (auto elapsed = interval; !ended_.wait_for(lock, interval, [this] { return hasEnded_; });
         elapsed += interval)
      err << "Still working after " << elapsed.count() << " s" << std::endl;
  });
}

Progress::~Progress() {
  {
    const std::lock_guard lock(mutex_);
    hasEnded_ = true;
  }
  ended_.notify_one();
  ticker_.join();
}

void waitUntil(Context& context, std::chrono::seconds limit,
               const std::function<std::string()>& pending) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  for (std::string shown;;) {
    const std::string now = printable(pending());
    if (now.empty()) return;
    if (std::chrono::steady_clock::now() > deadline)
      throw std::runtime_error("timed out after " + std::to_string(limit.count()) + " s: " + now);
    if (std::exchange(shown, now) != now) context.err << "Waiting: " << now << std::endl;
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

std::optional<int64_t> parseInteger(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

int64_t numberOption(const Context& context, const std::string& name, int64_t otherwise) {
  return givenNumber(context, name).value_or(otherwise);
}

std::optional<std::string> givenText(const Context& context, const std::string& name) {
  if (!context.has(name)) return std::nullopt;
  return context.value(name);
}

std::optional<int64_t> givenNumber(const Context& context, const std::string& name) {
  if (!context.has(name)) return std::nullopt;
  const std::optional<int64_t> number = parseInteger(context.value(name));
  if (!number) throw UsageError("--" + name + " must be a whole number");
  return number;
}

std::optional<uint64_t> givenCount(const Context& context, const std::string& name) {
  const std::optional<int64_t> number = givenNumber(context, name);
  if (!number) return std::nullopt;
  if (*number < 0) throw UsageError("--" + name + " must not be negative");
  return static_cast<uint64_t>(*number);
}

std::pair<std::string, std::string> splitPair(const std::string& text) {
  const size_t equals = text.find('=');
  if (equals == 0 || equals == text.npos)
    throw UsageError("\"" + text + "\" must have the form KEY=VALUE");
  return {text.substr(0, equals), text.substr(equals + 1)};
}

}  // namespace cli
