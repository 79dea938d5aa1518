#pragma once

// Makes, updates and removes the services of templates (container_template.h) as these containers
// come and go. Only the node that drives services does this.

#include <map>
#include <string>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/records.h"
#include "workloads/services/store/service_edits.h"

namespace services {

class TemplateWatch {
 public:
  struct Parts : catalog::Runtime {
    const cluster::Records& records;
    const catalog::ContainerIndex& index;
    ServiceDirectory& directory;
    ServiceEdits& edits;
  };
  // All must outlive it.
  explicit TemplateWatch(Parts parts);

 private:
  void reconcile();
  bool isHeardOf(const Service& service) const;
  base::Task<> guard(std::string name, std::string spec) const;
  base::Task<> apply(std::string service, std::string spec);

  Parts parts_;
  std::map<std::string, std::string> templates_;   // by container, the name of its service
  std::map<std::string, base::Time> goneSince_;    // by service, its template
  std::map<std::string, base::Time> pausedUntil_;  // by service, of which an edit was refused
  catalog::Controller controller_;
};

}  // namespace services
