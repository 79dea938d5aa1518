#pragma once

// The routers, services and middlewares that containers define, by name. Internal to
// balance_plan.h. Pure.

#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "ingress/routing/balance_plan.h"

namespace ingress {

using Container = std::pair<const std::string, Served>;

// Holds the first definition of each name. `Shared` is the part on which all must agree.
template <class Thing, class Shared = Thing>
class Definitions {
 public:
  // `others` provides the names that are not defined here.
  Definitions(const char* kind, std::vector<std::string>& conflicts,
              const Definitions* others = nullptr)
      : kind_(kind), conflicts_(conflicts), others_(others) {}

  void add(const Thing& thing, const Container& by) {
    auto [known, isNew] = all_.try_emplace(thing.name, &thing, &by);
    const Shared &first = *known->second.first, &other = thing;
    if (isNew || first == other || !told_.insert(thing.name).second) return;
    conflicts_.push_back(std::string(kind_) + " " + thing.name + " is defined by container " +
                         known->second.second->second.name + ", and differently by " +
                         by.second.name +
                         ", whose definition is ignored while the first container runs");
  }
  const Thing* find(const std::string& name) const {
    auto known = all_.find(name);
    if (known != all_.end()) return known->second.first;
    return others_ ? others_->find(name) : nullptr;
  }
  // The container whose definition counts; there must be one.
  const Served& definer(const std::string& name) const { return all_.at(name).second->second; }
  const auto& all() const { return all_; }

 private:
  const char* kind_;
  std::vector<std::string>& conflicts_;
  const Definitions* others_;
  std::unordered_map<std::string_view, std::pair<const Thing*, const Container*>> all_;
  std::set<std::string> told_;
};

using Services = Definitions<labels::RoutedService, labels::ServiceOptions>;

// Returns a route's name in the form that HAProxy accepts and shows in its logs.
std::string idOf(const std::string& name);

}  // namespace ingress
