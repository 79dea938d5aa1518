#include "labels/object_keys.h"

namespace labels {
namespace {

constexpr ObjectKey objectKeyTable[] = {
    {"io.drover.route-to", "service",
     "`CLONE` or `CLONE=10%`: sends all or a share of the service's new connections to its clone. "
     "Alias: `io.drover.answered-by`."},
    {"io.drover.clone-of", "service",
     "The name of the original service. `docker drover service clone` sets it."},
    {"io.drover.rebalance.after", "service",
     "A duration. Tasks move to emptier nodes once the service has been stable for this long."},
    {"io.drover.depends-on", "service", "As on its containers, but a change replaces no task."},
    {"io.drover.stopped", "service",
     "Set by `docker drover stack stop`, to the earlier number of replicas."},
    {"io.drover.scale.min", "service",
     "A number of tasks. The replica count becomes a maximum, and an update completes with this "
     "many tasks."},
    {"io.drover.update.deadline", "service",
     "A duration. An update counts as failed if it makes no progress for this long."},
    {"io.drover.update.keep", "service",
     "A duration. Containers that an update has stopped are kept for this long, and a rollback "
     "restarts them. Alias: `io.drover.upgrade.keep`."},
    {"io.drover.lock", "service, volume",
     "With `true`, removal is rejected, and prune skips the object."},
    {"io.drover.system", "service",
     "With `true`, the service is locked, rejects updates and is hidden from lists, and so are its "
     "new tasks."},
    {"io.drover.rotate", "secret, config",
     "With `true`, an update may change the content, and the services that use it are updated."},
    {"io.drover.network.scope", "network", "With `local`, the network stays on one host."},
    {"io.drover.snapshot.*", "volume",
     "As on a container, except `pre`, `post` and `hook-timeout`. A container's label overrides "
     "the volume's."},
    {"io.drover.backup.*", "volume",
     "As on a container, except `drill-command` and `drill-timeout`."},
    {"io.drover.replica.*", "volume", "As on a container."},
    {"io.drover.failover.max-loss", "volume", "As on a container."},
    {"io.drover.volumes", "volume",
     "With `move`, the volume moves with its containers when its node is drained."},
    {"io.drover.restore.from", "volume",
     "`VOLUME` or `VOLUME@SNAPSHOT`: fills the new volume from a snapshot. Starting a container "
     "that mounts it waits for the restore."},
    {"io.drover.shared", "volume",
     "With `true`, every node reaches the same data, as with NFS, so the volume's containers can "
     "run on any node. It has no replicas, and its consistency is `none` (the default) or `stop`."},
    {"io.drover.node", "volume", "The name or ID of the node on which the volume is created."}};

}  // namespace

std::span<const ObjectKey> objectKeys() {
  return objectKeyTable;
}

}  // namespace labels
