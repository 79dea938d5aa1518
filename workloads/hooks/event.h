#pragma once

// Something that people may want to be told of. A value; pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace hooks {

struct EventKind {
  std::string_view name, help;
  std::string_view alias = {};  // the earlier name, which Event::name has
};
// Every hook also receives the event "test".
inline constexpr EventKind eventKinds[] = {
    {"container-died", "A container exited with a status other than 0 without being stopped."},
    {"container-oom", "A container ran out of memory."},
    {"container-unhealthy", "A container failed Docker's health check or the nodes' probes."},
    {"container-healed", "A container was rescheduled on another node after its node was lost."},
    {"node-down", "A node stopped responding."},
    {"node-up", "A node that was down responds again."},
    {"certificate-expiring", "An HTTPS certificate expires soon, and has not been renewed.",
     "certificate-ends"},
    {"disk-full", "The disk that holds `state_dir` is 90% full."},
    {"snapshot-failed", "A snapshot of a volume, or the verification of its snapshots, failed."},
    {"backup-failed",
     "A backup of a volume or of the cluster's state failed, is damaged, or failed its restore "
     "drill."},
    {"backup-overdue", "A volume has had no backup for two periods of its schedule."},
    {"replica-behind", "A volume's replica has missed its syncs, or its node is down."},
    {"volume-diverged",
     "A node returned after a failover, and its copy of the volume was saved as a snapshot."},
    {"volume-lost", "A volume is missing, empty or replaced on its home. Its copies are kept."},
    {"volume-policy-invalid",
     "The storage labels of a volume contradict each other, so its last valid policy applies."},
    {"deploy-failed",
     "A revision of a stack failed, a commit could not be deployed, a watched image did not fit on "
     "a disk, or the successor of a Compose "
     "container did not become ready."},
    {"image-available",
     "The registry has a new image for a service or container with "
     "`io.drover.image.action=notify`."},
    {"provider-failed", "The provider of a node pool or of a DNS zone keeps failing."},
    {"alert-firing", "An alert has started to fire, or its silence has ended."},
    {"alert-resolved", "An alert that was sent as `alert-firing` no longer fires."},
    {"heartbeat", "The cluster has a quorum. Sent each minute, only to hooks that list it."}};

struct Event {
  std::string name;  // "container-unhealthy"
  std::string text;  // for people, a sentence that can be understood alone
  std::string node;  // where it happened
  std::string container = {}, containerId = {};  // its name and id, if it is about one
  int64_t time = 0;                              // seconds since 1970
  // What the container's label io.drover.on.* says of such events.
  std::string action = {};
  std::string alert = {}, rule = {}, object = {};  // of an alert; `alert` is its ID
  bool isOptIn = false;                            // only hooks that list the event receive it
  int64_t since = 0;                               // when the alert began to fire
};

// {"Event":"node-down","Text":"node db-1 is down","Node":"db-1","Time":1797962400}, and for a
// container "Container" and "ContainerId", and for an alert "Alert", "Rule" and "Object".
std::string encode(const Event& event);

}  // namespace hooks
