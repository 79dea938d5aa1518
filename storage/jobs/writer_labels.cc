#include "storage/jobs/writer_labels.h"

#include <algorithm>

namespace storage {
namespace {

// Stands for the removed writers of which only the stored labels are known.
constexpr const char* earlierWriters = "a removed container";
// Each container without a name is a source of its own.
constexpr size_t mostRemovedSources = 100;

// Returns the container that represents each source. One of `docker compose run` can be left from
// an earlier version of the file, so it removes no labels and gives way to the others.
std::map<std::string, const User*> currentOf(const std::vector<User>& writers) {
  std::map<std::string, const User*> current;
  for (const User& each : writers) {
    const bool isOnce = isOneOff(each.labels);
    if (isOnce && labels::storageLabelsOf(each.labels).empty()) continue;
    const User*& known = current.emplace(sourceNameOf(each.labels, each.name), &each).first->second;
    if (isOnce == isOneOff(known->labels) ? each.supersedes(*known) : !isOnce) known = &each;
  }
  return current;
}

std::vector<std::pair<std::string, const User*>> oldestFirst(
    const std::map<std::string, const User*>& current) {
  std::vector<std::pair<std::string, const User*>> all(current.begin(), current.end());
  std::ranges::stable_sort(all, {}, [](const auto& each) { return each.second->created; });
  return all;
}

bool runsAsService(const User& user) {
  return user.isActive() && !isOneOff(user.labels);
}

}  // namespace

// A container that is known and does not run may be left from an earlier version of its service.
void WriterLabels::observe(const std::vector<User>& writers, base::Time now) {
  const Current current = currentOf(writers);
  if (stored_) {
    resume(*stored_, current);
  } else {
    for (const auto& [source, user] : oldestFirst(current)) {
      if (runsAsService(*user) || !seen_.contains(user->id))
        contribute(source, labels::storageLabelsOf(user->labels), projectOf(user->labels));
    }
  }
  stored_.reset();
  seen_.clear();
  for (const User& each : writers) seen_.insert(each.id);
  expire(current, now);
}

// Any container that does not run may be a leftover, and changes nothing that the volume has.
void WriterLabels::resume(const LabelSource& stored, const Current& current) {
  labels::Labels unexplained = stored.labels;  // by the other sources
  for (const auto& [source, user] : oldestFirst(current)) {
    if (source == stored.name) continue;
    labels::Labels own = labels::storageLabelsOf(user->labels);
    const bool runs = runsAsService(*user);
    std::erase_if(own,
                  [&](const auto& each) { return !runs && !stored.labels.contains(each.first); });
    for (const auto& [key, value] : own) {
      if (runs || stored.labels.at(key) == value) {
        unexplained.erase(key);
      } else {
        unexplained.emplace(key, stored.labels.at(key));
      }
    }
    contribute(source, std::move(own), projectOf(user->labels));
  }
  const auto first = current.find(stored.name);
  returningProject_ = stored.project;
  if (first == current.end()) {
    if (!unexplained.empty()) contributions_[earlierWriters] = {unexplained, stored.project};
    return contribute(stored.name, stored.labels, stored.project);
  }
  const labels::Labels& given = first->second->labels;
  if (!runsAsService(*first->second)) {
    labels::Labels own;
    for (const auto& each : stored.labels) {
      if (given.contains(each.first) || unexplained.contains(each.first)) own.insert(each);
    }
    return contribute(stored.name, std::move(own), stored.project);
  }
  contribute(stored.name, labels::storageLabelsOf(given), projectOf(given));
  std::erase_if(unexplained, [&given](const auto& each) { return given.contains(each.first); });
  if (!unexplained.empty() && !policyLabelsOf(given).empty())
    contributions_[earlierWriters] = {std::move(unexplained), stored.project};
}

void WriterLabels::contribute(const std::string& source, labels::Labels given,
                              std::string project) {
  if (given.empty()) {
    if (contributions_.erase(source) > 0 && contributions_.size() == 1)
      contributions_.erase(earlierWriters);
    return;
  }
  const bool returns = !stored_ && !project.empty() && project == returningProject_ &&
                       !contributions_.contains(source);
  Contribution& known = contributions_[source];
  if (known.labels != given) known.revision = returns ? -1 : ++revision_;
  known.labels = std::move(given);
  known.project = std::move(project);
}

// An application's containers are removed and created one by one, so labels expire only while
// another source keeps the volume protected.
void WriterLabels::expire(const Current& current, base::Time now) {
  const bool hasSuccessor = std::ranges::any_of(current, [](const auto& each) {
    return runsAsService(*each.second) && !policyLabelsOf(each.second->labels).empty();
  });
  const base::Time::duration ran = runsSince_ ? now - *runsSince_ : base::Time::duration();
  runsSince_ = hasSuccessor ? std::optional(now) : std::nullopt;
  ranFor_ += ran;
  if (ranFor_ >= expireAfter) returningProject_.clear();
  for (auto& [source, each] : contributions_) {
    if (current.contains(source)) {
      each.absentSince.reset();
    } else if (!each.absentSince) {
      each.absentSince = ranFor_;
    }
  }
  std::erase_if(contributions_, [this](const auto& each) {
    return each.second.absentSince && ranFor_ >= *each.second.absentSince + expireAfter;
  });
  while (contributions_.size() > current.size() + mostRemovedSources) {
    contributions_.erase(std::ranges::min_element(contributions_, {}, [&current](const auto& each) {
      return std::pair(current.contains(each.first), each.second.revision);
    }));
  }
}

LabelSource WriterLabels::result() const {
  std::vector<std::pair<std::string, Contribution>> ranked(contributions_.begin(),
                                                           contributions_.end());
  std::ranges::sort(ranked, std::greater(), [](const auto& each) {
    return std::pair(!policyLabelsOf(each.second.labels).empty(), each.second.revision);
  });
  if (ranked.empty()) return {};
  const auto& [name, first] = ranked.front();
  LabelSource merged{{}, name, first.project};
  for (const auto& [source, each] : ranked) {
    merged.labels.insert(each.labels.begin(), each.labels.end());
    const labels::Labels own = policyLabelsOf(each.labels);
    if (merged.overruled.empty() && !own.empty() && own != policyLabelsOf(first.labels))
      merged.overruled = source;
  }
  return merged;
}

}  // namespace storage
