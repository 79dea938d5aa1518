#pragma once

// Makes, updates and removes the services of templates (container_template.h) as these containers
// come and go. Only the node that drives services does this.

#include <map>
#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "catalog/container_index.h"
#include "catalog/record_feed.h"
#include "cluster/nodes.h"
#include "cluster/records.h"
#include "services/leader/service_driver.h"
#include "services/store/service_edits.h"

namespace services {

class TemplateWatch {
 public:
  struct Parts {
    base::Loop& loop;
    const cluster::Nodes& nodes;
    const cluster::Records& records;
    const catalog::ContainerIndex& index;
    const ServiceDirectory& directory;
    const ServiceDriver& driver;
    ServiceEdits& edits;
    base::Log& log;
  };
  // All must outlive it.
  explicit TemplateWatch(Parts parts);

  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

 private:
  void look();
  bool isHeardOf(const Service& service) const;
  base::Task<> apply(std::string service, std::string spec);

  Parts parts_;
  std::map<std::string, std::string> templates_;   // by container, the name of its service
  std::map<std::string, base::Time> goneSince_;    // by service, its template
  std::map<std::string, base::Time> pausedUntil_;  // by service, of which an edit was refused
  base::Timer look_;
  base::Scope edits_;
};

}  // namespace services
