#include "ingress/routing/entry.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

#include "labels/text.h"

namespace ingress {
namespace {

std::optional<Entry> parseEntry(std::string_view text) {
  constexpr size_t maxName = 32;
  size_t equals = std::min(text.find('='), text.size());
  Entry entry{std::string(text.substr(0, equals))};
  text.remove_prefix(std::min(equals + 1, text.size()));
  auto read = std::from_chars(text.data(), text.data() + text.size(), entry.port);
  text.remove_prefix(static_cast<size_t>(read.ptr - text.data()));
  bool isName = !entry.name.empty() && entry.name.size() <= maxName &&
                std::all_of(entry.name.begin(), entry.name.end(), [](unsigned char each) {
                  return std::isalnum(each) || each == '-' || each == '_';
                });
  if (!isName || entry.port == 0) return std::nullopt;
  constexpr std::string_view proxy = "/proxy";
  entry.hearsProxies = text.ends_with(proxy);
  if (entry.hearsProxies) text.remove_suffix(proxy.size());
  if (text == "/tls") entry.kind = Entry::Kind::tls;
  if (text == "/tcp") entry.kind = Entry::Kind::tcp;
  if (text == "/udp" && !entry.hearsProxies) entry.kind = Entry::Kind::udp;
  if (!text.empty() && entry.kind == Entry::Kind::http) return std::nullopt;
  return entry;
}

}  // namespace

std::optional<Entry> entryAtPort(std::string_view text) {
  std::optional<Entry> entry = parseEntry("port=" + std::string(text));
  // No entry of the settings has a dot in its name.
  if (entry) entry->name += "." + std::to_string(entry->port);
  return entry;
}

std::optional<std::vector<Entry>> parseEntries(std::string_view text) {
  std::vector<Entry> entries;
  for (const labels::Part& part : labels::parts(text)) {
    std::optional<Entry> entry = parseEntry(part.text);
    bool isTwice = entry && std::any_of(entries.begin(), entries.end(), [&](const Entry& each) {
                     return each.name == entry->name || each.collidesWith(*entry);
                   });
    if (!entry || isTwice) return std::nullopt;
    entries.push_back(std::move(*entry));
  }
  return entries;
}

}  // namespace ingress
