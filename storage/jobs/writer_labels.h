#pragma once

// Decides which labels of a volume's writers make its policy. Each container name or service is a
// source. The source whose labels changed last decides, and the others add the labels that it
// lacks. Stopping or removing a container changes nothing at that moment. Pure.

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/jobs/label_sources.h"
#include "storage/jobs/users.h"

namespace storage {

class WriterLabels {
 public:
  // The labels of a removed source expire once another labeled writer has run for this long.
  static constexpr std::chrono::minutes expireAfter{10};

  // For a volume that has no object yet.
  WriterLabels() = default;
  // Continues from what the volume's object has, as after a restart of droverd.
  explicit WriterLabels(LabelSource stored) : stored_(std::move(stored)) {}

  // `writers` are all containers that mount the volume writable, in any state.
  void observe(const std::vector<User>& writers, base::Time now);
  // Has no name if no source has storage labels.
  LabelSource result() const;

 private:
  struct Contribution {
    labels::Labels labels;
    std::string project;
    int64_t revision = 0;                                  // higher if its labels changed later
    std::optional<base::Time::duration> absentSince = {};  // a value of `ranFor_`
  };
  using Current = std::map<std::string, const User*>;  // by source

  void resume(const LabelSource& stored, const Current& current);
  void contribute(const std::string& source, labels::Labels given, std::string project);
  void expire(const Current& current, base::Time now);

  std::optional<LabelSource> stored_;                  // until the first observation
  std::map<std::string, Contribution> contributions_;  // by source
  std::set<std::string> seen_;                         // the IDs of the writers
  int64_t revision_ = 0;
  // Its sources that appear soon after the first observation were probably there before.
  std::string returningProject_;
  base::Time::duration ranFor_{0};       // for how long labeled writers have run
  std::optional<base::Time> runsSince_;  // the last observation, if one ran then
};

}  // namespace storage
