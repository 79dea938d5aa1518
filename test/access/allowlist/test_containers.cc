#include <algorithm>
#include <ctime>

#include "access/allowlist/inspections.h"
#include "docker/root_exceptions.h"
#include "test/access/allowlist/checks.h"

using allowlist::checkContainer;
using test::devRules;
using test::expectAllowed;
using test::expectRefused;
using test::withHost;
using test::withLabel;

namespace {

struct HostCase {
  std::string members, field, exception = {};
};

const HostCase refusedHosts[] = {
    {R"("Privileged":true)", "Privileged"},
    {R"("Binds":["/srv:/d"])", "Binds[0]", "bind=/srv"},
    {R"("Binds":["v:/v","/srv:/d:ro"])", "Binds[1]", "bind=/srv:ro"},
    {R"("Binds":["/var/run/docker.sock:/s"])", "Binds[0]", "bind=/var/run/docker.sock"},
    {R"("Binds":["../x:/d"])", "Binds[0]"},
    {R"("Binds":["v:/d:rshared"])", "Binds[0]"},
    {R"("Mounts":[{"Type":"bind","Source":"/","Target":"/h"}])", "Mounts[0]", "bind=/"},
    {R"("Mounts":[{"Source":"/","Target":"/h"}])", "Mounts[0]"},
    {R"("Mounts":[{"Type":"image","Source":"a","Target":"/h"}])", "Mounts[0]"},
    {R"("Mounts":[{"Type":"volume","Source":"/etc","Target":"/h"}])", "Mounts[0]"},
    {R"("Mounts":[{"Type":"volume","VolumeOptions":{"DriverConfig":{"Options":{"o":"bind"}}}}])",
     "Mounts[0].VolumeOptions.DriverConfig.Options"},
    {R"("Mounts":[null])", "Mounts[0]"},
    {R"("Tmpfs":{"/t":"size=1m,bind"})", "Tmpfs./t"},
    {R"("VolumeDriver":"rexray")", "VolumeDriver", "volume-driver=rexray"},
    {R"("CapAdd":["cap_sys_admin"])", "CapAdd[0]", "cap=SYS_ADMIN"},
    {R"("CapAdd":["ALL"])", "CapAdd[0]", "cap=ALL"},
    {R"("CapAdd":"SYS_ADMIN")", "CapAdd"},
    {R"("SecurityOpt":["seccomp=unconfined"])", "SecurityOpt[0]"},
    {R"("SecurityOpt":["no-new-privileges=false"])", "SecurityOpt[0]"},
    {R"("IpcMode":"container:a","SecurityOpt":["label=type:spc_t"])", "SecurityOpt[0]"},
    {R"("MaskedPaths":[])", "MaskedPaths"},
    {R"("ReadonlyPaths":[])", "ReadonlyPaths"},
    {R"("Sysctls":{"kernel.core_pattern":"|x"})", "Sysctls.kernel.core_pattern"},
    {R"("Ulimits":[{"Name":"rtprio","Hard":99}])", "Ulimits[0]"},
    {R"("OomScoreAdj":-1)", "OomScoreAdj"},
    {R"("Runtime":"runc")", "Runtime", "runtime=runc"},
    {R"("Isolation":"hyperv")", "Isolation"},
    {R"("NetworkMode":"host")", "NetworkMode", "network=host"},
    {R"("NetworkMode":"node-1/host")", "NetworkMode", "network=host"},
    {R"("PidMode":"host")", "PidMode"},
    {R"("IpcMode":"host")", "IpcMode"},
    {R"("UTSMode":"host")", "UTSMode"},
    {R"("UsernsMode":"host")", "UsernsMode"},
    {R"("CgroupnsMode":"host")", "CgroupnsMode"},
    {R"("Devices":[{"PathOnHost":"/dev/sda"}])", "Devices[0]", "device=/dev/sda"},
    {R"("DeviceRequests":[{"Count":-1,"Capabilities":[["gpu"]]}])", "DeviceRequests[0]", "gpus"},
    {R"("DeviceRequests":[{"Driver":"cdi","DeviceIDs":["a.com/disk=0"]}])", "DeviceRequests[0]"},
    {R"("LogConfig":{"Type":"syslog","Config":{"syslog-address":"x"}})", "LogConfig.Type",
     "log-driver=syslog"},
    {R"("LogConfig":{"Config":{"syslog-address":"x"}})", "LogConfig.Config.syslog-address"},
    {R"("PortBindings":{"1/tcp":[{"HostPort":"022"}]})", "PortBindings.1/tcp[0].HostPort"},
    {R"("PortBindings":{"1/tcp":[{"HostPort":"2000-3000"}]})", "PortBindings.1/tcp[0].HostPort"},
    {R"("PortBindings":{"1/tcp":[{"HostPort":"65558"}]})", "PortBindings.1/tcp[0].HostPort"},
    {R"("PortBindings":{"1/tcp":[{"HostPort":"+22"}]})", "PortBindings.1/tcp[0].HostPort"},
    {R"("PortBindings":{"1/tcp":[{"HostIp":"192.0.2.8"}]})", "PortBindings.1/tcp[0].HostIp"},
};

// The shape of what the Docker CLI sends for `docker run -d -p 8080:80 -v data:/data -e A=b`.
const std::string usualCreate =
    R"({"Hostname":"","Domainname":"","User":"","AttachStdin":false,"AttachStdout":false,)"
    R"("AttachStderr":false,"ExposedPorts":{"80/tcp":{}},"Tty":false,"OpenStdin":false,)"
    R"("StdinOnce":false,"Env":["A=b"],"Cmd":["httpd","-f"],"Image":"web","Volumes":{},)"
    R"("WorkingDir":"","Entrypoint":null,"OnBuild":null,"Labels":{"team":"shop"},"HostConfig":{)"
    R"("Binds":["data:/data"],"ContainerIDFile":"","LogConfig":{"Type":"","Config":{}},)"
    R"("NetworkMode":"default","PortBindings":{"80/tcp":[{"HostIp":"","HostPort":"8080"}]},)"
    R"("RestartPolicy":{"Name":"no","MaximumRetryCount":0},"AutoRemove":false,"VolumeDriver":"",)"
    R"("VolumesFrom":null,"ConsoleSize":[0,0],"CapAdd":null,"CapDrop":null,"CgroupnsMode":"",)"
    R"("Dns":[],"DnsOptions":[],"DnsSearch":[],"ExtraHosts":null,"GroupAdd":null,"IpcMode":"",)"
    R"("Cgroup":"","Links":null,"OomScoreAdj":0,"PidMode":"","Privileged":false,)"
    R"("PublishAllPorts":false,"ReadonlyRootfs":false,"SecurityOpt":null,"UTSMode":"",)"
    R"("UsernsMode":"","ShmSize":0,"Isolation":"","CpuShares":0,"Memory":0,"NanoCpus":0,)"
    R"("CgroupParent":"","BlkioWeight":0,"BlkioWeightDevice":[],"BlkioDeviceReadBps":[],)"
    R"("BlkioDeviceWriteBps":[],"BlkioDeviceReadIOps":[],"BlkioDeviceWriteIOps":[],"CpuPeriod":0,)"
    R"("CpuQuota":0,"CpuRealtimePeriod":0,"CpuRealtimeRuntime":0,"CpusetCpus":"","CpusetMems":"",)"
    R"("Devices":[],"DeviceCgroupRules":null,"DeviceRequests":null,"MemoryReservation":0,)"
    R"("MemorySwap":0,"MemorySwappiness":-1,"OomKillDisable":false,"PidsLimit":0,"Ulimits":[],)"
    R"("CpuCount":0,"CpuPercent":0,"IOMaximumIOps":0,"IOMaximumBandwidth":0,"MaskedPaths":null,)"
    R"("ReadonlyPaths":null},"NetworkingConfig":{"EndpointsConfig":{"default":{"IPAMConfig":null,)"
    R"("Links":null,"Aliases":null,"MacAddress":"","DriverOpts":null,"GwPriority":0,)"
    R"("NetworkID":"","EndpointID":"","Gateway":"","IPAddress":"","IPPrefixLen":0,)"
    R"("IPv6Gateway":"","GlobalIPv6Address":"","GlobalIPv6PrefixLen":0,"DNSNames":null}}}})";

}  // namespace

Test(containers, each_refused_value_is_refused_in_requests_labels_and_sidekicks) {
  for (const HostCase& each : refusedHosts) {
    const std::string body = withHost(each.members), host = "{" + each.members + "}";
    expectRefused(checkContainer(body, devRules()), "HostConfig." + each.field, body);
    expectRefused(checkContainer(withLabel("io.drover.host-config", host), devRules()),
                  "Labels.io.drover.host-config." + each.field, host);
    expectRefused(allowlist::checkLabels({{"io.drover.task.sidekicks", R"({"s":)" + body + "}"}},
                                         "Image", devRules()),
                  "Image.io.drover.task.sidekicks.s.HostConfig." + each.field, body);
  }
}

Test(containers, a_refusal_names_the_exception_that_lifts_it) {
  for (const HostCase& each : refusedHosts) {
    const std::string refusal = checkContainer(withHost(each.members), devRules()).refusal;
    cr_expect_eq(refusal.ends_with("--allow " + each.exception + "\""),
                 !each.exception.empty() && !docker::leadsToRoot(each.exception), "%s",
                 refusal.c_str());
    if (!each.exception.empty())
      expectAllowed(checkContainer(withHost(each.members), devRules({each.exception})),
                    each.members);
  }
  cr_expect(checkContainer(withHost(R"("Binds":["/srv:/d"])"), devRules()).refusal ==
            "HostConfig.Binds[0]: members of dev may not mount /srv; use a named volume for data, "
            "and for the files of a Compose project \"docker drover stack deploy\", which uploads "
            "them; an admin can allow it with \"docker drover env update dev --allow bind=/srv\"");
}

Test(containers, a_bind_must_match_its_exception_exactly) {
  const allowlist::Rules rules = devRules({"bind=/srv", "bind=/etc/ssl:ro"});
  for (const std::string bind : {"/srv:/d", "/srv:/d:ro", "/etc/ssl:/d:ro", "/only/a/target"})
    expectAllowed(checkContainer(withHost(R"("Binds":[")" + bind + "\"]"), rules), bind);
  for (const std::string bind : {"/srv/a:/d", "/srv/:/d", "/srv/..:/d", "/etc/ssl:/d",
                                 "/etc/ssl:/d:rw", "/etc/ssl:/ro", "/srv:/d:Z", "/srv:/d:shared"})
    expectRefused(checkContainer(withHost(R"("Binds":[")" + bind + "\"]"), rules),
                  "HostConfig.Binds[0]", bind);
  for (const std::string mount :
       {R"("Source":"/etc/ssl:ro")", R"("Source":"/etc/ssl","ReadOnly":true,"readonly":false)"})
    expectRefused(checkContainer(withHost(R"("Mounts":[{"Type":"bind",)" + mount + "}]"), rules),
                  "HostConfig.Mounts[0]", mount);
}

Test(containers, no_spelling_that_go_accepts_gets_past) {
  const std::pair<std::string, std::string> cases[] = {
      {R"({"hostconfig":{"BINDS":["/:/h"]}})", "HostConfig.Binds[0]"},
      {"{\"Ho\u017ftConfig\":{\"Bind\u017f\":[\"/:/h\"]}}", "HostConfig.Binds[0]"},
      {"{\"HostConfig\":{\"Networ\u212aMode\":\"host\"}}", "HostConfig.NetworkMode"},
      {R"({"HostConfig":{"Networ\u006bMode":"ho\u0073t"}})", "HostConfig.NetworkMode"},
      {R"({"HostConfig":{"pRiViLeGeD":true}})", "HostConfig.pRiViLeGeD"},
      {R"({"HostConfig":{"Privileged":true},"HostConfig":{}})", "HostConfig.Privileged"},
      {R"({"HostConfig":{"PidMode":"host","PidMode":null}})", "HostConfig.PidMode"},
      {R"({"HostConfig":{"Mounts":[{"Type":"bind","Source":"/"}],"Mounts":[{"Target":"/h"}]}})",
       "HostConfig.Mounts[0]"},
      {R"({"Image":"web","Privileged":true})", "Privileged"},
      {R"({"Binds":["/:/h"],"HostConfig":{}})", "Binds"},
      {R"({"VolumeDriver":"x","HostConfig":{}})", "VolumeDriver"},
      {R"({"NetworkingConfig":{"EndpointsConfig":{"host":null}}})",
       "NetworkingConfig.EndpointsConfig.host"},
      {R"({"HostConfig":{"Binds":"/:/h"}})", "HostConfig.Binds"},
      {R"({"HostConfig":{"Memory":1e3}})", "HostConfig.Memory"},
      {R"({"HostConfig":[]})", "HostConfig"},
      {R"({"Cmd":[1]})", "Cmd"},
      {R"({} {"HostConfig":{"Privileged":true}})", "request body"},
      {R"({"Image":)", "request body"},
      {"[]", "request body"},
      {"", "request body"},
      {"{\"a\":" + std::string(20'000, '['), "request body"},
      {"{\"a\":" + std::string(9'000, '[') + std::string(9'000, ']') + "}", "a"},
  };
  for (const auto& [body, field] : cases)
    expectRefused(checkContainer(body, devRules()), field, body.substr(0, 100));
}

Test(containers, the_body_is_written_anew_without_empty_unlisted_fields) {
  cr_expect(
      checkContainer(R"( {"image":"a","IMAGE":"b","Memory":0,"Cmd":null,"hostconfig":)"
                     R"({"Privileged":false,"New":{"a":""},"MaskedPaths":[],"MaskedPaths":null}} )",
                     devRules())
          .body == R"({"Image":"b","HostConfig":{}})");
  const allowlist::Verdict usual = checkContainer(usualCreate, devRules());
  expectAllowed(usual, "docker run");
  cr_expect(checkContainer(usual.body, devRules()).body == usual.body);
}

Test(containers, references_are_reported_unless_an_exception_names_them) {
  const std::string body =
      R"({"Labels":{"io.drover.clone-of":"f"},"HostConfig":{"NetworkMode":"container:a",)"
      R"("PidMode":"container:b","IpcMode":"container:c","VolumesFrom":["d:ro"],"Links":["/e:/x/y"],)"
      R"("Binds":["v:/v","nfs:/n"],"Mounts":[{"Type":"volume","Source":"w"}]},)"
      R"("NetworkingConfig":{"EndpointsConfig":{"back":{"Links":["g:h"]},"lan":{},"bridge":{}}}})";
  cr_expect(
      test::referencesOf(checkContainer(body, devRules({"volume=nfs", "network=lan"}))) ==
      "container f, service f, container a, container b, container c, container d, container e, "
      "volume v, volume w, container g, network back");
  const std::string sidekicks =
      R"({"s":{"HostConfig":{"VolumesFrom":["main","t","other"],"Binds":["main:/m"]}},"t":{}})";
  cr_expect(test::referencesOf(checkContainer(withLabel("io.drover.task.sidekicks", sidekicks),
                                              devRules())) == "container other, volume main");
}

Test(containers, an_existing_container_depends_on_the_links_that_copy_variables) {
  const auto referencesOf = [](const std::string& labels) {
    return test::referencesOf(allowlist::judgeContainer(
        R"({"Config":{"Labels":)" + labels + R"(},"HostConfig":{"Links":["/db:/web/db"]},)" +
            R"("NetworkSettings":{"Networks":{"bridge":{"Links":["cache:c"]}}}})",
        devRules()));
  };
  cr_expect(referencesOf("{}") == "container /db");
  cr_expect(referencesOf(R"({"io.drover.link.env":"true"})") == "container /db, container /cache");
}

Test(containers, a_sidekick_and_a_new_volume_refer_to_their_project) {
  const std::string mount =
      R"({"HostConfig":{"Mounts":[{"Type":"volume","Target":"/v",)"
      R"("VolumeOptions":{"Labels":{"com.docker.compose.project":"ops"}}}]}})";
  cr_expect(test::referencesOf(checkContainer(mount, devRules())) == "group ops");
  const std::string sidekicks = R"({"s":{"labels":{"com.docker.compose.project":"ops"}}})";
  cr_expect(test::referencesOf(checkContainer(withLabel("io.drover.task.sidekicks", sidekicks),
                                              devRules())) == "group ops");
}

Test(containers, all_refused_fields_are_listed_up_to_a_limit) {
  const std::vector<std::string> both = {"HostConfig.Privileged", "HostConfig.PidMode"};
  cr_expect(
      checkContainer(withHost(R"("Privileged":true,"PidMode":"host")"), devRules()).refusedFields ==
      both);
  std::string binds = R"("Binds":["v:/v")";
  for (int i = 0; i < 2000; i++) binds.append(",\"v").append(std::to_string(i)).append(":/v\"");
  cr_expect_eq(checkContainer(withHost(binds + "]"), devRules()).refusedFields.size(), 64);
}

Test(containers, labels_with_power_are_refused) {
  const HostCase cases[] = {
      {"true", "io.drover.protected"},
      {"maybe", "io.drover.protected"},
      {"1", "io.drover.system"},
      {"true", "IO.Rancher.Container.System"},
      {"engine", "io.drover.socket"},
      {"a", "io.drover.global.of"},
      {"a", "io.drover.image"},
      {"a", "io.drover.service.revision"},
      {"a", "io.drover.network.id"},
      {"a", "IO.DROVER.HOST-CONFIG"},
      {"a", "drover.protection"},
      {"", "com.docker.swarm.task.id"},
      {"a", "com.docker.swarm.service.id"},
      {"a", "com.docker.swarm.node.id"},
      {"{} {}", "io.drover.host-config"},
      {"[]", "io.drover.task.sidekicks"},
      {"db.example.com", "io.drover.external", "external"},
      {"http://127.0.0.1:9", "io.drover.lb.a.url", "external"},
      {"http://127.0.0.1:9", "Traefik.HTTP.services.a.loadBalancer.server.URL", "external"},
      {"http://127.0.0.1:9", "traefik.http.middlewares.a.forwardauth.address", "external"},
      {"http://127.0.0.1:9", "traefik.frontend.auth.forward.address", "external"},
      {"web, 22/tcp", "io.drover.lb.a.entry"},
      {"2376/tcp", "traefik.tcp.routers.a.entryPoints"},
      {"7946:80", "io.rancher.lb_service.ports"},
  };
  for (const auto& [value, key, exception] : cases) {
    expectRefused(checkContainer(withLabel(key, value), devRules()), "Labels." + key, value);
    if (!exception.empty())
      expectAllowed(checkContainer(withLabel(key, value), devRules({exception})), key);
  }
}

Test(containers, foreign_and_documented_labels_are_allowed) {
  const std::map<std::string, std::string> given = {
      {"team", "shop"},
      {"io.drover.protected", "false"},
      {"io.drover.lock", "true"},
      {"io.drover.scale", "3"},
      {"io.drover.lb.a.entry", "8080"},
      {"io.drover.update.keep", "1h"},
      {"io.drover.restore.from", "data@daily"},
      {"io.drover.host-config", R"({"ShmSize":1})"},
      {"io.rancher.lb_service.ports", "8081:80"},
      {"com.docker.swarm.constraints", "[]"},
      {"com.docker.swarm.task.id", ""},  // blanked by a commit
      {"traefik.http.routers.a.entrypoints", "web"},
  };
  const allowlist::Verdict verdict = allowlist::checkLabels(given, "Labels", devRules());
  expectAllowed(verdict, "labels");
  cr_expect(test::referencesOf(verdict) == "volume data");
}

Test(containers, a_snapshot_group_needs_a_project) {
  std::map<std::string, std::string> given{{"io.drover.snapshot.group", "db"}};
  cr_expect(!allowlist::checkLabels(given, "Labels", devRules()).isAllowed());
  given["com.docker.compose.project"] = "shop";
  expectAllowed(allowlist::checkLabels(given, "Labels", devRules()), "in a project");
  given = {{"io.drover.snapshot.group", "off"}};
  expectAllowed(allowlist::checkLabels(given, "Labels", devRules()), "off");
}

Test(containers, ranchers_balancer_cannot_listen_on_a_reserved_port) {
  const std::string ports = R"(","HostConfig":{"PortBindings":{"22/tcp":[{}]}}})";
  expectAllowed(checkContainer(R"({"Image":"web)" + ports, devRules()), ports);
  expectRefused(checkContainer(R"({"Image":"rancher/lb-service-haproxy)" + ports, devRules()),
                "HostConfig.PortBindings", ports);
}

Test(containers, nesting_is_limited) {
  std::string body = "{}";
  for (int i = 0; i < 3; i++) {
    expectAllowed(checkContainer(body, devRules()), body);
    body = withLabel("io.drover.task.sidekicks", std::string(R"({"s":)").append(body).append("}"));
  }
  cr_expect(checkContainer(body, devRules()).refusal.ends_with("nested too deeply"));
}

Test(measured, the_allow_list_checks_a_usual_create_within_100_microseconds) {
  const allowlist::Rules rules = devRules();
  const auto microseconds = [] {
    timespec time{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
  };
  double best = 1e9;
  for (int round = 0; round < 10; round++) {
    const double began = microseconds();
    for (int i = 0; i < 200; i++) cr_assert(checkContainer(usualCreate, rules).isAllowed());
    best = std::min(best, (microseconds() - began) / 200);
  }
  cr_log_info("%.1f microseconds for %zu bytes", best, usualCreate.size());
#ifdef NDEBUG  // the goal is for the release build
  cr_expect_lt(best, 100, "%.1f microseconds", best);
#endif
}
