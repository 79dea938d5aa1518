#pragma once

// Takes the snapshot before a revision of a stack, and restores it for a rollback.

#include <set>
#include <string>

#include "storage/home_requests.h"
#include "workloads/services/store/stack_data.h"

namespace storage {

class StackSnapshots : public services::StackData {
 public:
  StackSnapshots(Site& site, Operations& operations, HomeRequests& home);

  std::vector<std::string> missingTargets(const Specs& wanted) const override;
  std::vector<std::string> leftOut(const std::string& stack, const Specs& wanted) const override;
  std::vector<std::string> restoreWarnings(const std::string& stack,
                                           const services::StackSnapshot& snapshot) const override;
  base::Task<services::StackSnapshot> take(std::string stack, Specs wanted,
                                           std::string name) override;
  base::Task<std::string> describe(std::string stack, services::StackSnapshot snapshot,
                                   bool isMember) override;
  base::Task<> rehearse(services::StackSnapshot snapshot) override;
  base::Task<> restore(services::StackSnapshot snapshot) override;

 private:
  struct Data {
    std::map<std::string, std::string> homes;  // by the name of a volume or a directory
    std::set<std::string> leftOut;
    std::set<std::pair<std::string, std::string>> binds;  // sources and nodes, the outer first
    std::set<std::string> unplaced;                       // sources whose node is not known
  };
  Data dataOf(const std::string& stack, const Specs& wanted) const;
  void addMounts(const services::Service& service, Data& data) const;
  void addUnplaced(const std::string& source, Data& data) const;
  void addVolume(const std::string& name, Data& data) const;
  void addDirectory(const std::string& node, const std::string& source, Data& data) const;
  base::Task<std::vector<RestoreSource>> sourcesOf(services::StackSnapshot snapshot);
  base::Task<std::string> prepareHere(std::string request);
  base::Task<std::string> takeHere(std::string request);
  base::Task<std::string> rehearseHere(std::string request);
  base::Task<std::string> restoreHere(std::string request);

  Site& site_;
  Operations& operations_;
  HomeRequests& home_;
};

}  // namespace storage
