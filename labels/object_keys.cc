#include "labels/object_keys.h"

#include "labels/stored_labels.h"

namespace labels {
namespace {

constexpr ObjectKey objectKeyTable[] = {
    {"io.drover.route-to", Target::service, "service",
     "`CLONE` or `CLONE=10%`: sends all or a share of the service's new connections to its clone."},
    {"io.drover.clone-of", Target::original, "service",
     "The name of the original service. `docker drover service clone` sets it."},
    {"io.drover.rebalance.after", Target::none, "service",
     "A duration. Tasks move to emptier nodes once the service has been stable for this long."},
    {"io.drover.depends-on", Target::neighbor, "service",
     "As on its containers, but a change replaces no task."},
    {"io.drover.stopped", Target::none, "service",
     "Set by `docker drover stack stop`, to the earlier number of replicas."},
    {"io.drover.scale.min", Target::none, "service",
     "A number of tasks. The replica count becomes a maximum, and an update completes with this "
     "many tasks."},
    {"io.drover.update.deadline", Target::none, "service",
     "A duration. An update counts as failed if it makes no progress for this long."},
    {"io.drover.update.keep", Target::none, "service",
     "A duration. Containers that an update has stopped are kept for this long, and a rollback "
     "restarts them."},
    {"io.drover.lock", Target::none, "service, volume",
     "With `true`, removal is rejected, and prune skips the object."},
    {"io.drover.system", Target::none, "service",
     "With `true`, the service is locked, rejects updates and is hidden from lists, and so are its "
     "new tasks."},
    {"io.drover.rotate", Target::none, "secret, config",
     "With `true`, an update may change the content, and the services that use it are updated."},
    {"io.drover.network.scope", Target::none, "network",
     "With `local`, the network stays on one host."},
    {"io.drover.policy", Target::neighbor, "network",
     "Who may connect to its containers that have no `io.drover.policy.from`: `all` (the default), "
     "`project`, `service`, `label.KEY` or `none`."},
    {"io.drover.policy.except", Target::neighbor, "network",
     "Further peers that may connect despite `io.drover.policy`, such as your own proxy."},
    {"io.drover.policy.mode", Target::none, "network",
     "With `audit`, the connections of its containers are recorded, and its default drops "
     "nothing."},
    {"io.drover.snapshot.*", Target::group, "volume",
     "As on a container, except `pre`, `post` and `hook-timeout`. A container's label overrides "
     "the volume's."},
    {"io.drover.backup.*", Target::setting, "volume",
     "As on a container, except `drill-command` and `drill-timeout`."},
    {"io.drover.replica.*", Target::node, "volume", "As on a container."},
    {"io.drover.failover.max-loss", Target::none, "volume", "As on a container."},
    {"io.drover.volumes", Target::none, "volume",
     "With `move`, the volume moves with its containers when its node is drained."},
    {"io.drover.restore.from", Target::volume, "volume",
     "`VOLUME` or `VOLUME@SNAPSHOT`: fills the new volume from a snapshot. Starting a container "
     "that mounts it waits for the restore."},
    {"io.drover.shared", Target::none, "volume",
     "With `true`, every node reaches the same data, as with NFS, so the volume's containers can "
     "run on any node. It has no replicas, and its consistency is `none` (the default) or `stop`."},
    {"io.drover.node", Target::node, "volume",
     "The name or ID of the node on which the volume is created."}};

}  // namespace

std::span<const ObjectKey> objectKeys() {
  return objectKeyTable;
}

const ObjectKey* findObjectKey(std::string_view name) {
  if (name.ends_with('*')) return nullptr;  // such a row stands for rows of labels/keys.h
  name = currentKey(name);
  for (const ObjectKey& key : objectKeyTable) {
    if (name == key.name) return &key;
  }
  return nullptr;
}

}  // namespace labels
