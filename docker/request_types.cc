#include "docker/request_types.h"

#include "docker/create_type.h"

namespace docker {
namespace {

using base::GoMember;
using base::GoType;
namespace go = base::go;

constexpr GoMember pool[] = {{"Subnet", &go::text},
                             {"IPRange", &go::text},
                             {"Gateway", &go::text},
                             {"AuxiliaryAddresses", &go::textMap}};
constexpr GoType poolType = go::object(pool);
constexpr GoType poolsType = go::listOf(poolType);
constexpr GoMember ipam[] = {
    {"Driver", &go::text}, {"Options", &go::textMap}, {"Config", &poolsType}};
constexpr GoType ipamType = go::pointerTo(ipam);
constexpr GoMember networkCreate[] = {
    {"Name", &go::text},        {"Driver", &go::text},      {"Scope", &go::text},
    {"Ingress", &go::truth},    {"Internal", &go::truth},   {"Attachable", &go::truth},
    {"EnableIPv6", &go::truth}, {"ConfigOnly", &go::truth}, {"ConfigFrom", &go::any},
    {"Labels", &go::textMap},   {"Options", &go::textMap},  {"IPAM", &ipamType},
    {"EnableIPv4", &go::truth},
};
constexpr GoMember networkJoin[] = {{"Container", &go::text}, {"EndpointConfig", &endpointType}};

constexpr GoMember orchestration[] = {{"TaskHistoryRetentionLimit", &go::any}};
constexpr GoType orchestrationType = go::object(orchestration);
constexpr GoMember raft[] = {
    {"SnapshotInterval", &go::number},
    {"KeepOldSnapshots", &go::any},
    {"LogEntriesForSlowFollowers", &go::number},
    {"ElectionTick", &go::number},
    {"HeartbeatTick", &go::number},
};
constexpr GoType raftType = go::object(raft);
constexpr GoMember dispatcher[] = {{"HeartbeatPeriod", &go::number}};
constexpr GoType dispatcherType = go::object(dispatcher);
constexpr GoMember caConfig[] = {
    {"NodeCertExpiry", &go::number}, {"ExternalCAs", &go::any},    {"SigningCACert", &go::text},
    {"SigningCAKey", &go::text},     {"ForceRotate", &go::number},
};
constexpr GoType caConfigType = go::object(caConfig);
constexpr GoMember encryption[] = {{"AutoLockManagers", &go::truth}};
constexpr GoType encryptionType = go::object(encryption);
constexpr GoMember spec[] = {
    {"Name", &go::text},
    {"Labels", &go::textMap},
    {"Orchestration", &orchestrationType},
    {"Raft", &raftType},
    {"Dispatcher", &dispatcherType},
    {"CAConfig", &caConfigType},
    {"TaskDefaults", &go::any},
    {"EncryptionConfig", &encryptionType},
};
constexpr GoType specType = go::object(spec);

constexpr GoMember swarmInit[] = {
    {"ListenAddr", &go::text},        {"AdvertiseAddr", &go::text},
    {"DataPathAddr", &go::text},      {"DataPathPort", &go::number},
    {"ForceNewCluster", &go::truth},  {"Spec", &specType},
    {"AutoLockManagers", &go::truth}, {"Availability", &go::text},
    {"DefaultAddrPool", &go::texts},  {"SubnetSize", &go::number},
};
constexpr GoMember swarmJoin[] = {
    {"ListenAddr", &go::text},   {"AdvertiseAddr", &go::text}, {"DataPathAddr", &go::text},
    {"RemoteAddrs", &go::texts}, {"JoinToken", &go::text},     {"Availability", &go::text},
};
constexpr GoMember swarmUnlock[] = {{"UnlockKey", &go::text}};
constexpr GoMember nodeSpec[] = {
    {"Name", &go::text},
    {"Labels", &go::textMap},
    {"Role", &go::text},
    {"Availability", &go::text},
};

// ---- services

constexpr GoMember file[] = {
    {"Name", &go::text}, {"UID", &go::text}, {"GID", &go::text}, {"Mode", &go::number}};
constexpr GoType fileType = go::pointerTo(file);
constexpr GoMember secretReference[] = {
    {"File", &fileType}, {"SecretID", &go::text}, {"SecretName", &go::text}};
constexpr GoMember configReference[] = {
    {"File", &fileType}, {"Runtime", &go::any}, {"ConfigID", &go::text}, {"ConfigName", &go::text}};
constexpr GoType secretReferenceType = go::object(secretReference);
constexpr GoType configReferenceType = go::object(configReference);
constexpr GoType secretReferences = go::listOf(secretReferenceType);
constexpr GoType configReferences = go::listOf(configReferenceType);
constexpr GoMember serviceMount[] = {{"Type", &go::text},         {"Source", &go::text},
                                     {"Target", &go::text},       {"ReadOnly", &go::truth},
                                     {"Consistency", &go::any},   {"BindOptions", &go::any},
                                     {"VolumeOptions", &go::any}, {"TmpfsOptions", &go::any}};
constexpr GoType serviceMountType = go::object(serviceMount);
constexpr GoType serviceMounts = go::listOf(serviceMountType);
constexpr GoMember serviceHealth[] = {{"Test", &go::texts},           {"Interval", &go::number},
                                      {"Timeout", &go::number},       {"StartPeriod", &go::number},
                                      {"StartInterval", &go::number}, {"Retries", &go::number}};
constexpr GoType serviceHealthType = go::pointerTo(serviceHealth);
constexpr GoMember dnsConfig[] = {
    {"Nameservers", &go::texts}, {"Search", &go::texts}, {"Options", &go::texts}};
constexpr GoType dnsConfigType = go::pointerTo(dnsConfig);
constexpr GoMember containerSpec[] = {
    {"Image", &go::text},
    {"Labels", &go::textMap},
    {"Command", &go::texts},
    {"Args", &go::texts},
    {"Hostname", &go::text},
    {"Env", &go::texts},
    {"Dir", &go::text},
    {"User", &go::text},
    {"Groups", &go::texts},
    {"Privileges", &go::any},
    {"Init", &go::any},
    {"StopSignal", &go::text},
    {"TTY", &go::truth},
    {"OpenStdin", &go::truth},
    {"ReadOnly", &go::truth},
    {"Mounts", &serviceMounts},
    {"StopGracePeriod", &go::number},
    {"Healthcheck", &serviceHealthType},
    {"Hosts", &go::texts},
    {"DNSConfig", &dnsConfigType},
    {"Secrets", &secretReferences},
    {"Configs", &configReferences},
    {"Isolation", &go::text},
    {"Sysctls", &go::textMap},
    {"CapabilityAdd", &go::texts},
    {"CapabilityDrop", &go::texts},
    {"Ulimits", &go::any},
    {"OomScoreAdj", &go::number},
    {"PidsLimit", &go::number},
};
constexpr GoType containerSpecType = go::pointerTo(containerSpec);
constexpr GoMember resource[] = {{"NanoCPUs", &go::number},
                                 {"MemoryBytes", &go::number},
                                 {"Pids", &go::number},
                                 {"GenericResources", &go::any}};
constexpr GoType resourceType = go::pointerTo(resource);
constexpr GoMember resources[] = {{"Limits", &resourceType},
                                  {"Reservations", &resourceType},
                                  {"SwapBytes", &go::number},
                                  {"MemorySwappiness", &go::number}};
constexpr GoType resourcesType = go::pointerTo(resources);
constexpr GoMember taskRestart[] = {{"Condition", &go::text},
                                    {"Delay", &go::number},
                                    {"MaxAttempts", &go::number},
                                    {"Window", &go::number}};
constexpr GoType taskRestartType = go::pointerTo(taskRestart);
constexpr GoMember spread[] = {{"SpreadDescriptor", &go::text}};
constexpr GoType spreadType = go::pointerTo(spread);
constexpr GoMember preference[] = {{"Spread", &spreadType}};
constexpr GoType preferenceType = go::object(preference);
constexpr GoType preferences = go::listOf(preferenceType);
constexpr GoMember taskPlacement[] = {{"Constraints", &go::texts},
                                      {"Preferences", &preferences},
                                      {"MaxReplicas", &go::number},
                                      {"Platforms", &go::any}};
constexpr GoType taskPlacementType = go::pointerTo(taskPlacement);
constexpr GoMember attachment[] = {
    {"Target", &go::text}, {"Aliases", &go::texts}, {"DriverOpts", &go::textMap}};
constexpr GoType attachmentType = go::object(attachment);
constexpr GoType attachments = go::listOf(attachmentType);
constexpr GoMember taskLog[] = {{"Name", &go::text}, {"Options", &go::textMap}};
constexpr GoType taskLogType = go::pointerTo(taskLog);
constexpr GoMember taskTemplate[] = {
    {"PluginSpec", &go::any},
    {"ContainerSpec", &containerSpecType},
    {"NetworkAttachmentSpec", &go::any},
    {"Resources", &resourcesType},
    {"RestartPolicy", &taskRestartType},
    {"Placement", &taskPlacementType},
    {"Networks", &attachments},
    {"LogDriver", &taskLogType},
    {"ForceUpdate", &go::number},
    {"Runtime", &go::text},
};
constexpr GoType taskTemplateType = go::object(taskTemplate);
constexpr GoMember replicated[] = {{"Replicas", &go::number}};
constexpr GoType replicatedType = go::pointerTo(replicated);
constexpr GoMember replicatedJob[] = {{"MaxConcurrent", &go::number},
                                      {"TotalCompletions", &go::number}};
constexpr GoType replicatedJobType = go::pointerTo(replicatedJob);
constexpr GoMember serviceMode[] = {{"Replicated", &replicatedType},
                                    {"Global", &go::any},
                                    {"ReplicatedJob", &replicatedJobType},
                                    {"GlobalJob", &go::any}};
constexpr GoType serviceModeType = go::object(serviceMode);
constexpr GoMember update[] = {{"Parallelism", &go::number},  {"Delay", &go::number},
                               {"FailureAction", &go::text},  {"Monitor", &go::number},
                               {"MaxFailureRatio", &go::any}, {"Order", &go::text}};
constexpr GoType updateType = go::pointerTo(update);
constexpr GoMember servicePort[] = {{"Name", &go::text},
                                    {"Protocol", &go::text},
                                    {"TargetPort", &go::number},
                                    {"PublishedPort", &go::number},
                                    {"PublishMode", &go::text}};
constexpr GoType servicePortType = go::object(servicePort);
constexpr GoType servicePorts = go::listOf(servicePortType);
constexpr GoMember endpointSpec[] = {{"Mode", &go::text}, {"Ports", &servicePorts}};
constexpr GoType endpointSpecType = go::pointerTo(endpointSpec);
constexpr GoMember serviceSpec[] = {{"Name", &go::text},
                                    {"Labels", &go::textMap},
                                    {"TaskTemplate", &taskTemplateType},
                                    {"Mode", &serviceModeType},
                                    {"UpdateConfig", &updateType},
                                    {"RollbackConfig", &updateType},
                                    {"Networks", &attachments},
                                    {"EndpointSpec", &endpointSpecType}};
constexpr GoMember dataDriver[] = {{"Name", &go::text}, {"Options", &go::textMap}};
constexpr GoType dataDriverType = go::pointerTo(dataDriver);
constexpr GoMember dataSpec[] = {{"Name", &go::text},
                                 {"Labels", &go::textMap},
                                 {"Data", &go::text},
                                 {"Driver", &dataDriverType},
                                 {"Templating", &dataDriverType}};

}  // namespace

constinit const GoType networkCreateType = go::object(networkCreate);
constinit const GoType networkJoinType = go::object(networkJoin);
constinit const GoType buildArgsType = go::mapOf(go::any);
constinit const GoType swarmInitType = go::object(swarmInit);
constinit const GoType swarmJoinType = go::object(swarmJoin);
constinit const GoType swarmUnlockType = go::object(swarmUnlock);
constinit const GoType swarmSpecType = specType;
constinit const GoType nodeSpecType = go::object(nodeSpec);
constinit const GoType serviceSpecType = go::object(serviceSpec);
constinit const GoType dataSpecType = go::object(dataSpec);

}  // namespace docker
