#pragma once

// The text of HAProxy's configuration, line by line. Internal to haproxy_config.h. Pure.

#include <algorithm>
#include <cstdio>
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

inline std::string subnets(const Words& all) {
  std::string text;
  for (const std::string& each : all) text += " " + word(each);
  return text;
}

// Where HAProxy connects to itself: a socket without a file, which only this host's processes
// reach.
inline std::string innerSocket(const std::string& id) {
  return "abns@drover-" + id;
}

class Writer {
 public:
  void line(std::string text) { both(text, text); }
  // `kept`: what of it counts for whether a reload is needed.
  void both(const std::string& text, const std::string& kept) {
    config_.text.append(text).append("\n");
    structure_.append(kept).append("\n");
    config_.routeOfLine.push_back(route_);
  }
  // Writes each line of `text`.
  void lines(std::string_view text) {
    while (!text.empty()) {
      const size_t end = std::min(text.find('\n'), text.size() - 1);
      line(std::string(text.substr(0, end)));
      text.remove_prefix(end + 1);
    }
  }
  const std::string& text() const { return config_.text; }
  void opens(uint16_t port) { ports_.insert(port); }
  void begin(std::string section, std::string route = {}) {
    route_ = std::move(route);
    line(std::move(section));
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
  std::string structure_, route_;
  std::set<uint16_t> ports_;
};

}  // namespace ingress::haproxy
