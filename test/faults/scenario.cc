#include "test/faults/scenario.h"

#include <algorithm>
#include <cstdio>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "test/faults/virtual_time.h"

namespace faults {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr seconds staysFor(10);

}  // namespace

void Scenario::growOld() {
  machines_.live(seconds(25));
}

void Scenario::live(milliseconds time) {
  std::string found;
  auto isHarmed = [&] {
    found = harm();
    return !found.empty();
  };
  for (milliseconds end = passed() + time; passed() < end && found.empty();) {
    while (!repairs_.empty() && repairs_.begin()->first <= passed()) {
      std::function<void()> repair = std::move(repairs_.begin()->second);
      repairs_.erase(repairs_.begin());
      repair();
    }
    milliseconds next = repairs_.empty() ? end : std::min(end, repairs_.begin()->first);
    machines_.until(isHarmed, next - passed());
  }
  if (!found.empty()) throw std::runtime_error(found);
}

void Scenario::settle(milliseconds within) {
  milliseconds end = passed() + within;
  // What was under way at the last repair may still change it once more.
  for (bool stays = false; !stays;) {
    if (!machines_.until([this] { return isWhole() || !harm().empty(); }, end - passed()))
      throw std::runtime_error("it is not as it was asked for");
    stays = !machines_.until([this] { return !isWhole() || !harm().empty(); }, staysFor);
    if (std::string found = harm(); !found.empty()) throw std::runtime_error(found);
  }
}

size_t Scenario::leader() const {
  size_t least = machines_.size();
  for (size_t i = 0; i < machines_.size(); i++) {
    const Machine& each = *machines_.all()[i];
    if (!each.isUp()) continue;
    bool isLess =
        least == machines_.size() ||
        each.host->droverd->agent.self() < machines_.all()[least]->host->droverd->agent.self();
    if (isLess) least = i;
  }
  return least;
}

void Scenario::strikeOnce(bool endsDroverds) {
  size_t one = draw(machines_.size()), kind = draw(endsDroverds ? 4 : 3);
  milliseconds lasts(1'000 + static_cast<int>(draw(40'000)));
  milliseconds end = passed() + lasts;
  std::string host = "host " + std::to_string(one + 1);
  std::string time = " for " + std::to_string(lasts.count() / 1'000) + " s";
  if (kind == 0) {
    tell(host + " has no power" + time);
    machines_.powerOff(one);
    repairs_.emplace(end, [this, one] { machines_.powerOn(one); });
  } else if (kind == 3) {
    tell(host + " has no droverd" + time);
    machines_.killDroverd(one);
    repairs_.emplace(end, [this, one] { machines_.startDroverd(one); });
  } else {
    // From all, or from one or two of them.
    size_t others = kind == 1 ? machines_.size() - 1 : 1 + draw(2);
    tell(host + " does not reach " + std::to_string(others) + " others" + time);
    for (size_t i = 1; i <= others; i++) {
      size_t other = (one + i) % machines_.size();
      machines_.cut(one, other);
      repairs_.emplace(end, [this, one, other] {
        bool bothHavePower = machines_[one].hasPower && machines_[other].hasPower;
        if (bothHavePower) machines_.mend(one, other);
      });
    }
  }
}

void Scenario::strike(size_t faults, bool endsDroverds) {
  for (; faults > 0; faults--) {
    strikeOnce(endsDroverds);
    jumpClocks();
    live(milliseconds(draw(20'000)));
  }
}

void Scenario::jumpClocks() {
  for (size_t i = 0; hasBadClocks_ && i < machines_.size(); i++) {
    const std::chrono::hours skew(draw(2));
    if (std::exchange(machines_[i].dateSkew, skew) != skew)
      tell("the clock of host " + std::to_string(i + 1) +
           (skew.count() ? " jumps forward" : " jumps back"));
  }
}

void Scenario::repair() {
  tell("all is repaired");
  repairs_.clear();
  machines_.restoreAll();
}

void Scenario::tell(const std::string& what) const {
  if (isVerbose_)
    std::printf("%7.1f s  %s\n", static_cast<double>(passed().count()) / 1'000, what.c_str());
}

std::string Scenario::state() {
  std::string text;
  for (size_t i = 0; i < machines_.size(); i++) {
    Machine& machine = machines_[i];
    text += "  host " + std::to_string(i + 1) + (machine.hasPower ? "" : ", off") +
            (machine.host->droverd ? "" : ", without droverd") + ":";
    for (const test::LivingContainers::One& each : machine.containers->all)
      text += " " + each.name + " " + each.state;
    text += "\n";
    if (!isVerbose_) continue;
    std::istringstream log(machine.host->logged());
    for (std::string line; std::getline(log, line);) {
      if (line.find(" DEBUG ") == std::string::npos) text += "    " + line + "\n";
    }
  }
  return text;
}

}  // namespace faults
