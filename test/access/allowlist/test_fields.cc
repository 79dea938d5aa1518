// Every field of the Docker API is classified: it is kept, dropped, or refused by its name.

#include <algorithm>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "base/json.h"
#include "test/access/allowlist/checks.h"

using allowlist::Body;

namespace {

const std::string configMembers =
    R"("Hostname":"h","Domainname":"d","User":"u","AttachStdin":true,"AttachStdout":true,)"
    R"("AttachStderr":true,"Tty":true,"OpenStdin":true,"StdinOnce":true,"Env":["A=b"],)"
    R"("Cmd":["x"],"Entrypoint":"y","Shell":["sh"],"ArgsEscaped":true,"OnBuild":["RUN x"],)"
    R"("Image":"web","WorkingDir":"/w","Volumes":{"/v":{}},"ExposedPorts":{"80/tcp":{}},)"
    R"("Healthcheck":{"Test":["NONE"],"Interval":1,"Timeout":2,"Retries":3,"StartPeriod":4,)"
    R"("StartInterval":5},"Labels":{"a":"b"},"MacAddress":"02:00:00:00:00:01",)"
    R"("NetworkDisabled":true,"StopSignal":"INT","StopTimeout":3)";
const std::string resourceMembers =
    R"("Memory":1,"MemoryReservation":2,"MemorySwap":-1,"MemorySwappiness":4,"NanoCpus":5,)"
    R"("CpuShares":6,"CpuPeriod":7,"CpuQuota":8,"CpusetCpus":"0","CpusetMems":"0",)"
    R"("BlkioWeight":10,"PidsLimit":11,"RestartPolicy":{"Name":"always","MaximumRetryCount":1})";
const std::string hostMembers =
    R"("AutoRemove":true,"Init":true,"ReadonlyRootfs":true,"CapDrop":["ALL"],"GroupAdd":["1"],)"
    R"("Dns":["10.0.0.1"],"DnsOptions":["ndots:1"],"DnsSearch":["a"],"ExtraHosts":["a:10.0.0.1"],)"
    R"("ConsoleSize":[24,80],"ContainerIDFile":"/f","ShmSize":1,"PublishAllPorts":true,)"
    R"("CapAdd":["CHOWN"],"SecurityOpt":["no-new-privileges"],)"
    R"("Sysctls":{"net.core.somaxconn":"9"},"Ulimits":[{"Name":"nofile","Soft":1,"Hard":2}],)"
    R"("OomScoreAdj":1,"Runtime":"runsc","Isolation":"default","NetworkMode":"back",)"
    R"("IpcMode":"private","PidMode":"container:a","CgroupnsMode":"private","Links":["a:b"],)"
    R"("PortBindings":{"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"80"}]},)"
    R"("LogConfig":{"Type":"local","Config":{"max-size":"1m"}},)"
    R"("Devices":[{"PathOnHost":"/dev/fuse","PathInContainer":"/f","CgroupPermissions":"r"}],)"
    R"("DeviceRequests":[{"Driver":"nvidia","Count":1,"DeviceIDs":["0"],"Capabilities":[["gpu"]]}],)"
    R"("Binds":["data:/d"],"Tmpfs":{"/t":"size=1m"},"VolumeDriver":"local","VolumesFrom":["a"],)"
    R"("Mounts":[{"Type":"volume","Source":"v","Target":"/v","ReadOnly":true,)"
    R"("Consistency":"cached","BindOptions":{"Propagation":"rprivate","NonRecursive":true,)"
    R"("CreateMountpoint":true,"ReadOnlyForceRecursive":true},"VolumeOptions":{"NoCopy":true,)"
    R"("Labels":{"a":"b"},"Subpath":"s","DriverConfig":{"Name":"local"}},)"
    R"("TmpfsOptions":{"SizeBytes":1,"Mode":2,"Options":[["exec"]]}}])";
const std::string endpoint =
    R"({"Aliases":["a"],"Links":["a:b"],"MacAddress":"02:00:00:00:00:01","GwPriority":1,)"
    R"("IPAMConfig":{"IPv4Address":"10.192.0.9","IPv6Address":"fd00::9"}})";
const std::string echoed =
    "NetworkID EndpointID Gateway IPAddress IPPrefixLen IPv6Gateway GlobalIPv6Address "
    "GlobalIPv6PrefixLen DNSNames";
const std::string refusedResources =
    "BlkioDeviceReadBps BlkioDeviceReadIOps BlkioDeviceWriteBps BlkioDeviceWriteIOps "
    "BlkioWeightDevice CgroupParent CpuCount CpuPercent CpuRealtimePeriod CpuRealtimeRuntime "
    "DeviceCgroupRules DiskQuota IOMaximumBandwidth IOMaximumIOps KernelMemory KernelMemoryTCP "
    "OomKillDisable ";

struct Classes {
  Body kind;
  std::string kept;  // a body with every field that is kept
  std::string refused = {};
  std::string dropped = {};
};

const std::map<std::string, Classes> classes = {
    {"container",
     {Body::container,
      "{" + configMembers + R"(,"HostConfig":{)" + resourceMembers + "," + hostMembers +
          R"(},"NetworkingConfig":{"EndpointsConfig":{"back":)" + endpoint + "}}}",
      refusedResources +
          "Annotations Capabilities Cgroup MaskedPaths ReadonlyPaths Privileged StorageOpt "
          "UTSMode UsernsMode ImageOptions ReadOnlyNonRecursive Options DriverOpts LinkLocalIPs",
      echoed}},
    {"containerUpdate",
     {Body::containerUpdate, "{" + resourceMembers + "}",
      refusedResources + "DeviceRequests Devices Init Ulimits"}},
    {"commit", {Body::commit, "{" + configMembers + "}"}},
    {"exec",
     {Body::exec,
      R"({"AttachStdin":true,"AttachStdout":true,"AttachStderr":true,"Tty":true,"Cmd":["x"],)"
      R"("ConsoleSize":[1,2],"DetachKeys":"ctrl-a","Env":["A=b"],"User":"u","WorkingDir":"/"})",
      "Privileged"}},
    {"execStart", {Body::execStart, R"({"Detach":true,"Tty":true,"ConsoleSize":[1,2]})"}},
    {"network",
     {Body::network,
      R"({"Name":"n","Labels":{"a":"b"},"Internal":true,"Attachable":true,"EnableIPv4":true,)"
      R"("EnableIPv6":true,"CheckDuplicate":true,"Scope":"swarm","Driver":"overlay",)"
      R"("Options":{"encrypted":"true"},"IPAM":{"Driver":"default","Config":[{)"
      R"("Subnet":"10.200.0.0/24","IPRange":"10.200.0.0/25","Gateway":"10.200.0.1",)"
      R"("AuxiliaryAddresses":{"a":"10.200.0.2"}}]}})",
      "ConfigFrom ConfigOnly Ingress Options"}},
    {"connect",
     {Body::connect, R"({"Container":"a","EndpointConfig":)" + endpoint + "}",
      "DriverOpts LinkLocalIPs", echoed}},
    {"disconnect", {Body::disconnect, R"({"Container":"a","Force":true})"}},
    {"volume",
     {Body::volume, R"({"Name":"v","Labels":{"a":"b"},"Driver":"local"})",
      "ClusterVolumeSpec DriverOpts"}},
    {"data",
     {Body::data, R"({"Name":"s","Labels":{"a":"b"},"Data":"eA==","Templating":{"Name":"golang"}})",
      "Driver Options"}},
    {"login", {Body::login, R"({"username":"u","password":"p","email":"e","serveraddress":"s"})"}},
};

const allowlist::Rules fieldRules = test::devRules({"gpus", "device=/dev/fuse", "runtime=runsc"});

bool hasWord(const std::string& words, const std::string& word) {
  return (" " + words + " ").contains(" " + word + " ");
}

// Follows a path of api_fields.txt.
rapidjson::Value& objectAt(rapidjson::Value& body, const std::string& path) {
  rapidjson::Value* at = &body;
  std::istringstream steps(path == "." ? "" : path);
  for (std::string step; std::getline(steps, step, '.');) {
    const std::string name = step.substr(0, step.find('['));
    cr_assert(name == "*" || base::member(*at, name.c_str()), "%s", path.c_str());
    at = name == "*" ? &at->MemberBegin()->value : &(*at)[name.c_str()];
    if (step.ends_with("[]")) at = at->Begin();
  }
  return *at;
}

void expectClassified(const Classes& known, const std::string& path, const std::string& field) {
  rapidjson::Document body = base::parseJson(known.kept);
  rapidjson::Value& object = objectAt(body, path);
  if (base::member(object, field.c_str())) return;
  rapidjson::Document value(&body.GetAllocator());
  value.Parse(R"({"a":"b"})");
  object.AddMember(rapidjson::StringRef(field.c_str()), value, body.GetAllocator());
  const allowlist::Verdict verdict =
      allowlist::checkBody(known.kind, base::JsonWriter().value(body).text(), fieldRules);
  if (hasWord(known.dropped, field)) {
    cr_expect(verdict.body == known.kept, "%s.%s is not dropped", path.c_str(), field.c_str());
  } else {
    cr_expect(hasWord(known.refused, field), "%s.%s is not classified", path.c_str(),
              field.c_str());
    cr_expect(verdict.refusedFields.size() == 1 && verdict.refusedFields[0].ends_with(field),
              "%s.%s: %s", path.c_str(), field.c_str(), verdict.refusal.c_str());
  }
}

}  // namespace

Test(fields, allowed_fields_reach_the_engine_unchanged) {
  for (const auto& [name, each] : classes) {
    const allowlist::Verdict verdict = allowlist::checkBody(each.kind, each.kept, fieldRules);
    cr_expect(verdict.body == each.kept, "%s: %s", name.c_str(), verdict.refusal.c_str());
  }
}

Test(fields, every_field_of_the_api_is_classified) {
  std::ifstream file(DROVER_SOURCE_DIR "/test/access/allowlist/api_fields.txt");
  size_t count = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    std::istringstream words(line);
    std::string kind, path;
    words >> kind >> path;
    for (std::string field; words >> field; count++)
      expectClassified(classes.at(kind), path, field);
  }
  cr_expect_gt(count, 250);
}
