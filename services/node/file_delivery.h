#pragma once

// Brings the secrets and configs of a task to its node before its container is made, with templates
// filled in. There they are kept (file_keeper.h).

#include "base/status.h"
#include "base/task.h"
#include "cluster/causality.h"
#include "cluster/nodes.h"
#include "services/node/file_keeper.h"
#include "services/spec/task_request.h"
#include "services/spec/template.h"
#include "services/store/service_directory.h"

namespace services {

// The node of this id as templates see it.
TaskNode taskNode(const cluster::Nodes& nodes, const std::string& id);

class FileDelivery {
 public:
  // All must outlive it.
  FileDelivery(const ServiceDirectory& directory, FileKeeper& here,
               const cluster::Causality& causality)
      : directory_(directory), here_(here), causality_(causality) {}

  // `service` and `task` are looked at before this first waits. `about`: the node, as templates see
  // it.
  base::Task<base::Status> send(const Service& service, const Task& task, TaskNode about,
                                cluster::Node node);

 private:
  const DataObject* find(const TaskFile& file) const;
  Expanded filledIn(const DataObject& object, const Service& service, const Task& task,
                    const TaskNode& node, const rapidjson::Value& containerSpec) const;

  const ServiceDirectory& directory_;
  FileKeeper& here_;
  const cluster::Causality& causality_;
};

}  // namespace services
