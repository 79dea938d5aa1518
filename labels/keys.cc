#include "labels/keys.h"

#include "base/spelling.h"
#include "labels/drover_labels.h"
#include "labels/external_dns.h"
#include "labels/health_labels.h"
#include "labels/metrics_endpoint.h"
#include "labels/network_policy.h"
#include "labels/node_labels.h"
#include "labels/object_keys.h"
#include "labels/rancher_labels.h"
#include "labels/stored_labels.h"
#include "labels/swarm_labels.h"
#include "labels/text.h"
#include "labels/update_labels.h"
#include "labels/words.h"

namespace labels {
namespace {

using enum Dialect;
using enum Where;
using Op = Rule::Op;

constexpr std::string_view expression = "comma-separated terms";
constexpr std::string_view yesNo = "`true`, `false`";
constexpr std::string_view pairs = "comma-separated `key=value` pairs";
constexpr std::string_view containers = "comma-separated names or IDs";
constexpr std::string_view selector =
    "comma-separated `k=v`, `k!=v`, `k`, `k in (a, b)`, `k notin (a, b)`";
constexpr std::string_view swarmOne = "`key==value`, `key!=value`";
constexpr std::string_view swarmList = "JSON list of strings";
constexpr std::string_view duration = "duration, such as `2s`";
constexpr std::string_view probes = "number of probes";
constexpr std::string_view inMilliseconds = "milliseconds";
constexpr std::string_view rescheduling = "`off`, `on-node-failure`";
constexpr std::string_view scheduleForms =
    "duration of at least 5m (`1h`, `7d`, `daily`), cron fields (`30 2 * * *`, `@daily`), `off`";
constexpr std::string_view retentionForms =
    "comma-separated `PERIOD=COUNT` with `last`, `hourly`, `daily`, `weekly`, `monthly`, `yearly`";
constexpr std::string_view hookForms = "shell command, or JSON list of strings";

constexpr std::string_view policyEntries = "comma-separated peers with optional ports, `none`";
constexpr std::string_view hookAction = "`none`, or a hook's name";

// Of those who read all labels of their kind together, or as they are.
void readElsewhere(Reading&) {}
void readNodeElsewhere(std::string_view, std::string_view, NodeRules&) {}

constexpr Key keyTable[] = {
    {drover, containerLabel, "io.drover.constraint", Target::node, expression,
     "Constraints on node fields that the node must satisfy.", drover::readConstraint},
    {drover, containerLabel, "io.drover.constraint.soft", Target::node, expression,
     "Preferred constraints: nodes that satisfy the most preferences rank first.",
     drover::readSoftConstraint},
    {drover, containerLabel, "io.drover.affinity", Target::neighbor, expression,
     "Containers, images, networks or volumes that the node must have or, with `!=`, `notin` or "
     "`absent`, must not have.",
     drover::readAffinity},
    {drover, containerLabel, "io.drover.affinity.soft", Target::neighbor, expression,
     "Preferred affinities.", drover::readSoftAffinity},
    {drover, containerLabel, "io.drover.network", Target::none, "`cluster`, `host`",
     "The network of a container that specifies none: the cluster's default network, or the host's "
     "bridge (the default).",
     drover::readNetwork},
    {drover, containerLabel, "io.drover.names.unhealthy", Target::none, "`all`, `none`",
     "What a name resolves to when none of its containers is healthy: all running containers (the "
     "default), or none.",
     drover::readNamesUnhealthy},
    {drover, containerLabel, "io.drover.alias-of", Target::neighbor, "comma-separated services",
     "Makes the container's names resolve to other services: those of its project, or "
     "SERVICE.PROJECT. The container does not have to run.",
     drover::readAliasOf},
    {drover, containerLabel, "io.drover.external", Target::none, "addresses, or a host name",
     "Makes the container's names resolve to a host outside the cluster, such as `db.example.com`.",
     drover::readExternal},
    {drover, containerLabel, "io.drover.publish", Target::none, "`mesh`, `host`",
     "Whether ports are published on every node (the default), or only on the container's node.",
     drover::readPublish},
    {drover, containerLabel, "io.drover.publish.prefer", Target::none, "`local`, `any`",
     "Whether a node that runs a container of the service uses only local containers, or balances "
     "across all of them (the default).",
     drover::readPublishPrefer},
    {drover, containerLabel, "io.drover.publish.source", Target::none, "`any`, `nat`, `keep`",
     "With `any` (the default), the container sees its clients' addresses through every node. With "
     "`nat`, forwarded connections come from the forwarding node. With `keep`, only nodes that run "
     "a container of the service accept connections.",
     drover::readPublishSource},
    {drover, containerLabel, "io.drover.publish.balance", Target::none, "`random`, `source`",
     "How a container of the service is chosen for a new connection. With `source`, a client "
     "address reaches the same container through the same node until containers are added or "
     "removed.",
     drover::readPublishBalance},
    {drover, containerLabel, publishAllowLabel, Target::none,
     "comma-separated addresses and subnets, `all`, `none`",
     "The clients that may use the container's published ports, through any node. Default: the "
     "setting `publish_allow`.",
     readPublishAllow},
    {drover, containerLabel, policyFromLabel, Target::neighbor, policyEntries,
     "The containers that may connect to this one, such as `service=api 5432`; see [network "
     "policy](../guides/network-policy.md). It replaces the default of its networks.",
     readPolicyFrom},
    {drover, containerLabel, policyToLabel, Target::neighbor, policyEntries,
     "Where the container may connect, such as `service=db 5432, internet 443`.", readPolicyTo},
    {drover, containerLabel, policyModeLabel, Target::none, "`enforce`, `audit`",
     "With `audit`, the container's connections are recorded, and its `io.drover.policy.*` rules "
     "drop nothing.",
     readPolicyMode},
    {drover, containerLabel, "io.drover.lb.", Target::route, "`NAME.OPTION`",
     "Labels with the prefix `io.drover.lb.` make every node route HTTP requests to the container, "
     "such as `io.drover.lb.shop.host=shop.example.com`; see [load "
     "balancing](../guides/load-balancing.md).",
     readElsewhere},
    {drover, containerLabel, "io.drover.cron.", Target::none, "`OPTION`, `NAME.OPTION`",
     "Labels with the prefix `io.drover.cron.` run a command in the container, or a job service, "
     "on "
     "a schedule, such as `io.drover.cron.schedule=30 2 * * *`; see [scheduled "
     "jobs](../guides/cron.md).",
     readElsewhere},
    {drover, containerLabel, "io.drover.clone-of", Target::original, "container name",
     "Set by `docker drover container clone`. The clone has the routes of the original, and "
     "receives no requests until it is given a weight.",
     readElsewhere},
    {drover, containerLabel, "io.drover.preview", Target::none, "stack name",
     "Set on the tasks and networks of a [preview](../guides/builds.md#previews). The container is "
     "refused if "
     "its image would add routes or labels of drover. The network cannot reach the cloud's "
     "metadata service.",
     readElsewhere},
    {drover, containerLabel, "io.drover.preview.hosts", Target::none, "comma-separated host names",
     "Set on the tasks of a preview. The load balancer ignores their routes for any other host.",
     readElsewhere},
    {drover, containerLabel, "io.drover.host-config", Target::request, "JSON object",
     "For a service's containers: HostConfig fields that the service API lacks, such as "
     "`{\"Privileged\":true}`, `Devices`, `ShmSize`, `PidMode`.",
     drover::readHostConfig},
    {drover, containerLabel, "io.drover.depends-on", Target::neighbor, "comma-separated names",
     "For a service's containers: services, in the same stack or not, that must be running and "
     "healthy before the first task starts. Jobs must be complete.",
     drover::readDependsOn},
    {drover, containerLabel, "io.drover.data-files", Target::none,
     "comma-separated paths in the container",
     "For a stack's services: single files among the relative bind mounts that the service may "
     "write. Each is kept in a volume; see [stacks](../guides/stacks.md#relative-bind-mounts).",
     readElsewhere},
    {drover, containerLabel, "io.drover.files", Target::none, pairs,
     "Set by `docker drover stack deploy`. It names the local files that are merged into each "
     "volume of a relative bind mount.",
     readElsewhere},
    {drover, containerLabel, "io.drover.autoscale", Target::none, "`min=2, max=10, cpu=70`",
     "For a service's containers: scales the service between `min` and `max` tasks to keep their "
     "average `cpu` or `memory` use at this percentage; see [services](../guides/services.md).",
     drover::readAutoscale},
    {drover, containerLabel, "io.drover.task.sidekicks", Target::request, "JSON object",
     "For a service's containers: create requests, by name, for additional containers in each "
     "task; see [Rancher 1.x](../migrate/from-rancher-1.md).",
     drover::readHostConfig},
    {drover, containerLabel, "io.drover.scale", Target::none, "number, 1 or more",
     "Runs this many copies of the container. The additional copies are tasks of a service that "
     "uses the container as its template.",
     drover::readScale},
    {drover, containerLabel, "io.drover.update.canary", Target::none, "number of tasks",
     "For a service's containers: an update pauses once this many tasks are updated and healthy, "
     "until `docker service update` is run again.",
     drover::readCanary},
    {drover, containerLabel, updateOrderLabel, Target::none, "`stop-first`, `start-first`",
     "With `start-first`, the container that `docker compose up` replaces keeps serving until this "
     "one is ready. In a stack, it is the default of `deploy.update_config.order`.",
     readUpdateOrder},
    {drover, containerLabel, updateDeadlineLabel, Target::none, "duration, at least 1s",
     "How long an update waits for this container to become ready. The default is 10 minutes.",
     readUpdateDeadline},
    {drover, containerLabel, sharedDataLabel, Target::none, yesNo,
     "Allows `start-first` although both containers would write to the same volume or directory.",
     readSharedData},
    {drover, containerLabel, imageWatchLabel, Target::none, "duration, at least 1s",
     "For the containers of Compose and of services: how often to check the registry for a new "
     "image with the same tag.",
     readImageWatch},
    {drover, containerLabel, imageActionLabel, Target::none, "`update`, `notify`",
     "What a new image causes: an update, which is the default, or only the event "
     "`image-available`.",
     readImageAction},
    {drover, containerLabel, "io.drover.metadata", Target::none, "JSON object",
     "Service metadata that containers can read at `http://drover/`.", drover::readMetadata},
    {drover, containerLabel, metricsLabel, Target::none,
     "`PORT` or `PORT/PATH`, such as `9100/metrics`",
     "Lists the container as a Prometheus target, which is scraped through its node; see "
     "[monitoring](../guides/monitoring.md). The default path is `/metrics`.",
     checkMetricsEndpoint},
    {drover, containerLabel, externalDnsLabel, Target::none, "comma-separated host names, `false`",
     "Publishes these names in [external DNS](../guides/external-dns.md). With `false`, the host "
     "names of its routes are not published either.",
     checkExternalDns},
    {drover, containerLabel, "io.drover.node", Target::node, "name or ID",
     "The node to run the container on.", drover::readNode},
    {drover, containerLabel, "io.drover.whitelist", Target::node, "comma-separated names or IDs",
     "The nodes that may run the container.", drover::readWhitelist},
    {drover, containerLabel, "io.drover.strategy", Target::none, "`spread`, `binpack`, `random`",
     "Which eligible node to use: the least loaded, the most loaded, or a random one.",
     drover::readStrategy},
    {drover, containerLabel, "io.drover.spread-by", Target::node, "node label key",
     "Nodes with the same value form a failure domain. The containers of a service are spread "
     "across domains first, then across nodes.",
     drover::readSpreadBy},
    {drover, containerLabel, "io.drover.max-per-node", Target::none, "number, 1 or more",
     "Maximum number of containers of the same service on one node (of the same image, for a "
     "container without a service).",
     drover::readMaxPerNode},
    {drover, containerLabel, "io.drover.reserve", Target::none,
     "`cpus=0.5, memory=512m, pids=100, gpu=1`",
     "Resources to reserve instead of the container's limits (`--cpus`, `--memory-reservation` or "
     "`--memory`, `--pids-limit`, `--gpus`). Other names are resources that nodes declare with "
     "io.drover.resource.",
     drover::readReserve},
    {drover, containerLabel, "io.drover.bind", Target::none, "`here`, `any`",
     "Where the bind-mounted host directories exist: on the node that receives the request, or on "
     "every node. The default is `here`, unless the request names nodes or selects them by a "
     "Rancher or classic Swarm label.",
     drover::readBind},
    {drover, containerLabel, "io.drover.placement", Target::none, "`together`, `spread`",
     "With `together`, a Compose container goes to its project's node. With `spread`, it is placed "
     "like any other container. The setting `compose_placement` is the default.",
     drover::readPlacement},
    {drover, containerLabel, "io.drover.socket", Target::none, "`cluster`, `node`, `engine`",
     "What a mounted Docker socket shows: the whole cluster (the default), this node's containers "
     "and the cluster's services (the default for tasks and global containers), or the engine.",
     drover::readSocket},
    {drover, containerLabel, "io.drover.sidekicks", Target::sibling, "comma-separated services",
     "Services of the same project whose containers with the same number run on this container's "
     "node.",
     drover::readSidekicks},
    {drover, containerLabel, "io.drover.global", Target::none, yesNo,
     "Runs one on each eligible node, including nodes that join later.", drover::readGlobal},
    {drover, containerLabel, "io.drover.reschedule", Target::none, rescheduling,
     "Whether the container is rescheduled on another node when its node fails.",
     drover::readReschedule},
    {drover, containerLabel, "io.drover.fence", Target::none, "`strict`, `off`",
     "With `strict`, a node that is partitioned from the majority stops the container after "
     "`fence_after`, and only then is it rescheduled. It never runs twice, provided that droverd "
     "runs on that node and the container has no restart policy.",
     drover::readFence},
    {drover, containerLabel, "io.drover.volumes", Target::none, "`keep`, `empty`, `move`",
     "With `empty`, the container is rescheduled with new, empty volumes when its node fails or is "
     "drained, or when it is recreated because it is unhealthy. The old volumes are kept. A "
     "service's task may then also leave the node of its volumes. Intended for caches. With "
     "`move`, its named volumes move with it when its node is drained.",
     drover::readVolumes},
    {drover, containerLabel, "io.drover.snapshot.schedule", Target::none, scheduleForms,
     "When to take snapshots of the container's writable named volumes, its selected paths and its "
     "dump. Default: `off`, but `24h` for paths and dumps without a backup target.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.timezone", Target::none,
     "name, such as `Europe/Berlin`",
     "The time zone of the cron fields in all snapshot and backup labels. Default: `UTC`.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.paths", Target::none,
     "comma-separated mount points, `all`, `off`",
     "The bind mounts whose directories get snapshots and backups. `all` selects the writable "
     "ones, except files and system directories.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.exclude", Target::none,
     "comma-separated paths in the container, or names; `*` and `?` match within a name",
     "What the snapshots of these directories leave out, and a restore leaves alone.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.dump", Target::none,
     "`postgres`, `mysql`, `mariadb`, `mongodb`, a command, `off`",
     "Saves a dump of the container's database on the snapshot and backup schedules. A command "
     "writes the dump to standard output.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.dump-load", Target::none, hookForms,
     "Loads a dump from standard input in a restore drill. Default: the client of the database.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.dump-timeout", Target::none, "duration, 1s to 48h",
     "A dump that takes longer fails. Default: 6h.", readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.keep", Target::none, retentionForms,
     "How many snapshots to keep, as in `restic forget`. The newest, named and diverged snapshots "
     "never expire, and one that was taken by hand stays for at least a day. Default: "
     "`last=12,hourly=24,daily=7,weekly=4`.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.consistency", Target::none,
     "`pause`, `stop`, `none`",
     "With `pause`, a snapshot is like a power cut at one instant. With `stop`, the containers "
     "that write to the volume are stopped and started again (not for services). With `none`, "
     "files are copied while they run. Default: `pause`, or `none` without replicas.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.max-pause", Target::none, "duration, 100ms to 5m",
     "After this time the containers resume and the attempt fails. Default: 5s.", readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.group", Target::group, "name, `off`",
     "Volumes with the same group in one Compose project or stack, on any nodes, are snapshotted, "
     "backed up and rolled back together. The volumes that one container writes to are a group "
     "without this label; `off` takes a volume out of it.",
     readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.pre", Target::none, hookForms,
     "Runs in the container before each snapshot. If it fails, the snapshot fails.", readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.post", Target::none, hookForms,
     "Runs in the container after each snapshot, even after a failed one.", readElsewhere},
    {drover, containerLabel, "io.drover.snapshot.hook-timeout", Target::none,
     "duration, at least 1s",
     "Timeout of `io.drover.snapshot.pre` and `io.drover.snapshot.post`. Default: 5m.",
     readElsewhere},
    {drover, containerLabel, "io.drover.backup.target", Target::setting, "name",
     "The target (`docker drover backup target add`) to which the volumes are backed up.",
     readElsewhere},
    {drover, containerLabel, "io.drover.backup.schedule", Target::none, scheduleForms,
     "When to take a snapshot and copy it to the target. Default: `24h`.", readElsewhere},
    {drover, containerLabel, "io.drover.backup.keep", Target::none, retentionForms,
     "How many backups to keep. Default: `daily=7,weekly=4,monthly=12`.", readElsewhere},
    {drover, containerLabel, "io.drover.backup.verify", Target::none, scheduleForms,
     "When to read a thirtieth of the data on the target, a different part each time, and to "
     "repair damaged backups. Default: `24h`.",
     readElsewhere},
    {drover, containerLabel, "io.drover.backup.drill", Target::none, scheduleForms,
     "When to restore the newest backup to scratch volumes, and to test a copy of the container on "
     "them without a network. Default: `off`.",
     readElsewhere},
    {drover, containerLabel, "io.drover.backup.drill-command", Target::none, hookForms,
     "Runs in that copy, repeatedly, until it succeeds. Default: the container's health check.",
     readElsewhere},
    {drover, containerLabel, "io.drover.backup.drill-timeout", Target::none, "duration, 1s to 24h",
     "The drill fails if the command has not succeeded this long after the copy's start. Default: "
     "5m.",
     readElsewhere},
    {drover, containerLabel, "io.drover.replica.count", Target::none, "number, 0 to 3",
     "Number of replicas of each volume, in different zones if possible. With `0`, snapshots read "
     "the volume directly, which rules out `pause` and failover. Default: 1 once any snapshot, "
     "backup, replica or failover label other than a hook is set.",
     readElsewhere},
    {drover, containerLabel, "io.drover.replica.constraint", Target::node, expression,
     "The nodes that may hold replicas, in the syntax of `io.drover.constraint`.", readElsewhere},
    {drover, containerLabel, "io.drover.replica.interval", Target::none, "duration, at least 15s",
     "Time between syncs of the replicas. Default: 1m with failover; otherwise replicas are synced "
     "only for snapshots.",
     readElsewhere},
    {drover, containerLabel, "io.drover.failover.max-loss", Target::none, "duration, `off`",
     "When its node fails, the container is started on a replica if that loses at most this much "
     "of its latest writes. At least twice `io.drover.replica.interval`. Implies "
     "`io.drover.volumes=move`, `io.drover.reschedule=on-node-failure` and "
     "`io.drover.fence=strict`. Default: `off`.",
     readElsewhere},
    {drover, containerLabel, "io.drover.rebalance", Target::none, yesNo,
     "Whether the container may be moved when nodes are loaded unevenly. Containers with local "
     "volumes are never moved.",
     drover::readRebalance},
    {drover, containerLabel, "io.drover.health.http", Target::none,
     "`PORT/PATH`, such as `8080/healthz`",
     "Nodes probe this HTTP endpoint. The container is healthy if the response has an expected "
     "status.",
     drover::readHealthHttp},
    {drover, containerLabel, "io.drover.health.tcp", Target::none, "port",
     "Nodes probe this TCP port. The container is healthy if it accepts connections.",
     drover::readHealthTcp},
    {drover, containerLabel, "io.drover.health.interval", Target::none, duration,
     "Time between probes. Default: 2s.", drover::readHealthInterval},
    {drover, containerLabel, "io.drover.health.timeout", Target::none, duration,
     "Timeout of a probe. Default: 2s.", drover::readHealthTimeout},
    {drover, containerLabel, "io.drover.health.healthy-after", Target::none, probes,
     "Consecutive successful probes needed to become healthy. Default: 1.",
     drover::readHealthyAfter},
    {drover, containerLabel, "io.drover.health.unhealthy-after", Target::none, probes,
     "Consecutive failed probes needed to become unhealthy. Default: 3.",
     drover::readUnhealthyAfter},
    {drover, containerLabel, "io.drover.health.start-period", Target::none, duration,
     "Time after the start during which failed probes do not count, unless the container has "
     "already been healthy. Default: 60s.",
     drover::readStartPeriod},
    {drover, containerLabel, "io.drover.health.observers", Target::none, "number, 1 to 9",
     "Number of nodes that probe the container, including its own. A majority of them must agree. "
     "Default: 3.",
     drover::readObservers},
    {drover, containerLabel, "io.drover.health.expect", Target::none,
     "statuses, such as `200, 300-399`", "HTTP statuses that count as healthy. Default: `200-399`.",
     drover::readExpect},
    {drover, containerLabel, "io.drover.health.host", Target::none, "host name",
     "The `Host` header of the probe.", drover::readHealthHost},
    {drover, containerLabel, "io.drover.health.header", Target::none, "`NAME: VALUE`, one per line",
     "Additional headers of the probe.", drover::readHealthHeader},
    {drover, containerLabel, "io.drover.health.action", Target::none,
     "`none`, `restart`, `recreate`",
     "Action when the container is unhealthy, according to these probes or to Docker's health "
     "check. Default: `none`.",
     drover::readHealthAction},
    {drover, containerLabel, "io.drover.health.quorum", Target::none, "number of containers",
     "The action is taken only while at least this many containers of the service are healthy.",
     drover::readHealthQuorum},
    {drover, containerLabel, "io.drover.drain-timeout", Target::none, duration,
     "Maximum time for open connections to finish before the container is stopped; new connections "
     "go to other containers. Default: 2s for service tasks, 10s for other containers, and 0s "
     "for unhealthy ones.",
     drover::readDrain},
    {drover, containerLabel, "io.drover.on.died", Target::setting, hookAction,
     "The hook (setting `hooks`) to notify when this container dies, instead of the hooks that "
     "subscribe to the event. Any other value is passed on to those hooks.",
     readElsewhere},
    {drover, containerLabel, "io.drover.on.oom", Target::setting, hookAction,
     "The hook to notify when the container runs out of memory.", readElsewhere},
    {drover, containerLabel, "io.drover.on.unhealthy", Target::setting, hookAction,
     "The hook to notify when the container becomes unhealthy.", readElsewhere},
    {drover, containerLabel, "io.drover.on.healed", Target::setting, hookAction,
     "The hook to notify when the container is rescheduled after the loss of its node.",
     readElsewhere},
    {drover, containerLabel, "io.drover.link.env", Target::none, yesNo,
     "Whether links (`--link db:store`) also set environment variables, as on an engine's default "
     "bridge: `STORE_PORT`, `STORE_PORT_5432_TCP_ADDR`, `STORE_ENV_...`.",
     drover::readLinkEnvironment},
    {drover, containerLabel, "io.drover.lock", Target::none, yesNo,
     "Rejects removal of the container, and excludes it from prune. Also valid on a service or a "
     "volume.",
     drover::readProtection},
    {drover, containerLabel, "io.drover.system", Target::none, yesNo,
     "Locks the container, rejects stop, kill, pause, rename and update, and hides it from lists. "
     "Also valid on a service.",
     drover::readProtection},
    {drover, containerLabel, "io.drover.protected", Target::none, yesNo,
     "Users other than admins can only view the container and the rest of its project or stack; "
     "see [the allow-list](allow-list.md). Also valid on other objects.",
     drover::readProtection},
    {drover, containerLabel, "io.drover.explain", Target::none, yesNo,
     "Whether `Warnings` in the create response name the chosen node and the reason.",
     drover::readExplain},

    {rancher, containerLabel, "io.rancher.scheduler.affinity:host_label", Target::node, pairs,
     "The host must have all of these labels.", rancher::readHostLabels<Op::is, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:host_label_ne", Target::node, pairs,
     "The host must have none of these labels.", rancher::readHostLabels<Op::isNot, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:host_label_soft", Target::node, pairs,
     "The host should have these labels.", rancher::readHostLabels<Op::is, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:host_label_soft_ne", Target::node,
     pairs, "The host should have none of these labels.", rancher::readHostLabels<Op::isNot, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_label", Target::neighbor,
     pairs, "Containers on the host must have all of these labels.",
     rancher::readContainerLabels<Op::is, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_label_ne", Target::neighbor,
     pairs, "No container on the host may have one of these labels.",
     rancher::readContainerLabels<Op::isNot, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_label_soft",
     Target::neighbor, pairs, "Containers on the host should have these labels.",
     rancher::readContainerLabels<Op::is, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_label_soft_ne",
     Target::neighbor, pairs, "No container on the host should have one of these labels.",
     rancher::readContainerLabels<Op::isNot, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container", Target::neighbor,
     containers, "These containers must be on the host.", rancher::readContainers<Op::is, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_ne", Target::neighbor,
     containers, "None of these containers may be on the host.",
     rancher::readContainers<Op::isNot, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_soft", Target::neighbor,
     containers, "These containers should be on the host.", rancher::readContainers<Op::is, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_soft_ne", Target::neighbor,
     containers, "None of these containers should be on the host.",
     rancher::readContainers<Op::isNot, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:volumes", Target::neighbor,
     "comma-separated volumes", "Runs the container on the node that has these volumes.",
     rancher::readVolumes},
    {rancher, containerLabel, "io.rancher.scheduler.global", Target::none, "`true`",
     "Same as io.drover.global.", rancher::readGlobal},
    {rancher, containerLabel, "io.rancher.sidekicks", Target::sibling, "comma-separated services",
     "Same as io.drover.sidekicks.", rancher::readSidekicks},
    {rancher, containerLabel, "io.rancher.service.selector.link", Target::neighbor, selector,
     "Links the services with matching labels to this service.", rancher::readLinkSelector},
    {rancher, containerLabel, "io.rancher.service.selector.container", Target::neighbor, selector,
     "Adds the containers with matching labels to this service.", rancher::readContainerSelector},
    {rancher, containerLabel, rancherDnsLabel, Target::none, "`always`, `auto`, `never`",
     "Publishes SERVICE.STACK.ENVIRONMENT in each DNS zone; with `auto`, only if the service "
     "publishes a port.",
     readElsewhere},
    {rancher, containerLabel, rancherDnsTemplateLabel, Target::none,
     "text with `%{{service_name}}`, `%{{stack_name}}`, `%{{environment_name}}`",
     "The name to publish in each DNS zone, without the zone.", readElsewhere},
    {rancher, containerLabel, "io.rancher.health_check.port", Target::none, "port",
     "Same as io.drover.health.tcp; with `request_line`, same as io.drover.health.http.",
     rancher::readHealthPort},
    {rancher, containerLabel, "io.rancher.health_check.request_line", Target::none,
     "`GET /healthz HTTP/1.0`", "The HTTP request line of the probe.", rancher::readRequestLine},
    {rancher, containerLabel, "io.rancher.health_check.interval", Target::none, inMilliseconds,
     "Same as io.drover.health.interval.", rancher::readHealthInterval},
    {rancher, containerLabel, "io.rancher.health_check.response_timeout", Target::none,
     inMilliseconds, "Same as io.drover.health.timeout.", rancher::readResponseTimeout},
    {rancher, containerLabel, "io.rancher.health_check.healthy_threshold", Target::none, probes,
     "Same as io.drover.health.healthy-after. Default: 2.", rancher::readHealthyThreshold},
    {rancher, containerLabel, "io.rancher.health_check.unhealthy_threshold", Target::none, probes,
     "Same as io.drover.health.unhealthy-after.", rancher::readUnhealthyThreshold},
    {rancher, containerLabel, "io.rancher.health_check.initializing_timeout", Target::none,
     inMilliseconds, "Same as io.drover.health.start-period.", rancher::readInitializingTimeout},
    {rancher, containerLabel, "io.rancher.health_check.reinitializing_timeout", Target::none,
     inMilliseconds,
     "Same as io.drover.health.start-period. If both timeouts are set, the longer one applies.",
     rancher::readReinitializingTimeout},
    {rancher, containerLabel, "io.rancher.health_check.strategy", Target::none,
     "`none`, `recreate`, `recreateOnQuorum`",
     "Same as io.drover.health.action. Default: `recreate`.", rancher::readHealthStrategy},
    {rancher, containerLabel, "io.rancher.health_check.quorum", Target::none,
     "number of containers", "Same as io.drover.health.quorum.", rancher::readHealthQuorum},
    {rancher, containerLabel, "io.rancher.container.pull_image", Target::none, "`always`",
     "The image is pulled before each create.", rancher::readPullImage},
    {rancher, containerLabel, "io.rancher.container.system", Target::none, "`true`",
     "Same as io.drover.system.", readElsewhere},
    {rancher, containerLabel, "io.rancher.container.start_once", Target::none, "`true`",
     "The container is not restarted after it exits with status 0.", rancher::readStartOnce},
    {rancher, containerLabel, "io.rancher.container.hostname_override", Target::none,
     "`container_name`", "Uses the container's name as its host name.", rancher::readHostname},
    {rancher, containerLabel, "io.rancher.container.network", Target::none, "`true`",
     "Same as io.drover.network=cluster.", rancher::readNetwork},
    {rancher, containerLabel, "io.rancher.container.requested_ip", Target::none,
     "comma-separated addresses", "Assigns the first of these addresses that is free.",
     rancher::readRequestedIp},
    {rancher, containerLabel, "io.rancher.container.dns", Target::none, "`true`, `false`",
     "Whether the container uses the cluster's DNS, even on the host network.", rancher::readDns},
    {rancher, containerLabel, "io.rancher.container.dns.priority", Target::none,
     "`service_last`, `none`", "Puts the cluster's search domains after the host's, or omits them.",
     rancher::readDnsPriority},
    {rancher, containerLabel, "io.rancher.container.volume_cleanup_strategy", Target::none,
     "`none`, `unnamed`, `all`",
     "Which volumes are removed with the container, if no other container mounts them.",
     rancher::readVolumeCleanup},

    {swarm, containerLabel, "com.docker.swarm.constraints", Target::node, swarmList,
     "Constraints, such as `[\"region==eu\"]`.", swarm::readConstraints},
    {swarm, containerLabel, "com.docker.swarm.affinities", Target::neighbor, swarmList,
     "Affinities, such as `[\"container!=web*\"]`.", swarm::readAffinities},
    {swarm, containerLabel, "com.docker.swarm.reschedule-policies", Target::none, swarmList,
     "Same as io.drover.reschedule, written as `[\"on-node-failure\"]`.", swarm::readReschedules},
    {swarm, containerLabel, "com.docker.swarm.whitelists", Target::node, swarmList,
     "The nodes that may run the container, such as `[\"node==db-1|db-2\"]`.",
     swarm::readWhitelists},
    {swarm, environment, "constraint:", Target::node, swarmOne,
     "A constraint. Keys: `node`, `storagedriver`, `kernelversion`, `operatingsystem`, `ostype`, "
     "or a label of the node or its engine. `~` before the value makes it a preference; `/re/` and "
     "`*` are understood.",
     swarm::readConstraint},
    {swarm, environment, "affinity:", Target::neighbor, swarmOne,
     "An affinity. Keys: `container`, `image`, or a label of containers (also as Rancher's "
     "`container_label:key`).",
     swarm::readAffinity},
    {swarm, environment, "reschedule:", Target::none, rescheduling, "Same as io.drover.reschedule.",
     swarm::readReschedule},
    {swarm, environment, "whitelist:", Target::node, "`node==a\\|b`",
     "The nodes that may run the container.", swarm::readWhitelist},

    {drover, nodeLabel, "io.drover.zone", Target::none, "text",
     "The node's failure domain, `node.zone`.", nullptr, node::readZone},
    {drover, nodeLabel, "io.drover.pool", Target::none, "name",
     "The pool that created the node. droverd sets it.", nullptr,
     [](std::string_view, std::string_view, NodeRules&) {}},
    {drover, nodeLabel, "io.drover.pool.instance", Target::none, "name",
     "The node's instance in its pool. droverd sets it.", nullptr,
     [](std::string_view, std::string_view, NodeRules&) {}},
    {drover, nodeLabel, "io.drover.environment", Target::none, "name",
     "The environment that the node belongs to; `default` without the label. Only admins can "
     "change it, and only while the node is empty.",
     nullptr, [](std::string_view, std::string_view, NodeRules&) {}},
    {drover, nodeLabel, builderLabel, Target::none, yesNo,
     "The images of stacks from Git are built on such a node, if one is available.", nullptr,
     [](std::string_view, std::string_view value, NodeRules&) { labels::yesOrNo(value); }},
    {drover, nodeLabel, "io.drover.slots", Target::none, "number",
     "Maximum number of containers on the node.", nullptr, node::readSlots},
    {drover, nodeLabel, "io.drover.lost-after", Target::none, "duration of at most `24h`",
     "How long the node must be down before its containers and volumes fail over. It waits as long "
     "before it stops its own fenced containers.",
     nullptr, node::readLostAfter},
    {drover, nodeLabel, "io.drover.overcommit", Target::none, "number, such as `0.2`",
     "The fraction by which reservations of CPU, memory and PIDs may exceed the node's capacity. A "
     "negative value holds capacity back.",
     nullptr, node::readOvercommit},
    {drover, nodeLabel, "io.drover.resource.", Target::none, "number",
     "The amount of this resource that the node has: `io.drover.resource.gpu=4`.", nullptr,
     node::readResource},
    {drover, nodeLabel, "io.drover.require-any", Target::none,
     "comma-separated `key` or `key=value`",
     "Only containers with at least one of these labels may run on the node.", nullptr,
     node::readRequireAny},
    {drover, nodeLabel, "io.drover.publish-ips", Target::none, "comma-separated addresses",
     "Ports are published on one of these addresses. All ports of a container use the same "
     "address.",
     nullptr, node::readIps},
    {drover, nodeLabel, publicIpLabel, Target::none, "comma-separated addresses, `none`",
     "The node's addresses in external DNS. The default is its advertised address.", nullptr,
     readNodeElsewhere},
    {rancher, nodeLabel, rancherPublicIpLabel, Target::none, "address",
     "Same as io.drover.public-ip.", nullptr, readNodeElsewhere},
    {rancher, nodeLabel, rancherHostDnsLabel, Target::none, yesNo,
     "`false` is the same as io.drover.public-ip=none.", nullptr, readNodeElsewhere},
    {rancher, nodeLabel, "io.rancher.host.zone", Target::none, "text", "Same as io.drover.zone.",
     nullptr, node::readZone},
    {rancher, nodeLabel, "io.rancher.scheduler.require_any", Target::none,
     "comma-separated `key` or `key=value`", "Same as io.drover.require-any.", nullptr,
     node::readRequireAny},
    {rancher, nodeLabel, "io.rancher.scheduler.ips", Target::none, "comma-separated addresses",
     "Same as io.drover.publish-ips.", nullptr, node::readIps},
    {swarm, nodeLabel, "zone", Target::none, "text", "Same as io.drover.zone.", nullptr,
     node::readZone},
    {swarm, nodeLabel, "containerslots", Target::none, "number",
     "Same as io.drover.slots, as an engine label. A value that is not a number has no effect.",
     nullptr, node::readSlots},
};

}  // namespace

std::span<const Key> keys() {
  return keyTable;
}

const Key* findKey(std::string_view name, Where where) {
  name = currentKey(name);
  for (const Key& key : keyTable) {
    if (key.where != where) continue;
    bool hasMore = key.name.ends_with(':') || key.name.ends_with('.');
    if (key.name == name || (hasMore && name.starts_with(key.name))) return &key;
    if (key.dialect == Dialect::rancher && equalIgnoringCase(key.name, name)) return &key;
  }
  return nullptr;
}

Target targetOf(std::string_view name) {
  if (const Key* key = findKey(name, containerLabel)) return key->target;
  if (const ObjectKey* key = findObjectKey(name)) return key->target;
  for (std::string_view each : {"traefik.", "io.rancher.lb_", "io.rancher.loadbalancer."}) {
    if (name.starts_with(each)) return Target::route;
  }
  return Target::undeclared;
}

std::vector<std::string> keyNames() {
  std::vector<std::string> names;
  for (const Key& key : keyTable) {
    if (key.where != Where::nodeLabel) names.emplace_back(key.name);
  }
  return names;
}

std::string nearestKey(std::string_view name, std::string_view prefix, Where where) {
  std::vector<std::string> known;
  for (const Key& key : keyTable) {
    if (key.where == where && key.name.starts_with(prefix)) known.emplace_back(key.name);
  }
  return base::nearest(name, known);
}

std::string keyLine() {
  std::string line;
  std::string_view open;  // the prefix whose braces are not closed yet
  for (const std::string& name : keyNames()) {
    std::string_view prefix;
    for (std::string_view each :
         {"io.drover.", "io.rancher.scheduler.affinity:", "io.rancher.", "com.docker.swarm."}) {
      if (prefix.empty() && name.starts_with(each)) prefix = each;
    }
    bool goesOn = !prefix.empty() && prefix == open;
    if (!goesOn && !open.empty()) line += "}";
    if (!line.empty()) line += goesOn ? ", " : " ";
    if (!goesOn && !prefix.empty()) line.append(prefix).append("{");
    line.append(name, prefix.size());
    open = prefix;
  }
  return open.empty() ? line : line + "}";
}

}  // namespace labels
