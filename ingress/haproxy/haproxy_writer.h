#pragma once

// The text of HAProxy's configuration, line by line. Internal to haproxy_config.h. Pure.

#include <algorithm>
#include <cstdio>
#include <initializer_list>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "ingress/haproxy/haproxy_config.h"

namespace ingress::haproxy {

using Words = std::vector<std::string>;

inline const std::string request = "  http-request ";

inline std::string word(std::string_view text) {
  return haproxyWord(text);
}
inline std::string format(std::string_view text) {
  return haproxyWord(text, true);
}

// Where HAProxy connects to itself: a socket without a file, which only this host's processes
// reach.
inline std::string innerSocket(const std::string& id) {
  return "abns@drover-" + id;
}

class Writer {
 public:
  void line(std::string_view text) { both({text}, {text}); }
  // Writes one line from its parts. `kept`: what of it counts for whether a reload is needed.
  using Parts = std::initializer_list<std::string_view>;
  void both(Parts text, Parts kept) {
    for (const std::string_view each : text) config_.text += each;
    for (const std::string_view each : kept) structure_ += each;
    config_.text += '\n';
    structure_ += '\n';
    config_.lines++;
  }
  // Writes each line of `text`.
  void lines(std::string_view text) {
    while (!text.empty()) {
      const size_t end = std::min(text.find('\n'), text.size() - 1);
      line(text.substr(0, end));
      text.remove_prefix(end + 1);
    }
  }
  const std::string& text() const { return config_.text; }
  void opens(uint16_t port) { ports_.insert(port); }
  void begin(std::string_view section, std::string route = {}) {
    config_.sections.emplace_back(config_.lines, std::move(route));
    line(section);
  }
  HaproxyConfig finish() {
    char text[24];
    std::snprintf(text, sizeof text, "%016llx",
                  static_cast<unsigned long long>(base::hashOf(structure_)));
    config_.structure = text;
    for (const auto& each : ports_) config_.structure += " " + std::to_string(each);
    begin("global");
    line("  description " + word(config_.structure));
    return std::move(config_);
  }

 private:
  HaproxyConfig config_;
  std::string structure_;
  std::set<uint16_t> ports_;
};

// Returns the condition that the client is in one of the subnets. HAProxy reads at most 64 words in
// a line, so a long list is first written as an ACL of several lines.
inline std::string clientIn(Writer& out, const Words& subnets) {
  constexpr size_t subnetsPerLine = 50;
  Words lines(1);
  std::string all;
  for (size_t i = 0; i < subnets.size(); i++) {
    if (i > 0 && i % subnetsPerLine == 0) lines.emplace_back();
    lines.back() += " " + word(subnets[i]);
    all += " " + subnets[i];
  }
  if (lines.size() == 1) return "{ src --" + lines.front() + " }";
  std::string name = "clients_" + std::to_string(base::hashOf(all));
  for (const std::string& each : lines) out.line(("  acl " + name).append(" src --").append(each));
  return name;
}

}  // namespace ingress::haproxy
