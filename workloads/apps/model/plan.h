#pragma once

// Compares the specs of a stack with what runs. Pure.

#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "clients/api/stacks.h"
#include "workloads/apps/model/redaction.h"
#include "workloads/apps/model/stack.h"

namespace apps {

struct FieldChange {
  std::string name;
  std::optional<std::string> before, after;
  bool isShown = false;
};

struct Change {
  enum class Action { none, create, update, recreate, remove };

  std::string kind, name;
  Action action = Action::none;
  std::vector<FieldChange> fields = {};
  bool restarts = false;
  std::string unplaced = {};  // why no node can run its tasks

  bool createsObject() const { return action == Action::create || action == Action::recreate; }
  bool removesObject() const { return action == Action::remove || action == Action::recreate; }
};
using Changes = std::vector<Change>;

struct LiveStack {
  StackSpecs specs;
  // The services that use an earlier content of a secret or config, after their own rollback.
  std::set<std::string> stale = {};
  // The services with a failed task that is not restarted.
  std::set<std::string> failed = {};
};

struct Plan {
  std::string stack;
  uint64_t version = 0;   // the revision that it starts from
  uint64_t revision = 0;  // the one that it has become
  Changes changes = {}, drift = {};
  std::vector<std::string> warnings = {};
  std::set<std::string> images = {};
  std::vector<std::string> refusals = {};  // of the parts that its author may not deploy
  // What keeps the deploy from being done, for a dry run. The conflicts are by local path.
  std::vector<std::string> needsForce = {};
  std::map<std::string, std::string> conflicts = {};
  std::vector<api::PlannedBuild> builds = {};
  std::set<std::string> baseImages = {};  // of builds from Git
  bool changesAnything() const;
};

// Returns the counts that `wanted` sets: those that differ from the files of `before`, which is
// nullptr for a stack without revisions.
ReplicaCounts changedReplicas(const StackSpecs& wanted, const StackSpecs* before);

// Returns `wanted` with the values that running services keep: their counts, unless `replicas` has
// them, and ForceUpdate.
StackSpecs withKeptValues(StackSpecs wanted, const StackSpecs& live, const ReplicaCounts& replicas);

// Returns how one service changes.
Change compareService(const std::string& name, const std::string& before, const std::string& after);
// Returns how each object changes, in the order in which they are applied.
Changes compareSpecs(const LiveStack& live, const StackSpecs& wanted);

// Returns the objects of `live` that a deploy of `wanted` manages. A network, secret or config that
// no revision in `history` has is left alone, because a rollback could not restore it.
StackSpecs managedPart(StackSpecs live, const StackSpecs& wanted,
                       std::span<const StackSpecs> history);

// Returns the manual changes in `live`: values that none of `deployed` has, as changes from the
// last of them. Counts and image digests change without a deploy, and do not count.
Changes findDrift(const StackSpecs& live, std::span<const StackSpecs> deployed);
// Returns the part of the drift that these changes would undo.
Changes overwrittenDrift(Changes drift, const Changes& changes);

// Returns the services in the order in which they are applied, each with the jobs that it waits
// for. A running service waits for the jobs in its depends_on that the revision changes, such as a
// migration. A new service waits by its label, and a rollback waits for nothing.
using UpdateOrder = std::vector<std::pair<std::string, std::vector<std::string>>>;
UpdateOrder inUpdateOrder(const Stack& stack, const StackSpecs& wanted, const StackSpecs& live);

// Returns a warning for each volume that a service stops using, and for backups that end.
std::vector<std::string> volumeWarnings(const Changes& changes);

std::vector<api::Change> shownChanges(const Changes& changes, const Redaction& redaction);
api::Plan shownPlan(const Plan& plan, const Redaction& redaction);

}  // namespace apps
