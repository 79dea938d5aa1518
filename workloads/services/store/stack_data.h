#pragma once

// Snapshots of all data of a stack. The folder storage implements it. All functions throw.

#include <map>
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/task.h"

namespace services {

// One snapshot of several volumes and directories.
struct StackSnapshot {
  std::string id;
  std::vector<std::string> volumes;  // the IDs of their storage objects
  bool operator==(const StackSnapshot&) const = default;
  void fields(base::Fields& f) { f("ID", id)("Volumes", volumes); }
};

class StackData {
 public:
  virtual ~StackData() = default;

  // The ServiceSpecs that are about to be deployed, by name. They may mount data that exists, but
  // that no service uses now.
  using Specs = std::map<std::string, std::string>;

  // Returns a sentence for each service whose backup target does not exist.
  virtual std::vector<std::string> missingTargets(const Specs& wanted) const = 0;
  // Returns a sentence for each piece of the stack's data that a snapshot would leave out.
  virtual std::vector<std::string> leftOut(const std::string& stack, const Specs& wanted) const = 0;
  // The same for the data that a restore of this snapshot would leave as it is, or would take from
  // another application.
  virtual std::vector<std::string> restoreWarnings(const std::string& stack,
                                                   const StackSnapshot& snapshot) const = 0;
  // The ID is empty if the stack has no data.
  virtual base::Task<StackSnapshot> take(std::string stack, Specs wanted, std::string name) = 0;
  // Checks that the snapshot can be restored, and returns the names of its volumes and its time.
  virtual base::Task<std::string> describe(std::string stack, StackSnapshot snapshot,
                                           bool isMember) = 0;
  // Reads the snapshot and checks that the disks have room for its restore. Tasks may still run.
  virtual base::Task<> rehearse(StackSnapshot snapshot) = 0;
  // No task may use the volumes. An error with status 503 means that some volumes may be written
  // already, so that the call has to be repeated.
  virtual base::Task<> restore(StackSnapshot snapshot) = 0;
};

}  // namespace services
