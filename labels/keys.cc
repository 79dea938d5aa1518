#include "labels/keys.h"

#include "base/spelling.h"
#include "labels/drover_labels.h"
#include "labels/health_labels.h"
#include "labels/node_labels.h"
#include "labels/rancher_labels.h"
#include "labels/swarm_labels.h"
#include "labels/text.h"

namespace labels {
namespace {

using enum Dialect;
using enum Where;
using Op = Rule::Op;

constexpr std::string_view expression = "terms, separated by commas";
constexpr std::string_view yesNo = "`true`, `false`";
constexpr std::string_view pairs = "`key=value`, several with commas";
constexpr std::string_view containers = "names or ids, separated by commas";
constexpr std::string_view selector = "`k=v`, `k!=v`, `k`, `k in (a, b)`, `k notin (a, b)`, commas";
constexpr std::string_view swarmOne = "`key==value`, `key!=value`";
constexpr std::string_view swarmList = "JSON list of strings";
constexpr std::string_view duration = "duration, as `2s`";
constexpr std::string_view probes = "number of probes";
constexpr std::string_view inMilliseconds = "milliseconds";
constexpr std::string_view rescheduling = "`off`, `on-node-failure`";

constexpr std::string_view hookAction = "`none`, or a hook's name";

// Of those who read all labels of their kind together, or as they are.
void readElsewhere(Reading&) {}

constexpr Key keyTable[] = {
    {drover, containerLabel, "io.drover.constraint", expression,
     "What the node must be: terms on the fields of nodes.", drover::readConstraint},
    {drover, containerLabel, "io.drover.constraint.soft", expression,
     "The same as a preference: nodes that meet most preferences come first.",
     drover::readSoftConstraint},
    {drover, containerLabel, "io.drover.affinity", expression,
     "What the node must have or, with `!=`, `notin` or `absent`, must not have.",
     drover::readAffinity},
    {drover, containerLabel, "io.drover.affinity.soft", expression, "The same as a preference.",
     drover::readSoftAffinity},
    {drover, containerLabel, "io.drover.network", "`cluster`, `host`",
     "Whether it is on the cluster's default network if it asks for none, or on its host's bridge "
     "(the default).",
     drover::readNetwork},
    {drover, containerLabel, "io.drover.names.unhealthy", "`all`, `none`",
     "What a name means when no container of that name is healthy: all that run (the default), or "
     "none.",
     drover::readNamesUnhealthy},
    {drover, containerLabel, "io.drover.alias-of", "services, separated by commas",
     "What its names mean instead of itself: services of its project, or SERVICE.PROJECT. It need "
     "not run.",
     drover::readAliasOf},
    {drover, containerLabel, "io.drover.external", "addresses, or a name",
     "The same for what runs outside of the cluster, as in `db.example.com`.",
     drover::readExternal},
    {drover, containerLabel, "io.drover.publish", "`mesh`, `host`",
     "Whether its published ports answer on every node (the default), or on its own alone.",
     drover::readPublish},
    {drover, containerLabel, "io.drover.publish.prefer", "`local`, `any`",
     "Whether a node that runs one of its service answers by that alone, or by all in turn (the "
     "default).",
     drover::readPublishPrefer},
    {drover, containerLabel, "io.drover.publish.source", "`keep`, `any`",
     "With `keep` it sees the addresses of its clients; then only nodes that run one of its "
     "service "
     "answer.",
     drover::readPublishSource},
    {drover, containerLabel, "io.drover.publish.balance", "`random`, `source`",
     "Which container of its service a new connection meets. With `source` a client, by its "
     "address, meets the same one again at the same node, as long as none comes or goes.",
     drover::readPublishBalance},
    {drover, containerLabel, "io.drover.lb.", "`NAME.OPTION`",
     "Labels that begin with `io.drover.lb.` have every node send it requests by HTTP, as "
     "`io.drover.lb.shop.host=shop.example.com`; see [balancing](design/balancing.md).",
     readElsewhere},
    {drover, containerLabel, "io.drover.clone-of", "name of a container",
     "Set by `POST /containers/NAME/clone`: it has the routes of that container, and gets no "
     "requests until it is given a weight.",
     readElsewhere},
    {drover, containerLabel, "io.drover.host-config", "JSON object",
     "Of a service's containers: members of HostConfig that services have no words for, such as "
     "`{\"Privileged\":true}`, `Devices`, `ShmSize`, `PidMode`.",
     drover::readHostConfig},
    {drover, containerLabel, "io.drover.depends-on", "names, separated by commas",
     "Of a service's containers: the services of its stack, or any others, that have to run, and "
     "be "
     "healthy, before its first task starts. Jobs have to be complete.",
     drover::readDependsOn},
    {drover, containerLabel, "io.drover.autoscale", "`min=2, max=10, cpu=70`",
     "Of a service's containers: between which numbers of tasks it chooses by itself, so that they "
     "use this share of their CPU or `memory`, in percent, on average; see "
     "[services](design/services.md).",
     drover::readAutoscale},
    {drover, containerLabel, "io.drover.task.sidekicks", "JSON object",
     "Of a service's containers: create requests, by name, of further containers that each task "
     "has; "
     "see [services](design/services.md#ranchers-forms).",
     drover::readHostConfig},
    {drover, containerLabel, "io.drover.scale", "number, 1 or more",
     "So many like it run: the others are tasks of a service, of which it is the template.",
     drover::readScale},
    {drover, containerLabel, "io.drover.update.canary", "number of tasks",
     "Of a service's containers: an update stops when so many are new and run well, until `docker "
     "service update` is called again.",
     drover::readCanary},
    {drover, containerLabel, "io.drover.image.watch", "duration, 1 s or more",
     "Of a service's containers: how often to look whether the registry has another image by that "
     "name. If it has, the service is updated.",
     drover::readImageWatch},
    {drover, containerLabel, "io.drover.metadata", "JSON object",
     "What its service tells of itself to containers that ask `http://drover/`.",
     drover::readMetadata},
    {drover, containerLabel, "io.drover.node", "name or id", "The node it runs on.",
     drover::readNode},
    {drover, containerLabel, "io.drover.whitelist", "names or ids, separated by commas",
     "The nodes it may run on.", drover::readWhitelist},
    {drover, containerLabel, "io.drover.strategy", "`spread`, `binpack`, `random`",
     "Which of the possible nodes to use: the emptiest, the fullest, or any.",
     drover::readStrategy},
    {drover, containerLabel, "io.drover.spread-by", "key of a node label",
     "Nodes with the same value fail together: the containers of a service are spread over the "
     "values first, then over nodes.",
     drover::readSpreadBy},
    {drover, containerLabel, "io.drover.max-per-node", "number, 1 or more",
     "How many containers of its service (of its image, if it is of no service) a node may have.",
     drover::readMaxPerNode},
    {drover, containerLabel, "io.drover.reserve", "`cpus=0.5, memory=512m, pids=100, gpu=1`",
     "What to reserve for it instead of its limits (`--cpus`, `--memory-reservation` or "
     "`--memory`, `--pids-limit`, `--gpus`). Other names are resources that nodes declare with "
     "io.drover.resource.",
     drover::readReserve},
    {drover, containerLabel, "io.drover.bind", "`here`, `any`",
     "Where directories of the host that it mounts are: on the node that is asked (the default, "
     "unless the request names nodes, or asks for a label of theirs as Rancher and classic Swarm "
     "do), or on every node.",
     drover::readBind},
    {drover, containerLabel, "io.drover.placement", "`together`, `spread`",
     "With `together`, a Compose container goes to its project's node. With `spread`, it is placed "
     "like any other container. The setting `compose_placement` is the default.",
     drover::readPlacement},
    {drover, containerLabel, "io.drover.socket", "`cluster`, `node`, `engine`",
     "What a mounted Docker socket shows: the whole cluster (the default), this node's containers "
     "and the cluster's services (the default for tasks and global containers), or the engine.",
     drover::readSocket},
    {drover, containerLabel, "io.drover.sidekicks", "services, separated by commas",
     "Services of its project whose containers of the same number run on its node.",
     drover::readSidekicks},
    {drover, containerLabel, "io.drover.global", yesNo,
     "Runs one on each eligible node, including nodes that join later.", drover::readGlobal},
    {drover, containerLabel, "io.drover.reschedule", rescheduling,
     "Whether it is created again on another node when its node fails.", drover::readReschedule},
    {drover, containerLabel, "io.drover.fence", "`strict`, `off`",
     "With `strict` a node that is cut off from most others stops it after `fence_after`, and only "
     "then it is created again elsewhere. So it never runs twice, as long as droverd runs on that "
     "node and the container has no restart policy.",
     drover::readFence},
    {drover, containerLabel, "io.drover.volumes", "`keep`, `empty`",
     "With `empty` it is created again elsewhere, with new, empty volumes, when its node fails or "
     "is drained, or when it is recreated for bad health. The old volumes stay. For caches. "
     "A service's task then also leaves the node of its volumes.",
     drover::readVolumes},
    {drover, containerLabel, "io.drover.rebalance", yesNo,
     "Whether it may be moved when nodes are loaded unevenly; never with local volumes.",
     drover::readRebalance},
    {drover, containerLabel, "io.drover.health.http", "`PORT/PATH`, as `8080/healthz`",
     "Nodes ask the container for this, and it is healthy if the answer says so.",
     drover::readHealthHttp},
    {drover, containerLabel, "io.drover.health.tcp", "port",
     "The same for any server: it is healthy if it accepts connections.", drover::readHealthTcp},
    {drover, containerLabel, "io.drover.health.interval", duration,
     "How often it is asked; 2s unless given.", drover::readHealthInterval},
    {drover, containerLabel, "io.drover.health.timeout", duration,
     "How long an answer may take; 2s unless given.", drover::readHealthTimeout},
    {drover, containerLabel, "io.drover.health.healthy-after", probes,
     "How many in a row must pass until it is healthy; 1 unless given.", drover::readHealthyAfter},
    {drover, containerLabel, "io.drover.health.unhealthy-after", probes,
     "How many in a row must fail until it is unhealthy; 3 unless given.",
     drover::readUnhealthyAfter},
    {drover, containerLabel, "io.drover.health.start-period", duration,
     "For so long after its start it is not unhealthy, unless it was healthy before; 60s unless "
     "given.",
     drover::readStartPeriod},
    {drover, containerLabel, "io.drover.health.observers", "number, 1 to 9",
     "How many nodes ask it, its own among them; most of them have to agree. 3 unless given.",
     drover::readObservers},
    {drover, containerLabel, "io.drover.health.expect", "statuses, as `200, 300-399`",
     "Which answers by HTTP are good; `200-399` unless given.", drover::readExpect},
    {drover, containerLabel, "io.drover.health.host", "host name",
     "The header `Host` of the request.", drover::readHealthHost},
    {drover, containerLabel, "io.drover.health.header", "`NAME: VALUE`, one a line",
     "More headers of the request.", drover::readHealthHeader},
    {drover, containerLabel, "io.drover.health.action", "`none`, `restart`, `recreate`",
     "What to do when it is unhealthy, be it by these checks or by Docker's healthcheck; `none` "
     "unless given.",
     drover::readHealthAction},
    {drover, containerLabel, "io.drover.health.quorum", "number of containers",
     "That is done only while so many of its service are healthy.", drover::readHealthQuorum},
    {drover, containerLabel, "io.drover.drain-timeout", duration,
     "For how long at most its clients may end their connections before it is stopped: 2s for "
     "tasks of services and 10s for others, unless it is unhealthy. New ones go elsewhere "
     "meanwhile.",
     drover::readDrain},
    {drover, containerLabel, "io.drover.drain", duration, "Alias of `io.drover.drain-timeout`.",
     drover::readDrain},
    {drover, containerLabel, "io.drover.on.died", hookAction,
     "Which of the `hooks` is told when this container has died, instead of those that ask for the "
     "event. Any other text is handed on to them.",
     readElsewhere},
    {drover, containerLabel, "io.drover.on.oom", hookAction,
     "The same for when it ran out of memory.", readElsewhere},
    {drover, containerLabel, "io.drover.on.unhealthy", hookAction,
     "The same for when it is unhealthy.", readElsewhere},
    {drover, containerLabel, "io.drover.on.healed", hookAction,
     "The same for when it runs on another node, since its own is lost.", readElsewhere},
    {drover, containerLabel, "io.drover.link.env", yesNo,
     "Whether its links (`--link db:store`) are told of in its environment, too, as on an engine's "
     "default bridge: `STORE_PORT`, `STORE_PORT_5432_TCP_ADDR`, `STORE_ENV_...`.",
     drover::readLinkEnvironment},
    {drover, containerLabel, "io.drover.lock", yesNo,
     "Rejects removal of the container, and excludes it from prune. Also valid on a service or a "
     "volume.",
     drover::readProtection},
    {drover, containerLabel, "io.drover.system", yesNo,
     "Locks the container, rejects stop, kill, pause, rename and update, and hides it from lists. "
     "Also valid on a service.",
     drover::readProtection},
    {drover, containerLabel, "io.drover.explain", yesNo,
     "Whether `Warnings` in the answer name the chosen node and the reason.", drover::readExplain},

    {rancher, containerLabel, "io.rancher.scheduler.affinity:host_label", pairs,
     "The host must have all of these labels.", rancher::readHostLabels<Op::is, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:host_label_ne", pairs,
     "The host must have none of these labels.", rancher::readHostLabels<Op::isNot, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:host_label_soft", pairs,
     "The host should have these labels.", rancher::readHostLabels<Op::is, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:host_label_soft_ne", pairs,
     "The host should have none of these labels.", rancher::readHostLabels<Op::isNot, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_label", pairs,
     "Containers on the host must have all of these labels.",
     rancher::readContainerLabels<Op::is, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_label_ne", pairs,
     "No container on the host may have one of these labels.",
     rancher::readContainerLabels<Op::isNot, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_label_soft", pairs,
     "Containers on the host should have these labels.",
     rancher::readContainerLabels<Op::is, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_label_soft_ne", pairs,
     "No container on the host should have one of these labels.",
     rancher::readContainerLabels<Op::isNot, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container", containers,
     "These containers must be on the host.", rancher::readContainers<Op::is, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_ne", containers,
     "None of these containers may be on the host.", rancher::readContainers<Op::isNot, false>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_soft", containers,
     "These containers should be on the host.", rancher::readContainers<Op::is, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:container_soft_ne", containers,
     "None of these containers should be on the host.", rancher::readContainers<Op::isNot, true>},
    {rancher, containerLabel, "io.rancher.scheduler.affinity:volumes", "volumes, with commas",
     "It runs where these volumes are.", rancher::readVolumes},
    {rancher, containerLabel, "io.rancher.scheduler.global", "`true`", "As io.drover.global.",
     rancher::readGlobal},
    {rancher, containerLabel, "io.rancher.sidekicks", "services, separated by commas",
     "As io.drover.sidekicks.", rancher::readSidekicks},
    {rancher, containerLabel, "io.rancher.service.selector.link", selector,
     "Services whose labels match are linked to it.", rancher::readLinkSelector},
    {rancher, containerLabel, "io.rancher.service.selector.container", selector,
     "Containers whose labels match belong to its service.", rancher::readContainerSelector},
    {rancher, containerLabel, "io.rancher.health_check.port", "port",
     "As io.drover.health.tcp; with `request_line` as io.drover.health.http.",
     rancher::readHealthPort},
    {rancher, containerLabel, "io.rancher.health_check.request_line", "`GET /healthz HTTP/1.0`",
     "What is asked for by HTTP.", rancher::readRequestLine},
    {rancher, containerLabel, "io.rancher.health_check.interval", inMilliseconds,
     "As io.drover.health.interval.", rancher::readHealthInterval},
    {rancher, containerLabel, "io.rancher.health_check.response_timeout", inMilliseconds,
     "As io.drover.health.timeout.", rancher::readResponseTimeout},
    {rancher, containerLabel, "io.rancher.health_check.healthy_threshold", probes,
     "As io.drover.health.healthy-after; 2 unless given.", rancher::readHealthyThreshold},
    {rancher, containerLabel, "io.rancher.health_check.unhealthy_threshold", probes,
     "As io.drover.health.unhealthy-after.", rancher::readUnhealthyThreshold},
    {rancher, containerLabel, "io.rancher.health_check.initializing_timeout", inMilliseconds,
     "As io.drover.health.start-period.", rancher::readInitializingTimeout},
    {rancher, containerLabel, "io.rancher.health_check.reinitializing_timeout", inMilliseconds,
     "The same; the longer of both counts.", rancher::readReinitializingTimeout},
    {rancher, containerLabel, "io.rancher.health_check.strategy",
     "`none`, `recreate`, `recreateOnQuorum`",
     "As io.drover.health.action; `recreate` unless given.", rancher::readHealthStrategy},
    {rancher, containerLabel, "io.rancher.health_check.quorum", "number of containers",
     "As io.drover.health.quorum.", rancher::readHealthQuorum},
    {rancher, containerLabel, "io.rancher.container.pull_image", "`always`",
     "The image is pulled before each create.", rancher::readPullImage},
    {rancher, containerLabel, "io.rancher.container.system", "`true`", "As io.drover.system.",
     readElsewhere},
    {rancher, containerLabel, "io.rancher.container.start_once", "`true`",
     "It is not restarted after it exits with status 0.", rancher::readStartOnce},
    {rancher, containerLabel, "io.rancher.container.hostname_override", "`container_name`",
     "Its host name is its container name.", rancher::readHostname},
    {rancher, containerLabel, "io.rancher.container.network", "`true`",
     "As io.drover.network=cluster.", rancher::readNetwork},
    {rancher, containerLabel, "io.rancher.container.requested_ip", "addresses, with commas",
     "The first of these addresses that is free.", rancher::readRequestedIp},
    {rancher, containerLabel, "io.rancher.container.dns", "`true`, `false`",
     "Whether it resolves names of the cluster, also on the host's network.", rancher::readDns},
    {rancher, containerLabel, "io.rancher.container.dns.priority", "`service_last`, `none`",
     "Where the cluster's search domains go: after the host's, or nowhere.",
     rancher::readDnsPriority},
    {rancher, containerLabel, "io.rancher.container.volume_cleanup_strategy",
     "`none`, `unnamed`, `all`",
     "Which of its volumes are removed with it, if no other container mounts them.",
     rancher::readVolumeCleanup},

    {swarm, containerLabel, "com.docker.swarm.constraints", swarmList,
     "Constraints, as `[\"region==eu\"]`.", swarm::readConstraints},
    {swarm, containerLabel, "com.docker.swarm.affinities", swarmList,
     "Affinities, as `[\"container!=web*\"]`.", swarm::readAffinities},
    {swarm, containerLabel, "com.docker.swarm.reschedule-policies", swarmList,
     "As io.drover.reschedule, as `[\"on-node-failure\"]`.", swarm::readReschedules},
    {swarm, containerLabel, "com.docker.swarm.whitelists", swarmList,
     "Nodes it may run on, as `[\"node==db-1|db-2\"]`.", swarm::readWhitelists},
    {swarm, environment, "constraint:", swarmOne,
     "A constraint. Keys: `node`, `storagedriver`, `kernelversion`, `operatingsystem`, `ostype`, "
     "or a label of the node or its engine. `~` before the value makes it a preference; `/re/` and "
     "`*` are understood.",
     swarm::readConstraint},
    {swarm, environment, "affinity:", swarmOne,
     "An affinity. Keys: `container`, `image`, or a label of containers (also as Rancher's "
     "`container_label:key`).",
     swarm::readAffinity},
    {swarm, environment, "reschedule:", rescheduling, "As io.drover.reschedule.",
     swarm::readReschedule},
    {swarm, environment, "whitelist:", "`node==a\\|b`", "Nodes it may run on.",
     swarm::readWhitelist},

    {drover, nodeLabel, "io.drover.zone", "text", "The node's failure domain, `node.zone`.",
     nullptr, node::readZone},
    {drover, nodeLabel, "io.drover.slots", "number", "How many containers the node may have.",
     nullptr, node::readSlots},
    {drover, nodeLabel, "io.drover.overcommit", "number, as `0.2`",
     "The share by which more CPU, memory and pids may be reserved than the node has; negative to "
     "keep some back.",
     nullptr, node::readOvercommit},
    {drover, nodeLabel, "io.drover.resource.", "number",
     "How many of this resource the node has: `io.drover.resource.gpu=4`.", nullptr,
     node::readResource},
    {drover, nodeLabel, "io.drover.require-any", "`key` or `key=value`, with commas",
     "Only containers with at least one of these labels may run here.", nullptr,
     node::readRequireAny},
    {drover, nodeLabel, "io.drover.publish-ips", "addresses, with commas",
     "Ports are published on one of these, all ports of a container on the same.", nullptr,
     node::readIps},
    {rancher, nodeLabel, "io.rancher.host.zone", "text", "As io.drover.zone.", nullptr,
     node::readZone},
    {rancher, nodeLabel, "io.rancher.scheduler.require_any", "`key` or `key=value`, with commas",
     "As io.drover.require-any.", nullptr, node::readRequireAny},
    {rancher, nodeLabel, "io.rancher.scheduler.ips", "addresses, with commas",
     "As io.drover.publish-ips.", nullptr, node::readIps},
    {swarm, nodeLabel, "zone", "text", "As io.drover.zone.", nullptr, node::readZone},
    {swarm, nodeLabel, "containerslots", "number",
     "As io.drover.slots; a label of the engine. A value that is not a number has no effect.",
     nullptr, node::readSlots},
};

}  // namespace

std::span<const Key> keys() {
  return keyTable;
}

const Key* findKey(std::string_view name, Where where) {
  for (const Key& key : keyTable) {
    if (key.where != where) continue;
    bool hasMore = key.name.ends_with(':') || key.name.ends_with('.');
    if (key.name == name || (hasMore && name.starts_with(key.name))) return &key;
    if (key.dialect == Dialect::rancher && equalIgnoringCase(key.name, name)) return &key;
  }
  return nullptr;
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
