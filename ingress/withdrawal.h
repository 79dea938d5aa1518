#pragma once

// Before a container of this host is stopped nobody is to begin to ask for it: all nodes leave it
// out of its names and of the ports that it shares, as long as there are others, and only then its
// engine is told. So who is left takes over without a refused connection. Those who are connected
// already are waited for, as long as io.drover.drain-timeout says.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/publisher.h"
#include "cluster/causality.h"

namespace ingress {

class Withdrawal {
 public:
  // What it is made of; all must outlive it, and what withdraw() gives.
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    const cluster::Causality& causality;
    const catalog::ContainerIndex& index;
    catalog::Publisher& publisher;
    std::function<base::Task<>()> settled;  // what this node knows is in its kernel
    // How many clients a container of this host has; `process`: its first one. Nothing if that
    // cannot be said. Blocks.
    std::function<std::optional<size_t>(int64_t process)> clientsOf;
    std::function<bool(const std::string& container)> takesRequests;  // by balancing
  };
  explicit Withdrawal(Parts parts) : parts_(std::move(parts)) {}

  // `object`: a container as it stands in a request's path. Ends when all nodes send everybody
  // elsewhere, or after three seconds, and its clients have had their time. That lasts as long as
  // what it gives; nullptr for a container for which nobody asks by way of other nodes.
  base::Task<std::shared_ptr<void>> withdraw(std::string object);
  // Waits until all nodes act on what this one has published by now; at most three seconds.
  base::Task<> tellAll();

 private:
  base::Task<> tell(cluster::Node node);
  base::Task<> awaitClients(std::string container, base::milliseconds limit);

  Parts parts_;
};

}  // namespace ingress
