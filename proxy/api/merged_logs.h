#pragma once

// GET /services/{id}/logs and /tasks/{id}/logs: the logs of tasks wherever they run, those that
// come later included, as one stream in the order of time.

#include <map>
#include <set>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "catalog/locator.h"
#include "catalog/node_client.h"
#include "docker/query.h"
#include "proxy/http/exchange.h"
#include "proxy/merge/merge_logs.h"
#include "services/service_directory.h"

namespace proxy {

class MergedLogs {
 public:
  struct Parts {
    base::Loop& loop;
    catalog::NodeClient nodeClient;
    const catalog::Locator& locator;
    const services::ServiceDirectory& directory;
    base::Log& log;
  };
  // All must outlive it. `task`: of that one alone, if it is not empty.
  MergedLogs(Parts parts, std::string service, std::string task, docker::Query query,
             LogFormat format);

  // Streams until all is told, or the client goes away.
  base::Task<> run(Exchange& exchange, std::string_view common, std::string_view version);

 private:
  void followNew();
  base::Task<> follow(std::string task, std::string container, std::string node);
  base::Task<> read(std::string task, std::string container, cluster::Node node);
  std::string targetOf(const std::string& container, bool isNew) const;
  base::Task<> news();
  LogMerger::Time now() const { return parts_.loop.now().time_since_epoch(); }

  Parts parts_;
  std::string service_, task_;
  docker::Query query_;
  LogFormat format_;
  LogMerger merger_;
  std::set<std::string> followed_;  // tasks
  bool isBegun_ = false;
  base::Event news_, room_;
  base::Scope streams_;
};

}  // namespace proxy
