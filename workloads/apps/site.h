#pragma once

// What the classes of this folder use of the other folders. All of it outlives them.

#include <functional>
#include <string>

#include "cluster/catalog/context.h"
#include "ingress/balancer.h"
#include "overlay/network_service.h"
#include "workloads/orchestrator/images/image_trust.h"
#include "workloads/services/leader/task_runner.h"
#include "workloads/services/leader/volume_homes.h"
#include "workloads/services/node/file_delivery.h"
#include "workloads/services/store/data_edits.h"
#include "workloads/services/store/service_access.h"
#include "workloads/services/store/service_edits.h"
#include "workloads/services/store/service_events.h"
#include "workloads/services/store/stack_data.h"
#include "workloads/services/webhooks/webhooks.h"

namespace apps {

struct Site {
  struct Services {
    services::ServiceDirectory& directory;
    services::ServiceAccess& access;
    services::ServiceEvents& events;
    services::ServiceEdits& edits;
    services::DataEdits& dataEdits;
    services::Webhooks& webhooks;
    services::FileDelivery& fileDelivery;
    services::VolumeHomes& volumeHomes;
    services::TaskRunner& tasks;
  };
  struct Overlay {
    bool isOn;  // networks and published ports span nodes
    const overlay::NetworkDirectory& networks;
    overlay::NetworkService& service;
  };

  catalog::Context& context;
  Services services;
  Overlay overlay;
  const ingress::Balancer& balancer;
  orchestrator::ImageTrust& images;
  services::StackData& data;
};

// Tells the users that a stack could not be deployed.
using ReportFailure = std::function<void(const std::string& stack, const std::string& error)>;

}  // namespace apps
