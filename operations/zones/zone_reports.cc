#include "operations/zones/zone_reports.h"

#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace zones {

ZoneReports::ZoneReports(catalog::Context& c, services::ServiceEvents& events,
                         providers::Module& providers)
    : c_(c), events_(events) {
  c.store.watch(zoneKind, [this](const std::string& id, const std::optional<Zone>& zone) {
    zoneChanged(id, zone);
  });
  c.store.watch(statusKind, [this](const std::string& id, std::optional<ZoneStatus> status) {
    if (status && known_.contains(id)) statusChanged(id, std::move(*status));
  });
  c.feed.onMembership({nullptr, [this] { known_.clear(); }});
  c.warnings.emplace_back([this] { return warnings(); });
  providers.failureSources.emplace_back([this] {
    std::vector<providers::Failure> failures;
    for (const auto& [id, each] : known_) {
      if (each.second.keepsFailing)
        failures.push_back({"zone", each.first.name, each.second.error});
    }
    return failures;
  });
  c.metrics.gaugeSet("drover_zone_names", "Names in a DNS zone, by state.", [this] {
    std::map<base::MetricRegistry::Labels, double> counts;
    for (const auto& [id, each] : known_) {
      for (const NameEntry& entry : each.second.names)
        counts[{{"zone", each.first.name}, {"state", entry.state}}]++;
    }
    return counts;
  });
  c.metrics.gaugeSet("drover_zone_sync_failed",
                     "1 if the last sync of a DNS zone failed, otherwise 0.", [this] {
                       std::map<base::MetricRegistry::Labels, double> failed;
                       for (const auto& [id, each] : known_)
                         failed[{{"zone", each.first.name}}] = each.second.error.empty() ? 0 : 1;
                       return failed;
                     });
}

void ZoneReports::emit(const std::string& id, const char* action,
                       std::map<std::string, std::string> attributes) {
  attributes["name"] = known_.at(id).first.name;
  events_.add({.type = "zone", .action = action, .id = id, .attributes = std::move(attributes)});
}

void ZoneReports::zoneChanged(const std::string& id, const std::optional<Zone>& zone) {
  const bool isKnown = known_.contains(id);
  if (!zone) {
    if (isKnown) emit(id, "remove");
    known_.erase(id);
    return;
  }
  known_[id].first = *zone;
  if (isKnown) return emit(id, "update");
  known_[id].second = c_.store.get(statusKind, id).value_or(ZoneStatus());
  // A node that joins also receives the zones that existed before.
  if (zone->createdAt > base::rfc3339(base::wallTime() - std::chrono::seconds(10)))
    emit(id, "create");
}

void ZoneReports::statusChanged(const std::string& id, ZoneStatus status) {
  ZoneStatus& known = known_.at(id).second;
  if (!status.error.empty() && known.error.empty()) emit(id, "fail", {{"reason", status.error}});
  std::map<std::string, NameEntry> before;
  for (NameEntry& each : known.names) before[each.name] = std::move(each);
  for (const NameEntry& each : status.names) {
    if (each.state != before[each.name].state && each.state == "published")
      emit(id, "publish", {{"record", each.name}});
    if (each.state != before[each.name].state && each.state == "conflict")
      emit(id, "conflict", {{"record", each.name}});
    before.erase(each.name);
  }
  for (const auto& [name, each] : before) {
    if (each.state == "expiring") emit(id, "delete", {{"record", name}});
  }
  known = std::move(status);
}

std::vector<std::string> ZoneReports::warnings() const {
  constexpr size_t maxWarnings = 10;
  std::vector<std::string> all;
  for (const auto& [id, each] : known_) {
    if (!each.second.error.empty())
      all.push_back("zone " + each.first.name + " is not in sync: " + each.second.error);
    for (const NameEntry& entry : each.second.names) {
      if (entry.state == "conflict" && all.size() < maxWarnings)
        all.push_back(entry.name + " is not published in DNS: " + entry.message);
    }
  }
  return all;
}

}  // namespace zones
