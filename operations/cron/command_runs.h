#pragma once

// Runs the commands of jobs in containers. A command belongs to the engine, so it survives a
// restart of droverd, which then loses only its output.

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "operations/cron/history.h"
#include "operations/cron/jobs.h"

namespace cron {

class CommandRuns {
 public:
  CommandRuns(catalog::Context& context, Jobs& jobs, History& history);

  // Returns the node that should run the job's command, or an empty string. While a run is active,
  // that is its node, which alone decides on an overlap.
  // It returns `avoided` only if there is no other choice.
  std::string nodeFor(const Job& job, const std::string& avoided = {}) const;

  struct Started {
    std::set<std::string>
        taken;             // IDs of the runs that the node has started or skipped, now or before
    bool isKnown = false;  // it has started none of the others
    bool isUnreachable = false;  // it has not received this request
    std::string error = {};
  };
  base::Task<Started> startOn(std::string node, std::vector<Run> runs);
  // Returns the output so far of a run that is active on this node.
  const std::string* outputOf(const std::string& job, const std::string& run) const;
  bool runsIn(const std::string& container) const;

  // Whether a snapshot is about to stop this container, so that a run must wait. May be null.
  std::function<bool(const std::string& container)> isStopping;

 private:
  struct Active {
    Run run;
    std::string output = {};
    const char* interruption = nullptr;  // the state with which it is to end early
    bool isStreaming = false;
    bool mayHaveEnded = false;  // while droverd was down, so it is no reason to skip a run
    base::Event changed = {};
  };
  std::vector<std::string> startHere(std::vector<Run> runs);
  void reconcile();
  void launch(const Run& run);
  base::Task<> carryOut(std::shared_ptr<Active> active, std::shared_ptr<Active> replaced);
  base::Task<> execute(Active& active);
  base::Task<> stream(Active& active);
  base::Task<std::string> createExec(std::string container, std::vector<std::string> command,
                                     std::string run);
  base::Task<rapidjson::Document> inspectExec(std::string id);
  base::Task<> interrupt(Active& active);

  catalog::Context& context_;
  Jobs& jobs_;
  History& history_;
  // The newest run of each job. Its successor waits for it, which is why both hold it.
  std::map<std::string, std::shared_ptr<Active>> active_;
  catalog::Controller controller_;
};

}  // namespace cron
