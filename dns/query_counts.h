#pragma once

// What the name server counts of the questions that it has answered. Pure.

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "dns/message.h"

namespace dns {

struct QueryCounts {
  // The last one of each stands for all others.
  static constexpr std::array<std::pair<uint16_t, const char*>, 6> types{{{typeA, "A"},
                                                                          {typeAaaa, "AAAA"},
                                                                          {typePtr, "PTR"},
                                                                          {typeSrv, "SRV"},
                                                                          {typeAny, "ANY"},
                                                                          {0, "other"}}};
  static constexpr std::array codes{"NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "other"};
  static constexpr std::array bounds{0.00001, 0.0001, 0.001, 0.01, 0.1, 1.0};  // seconds

  // The index into `codes` for a whole message (RFC 1035, section 4.1.1).
  static size_t codeOf(std::string_view answer) {
    return std::min<size_t>(answer.size() > 3 ? answer[3] & 15 : 15, codes.size() - 1);
  }

  void add(uint16_t type, std::string_view answer, double took) {
    auto isIt = [&](const auto& each) { return each.first == type; };
    byType[std::find_if(types.begin(), types.end() - 1, isIt) - types.begin()]++;
    byCode[codeOf(answer)]++;
    byDuration[std::lower_bound(bounds.begin(), bounds.end(), took) - bounds.begin()]++;
    seconds += took;
  }

  uint64_t own = 0, cached = 0, forwarded = 0, unanswered = 0, refused = 0;  // by who answered
  std::array<uint64_t, types.size()> byType{};
  std::array<uint64_t, codes.size()> byCode{};
  std::array<uint64_t, bounds.size() + 1> byDuration{};
  double seconds = 0;  // that all of them took
};

}  // namespace dns
