#include "proxy/config.h"

#include "proxy/command_line.h"
#include "proxy/value_text.h"

#include <criterion/criterion.h>

#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

using proxy::CommandLine;
using proxy::Config;
using proxy::ConfigError;
using proxy::Listener;
using proxy::loadText;
using namespace std::chrono_literals;

namespace {

// What is wrong with a file of this text; "" if nothing is.
std::string problemsOf(std::string_view yaml, const std::vector<proxy::Setting>& flags = {}) {
  try {
    proxy::loadText(yaml, "f", flags);
    return "";
  } catch (const ConfigError& error) {
    return error.what();
  }
}

Config configOf(std::string_view yaml) {
  return proxy::loadText(yaml, "f", {});
}

CommandLine parse(std::vector<const char*> arguments, std::string* printed = nullptr) {
  arguments.insert(arguments.begin(), "droverd");
  std::ostringstream out;
  CommandLine line = proxy::parseCommandLine(int(arguments.size()), arguments.data(), "1.2.3", out);
  if (printed) *printed = out.str();
  return line;
}

std::string problemsOfFlags(std::vector<const char*> arguments) {
  try {
    parse(std::move(arguments));
    return "";
  } catch (const ConfigError& error) {
    return error.what();
  }
}

// A file that is removed with the object.
class TemporaryFile {
 public:
  explicit TemporaryFile(const std::string& text) {
    int descriptor = ::mkstemp(name_.data());
    cr_assert_geq(descriptor, 0);
    ::close(descriptor);
    write(text);
  }
  ~TemporaryFile() { ::unlink(name_.c_str()); }
  TemporaryFile(const TemporaryFile&) = delete;
  TemporaryFile& operator=(const TemporaryFile&) = delete;

  void write(const std::string& text) const { std::ofstream(name_) << text; }
  const char* name() const { return name_.c_str(); }

 private:
  std::string name_ = "/tmp/drover-test-config-XXXXXX";
};

}  // namespace

Test(config, an_empty_file_gives_the_defaults_and_the_host_name) {
  char host[256] = {};
  ::gethostname(host, sizeof host);
  Config want;
  want.name = host;
  cr_assert(configOf("") == want);
  cr_assert_eq(want.listen.size(), 1u);
  cr_assert_eq(encode(want.listen[0]), "unix:///run/drover/docker.sock");
}

Test(config, every_key_is_read) {
  Config config = configOf(R"(
engine: unix:///e.sock
listen: [unix:///a.sock?mode=0600, "tcp://0.0.0.0:2376", plain-tcp://127.0.0.1:2375, fd://]
socket_owner: "1000"
socket_group: drover
socket_mode: 0600
state_dir: /s
name: db-1
tls_ca: /ca
tls_cert: /cert
tls_key: /key
join: [10.0.0.1, "a.example:2377"]
join_token_file: /token
cluster_listen: 0.0.0.0:2378
cluster_advertise: eth1
gossip_port: 7947
node_labels: [zone=a, ssd]
swarm_api: off
placement_strategy: binpack
compose_placement: spread
overcommit_percent: 20
measure_load: off
rebalance_interval: 2m
reschedule: on
fence_after: 20s
hooks: exec=/hook
overlay_networks: off
network_pool: 10.0.0.0/8
network_prefix: 20
cluster_network: on
cluster_network_subnet: 10.43.0.0/16
network_encryption: off
wireguard_port: 51820
vxlan_port: 4790
firewall_exceptions: off
publish_allow: [192.0.2.0/24, 2001:db8::/32]
dns_servers: [10.0.0.53, "10.0.0.54:5353"]
lb_entrypoints: web=81, db=5432/tcp
balance_nodes: role=edge
acme_tls_alpn: on
balance_certificates: /certificates
lb_trusted_proxies: [10.0.0.0/8]
balance_access_log: /dev/log
acme_server: letsencrypt
acme_email: root@example.com
acme_dns_hook: /etc/drover/dns
acme_eab_kid: kid-1
acme_eab_key_file: /etc/drover/eab.key
lb_max_connections: 5000
lb_max_old_workers: 4
metrics_listen: "[::1]:9323"
webhook_listen: 0.0.0.0:8099
web_listen: 0.0.0.0:8443
web_url: https://drover.example.com
admin_certificates: off
local_passwords: off
log_level: debug
log_format: json
max_connections: 10
max_header_bytes: 2KiB
max_headers: 50
max_body_bytes: 100000
header_timeout: 500ms
idle_timeout: 2h
connect_timeout: 1m
shutdown_timeout: 0
storage_keep_removed: 2h
storage_keep_manual: 3h
storage_min_free: 5
storage_restic: /opt/restic
audit: on
audit_keep: 30d
audit_max_bytes: 2MiB
audit_syslog: tls://logs.example.com
audit_syslog_ca: /logs-ca
history: off
history_max_bytes: 64MiB
kept_logs_size: 32MiB
kept_logs_age: 2h
compose_program: /opt/compose
buildx_program: /opt/buildx
build_timeout: 5m
build_min_free: 2MiB
cleanup: all
cleanup_above: 70
cleanup_unused_for: 2h
cleanup_keep: [app, "tool:*"]
cleanup_build_cache: 3MiB
provider_dir: /opt/providers
dns_fast_path: off
)");
  Config want;
  want.engine = {"/e.sock"};
  want.webListen = proxy::Address{"0.0.0.0", 8443};
  want.webUrl = "https://drover.example.com";
  want.adminCertificates = false;
  want.localPasswords = false;
  want.listen = {{.path = "/a.sock", .mode = 0600},
                 {.kind = Listener::Kind::tls, .address = {"0.0.0.0", 2376}},
                 {.kind = Listener::Kind::plain, .address = {"127.0.0.1", 2375}},
                 {.kind = Listener::Kind::systemd}};
  want.socketOwner = "1000";
  want.socketGroup = "drover";
  want.socketMode = {0600};
  want.stateDir = "/s";
  want.name = "db-1";
  want.tlsCa = "/ca";
  want.tlsCert = "/cert";
  want.tlsKey = "/key";
  want.join = {"10.0.0.1", "a.example:2377"};
  want.joinTokenFile = "/token";
  want.clusterListen = "0.0.0.0:2378";
  want.clusterAdvertise = "eth1";
  want.gossipPort = 7947;
  want.nodeLabels = {"zone=a", "ssd"};
  want.swarmApi = false;
  want.placementStrategy = labels::Strategy::binpack;
  want.composePlacement = labels::ComposePlacement::spread;
  want.overcommitPercent = 20;
  want.measureLoad = false;
  want.rebalanceInterval = std::chrono::minutes(2);
  want.reschedule = true;
  want.fenceAfter = std::chrono::seconds(20);
  want.hooks.emplace_back().program = "/hook";
  want.spanningNetworks = false;
  want.networkPool = "10.0.0.0/8";
  want.networkPrefix = 20;
  want.clusterNetwork = true;
  want.clusterNetworkSubnet = "10.43.0.0/16";
  want.networkEncryption = false;
  want.wireguardPort = 51820;
  want.vxlanPort = 4790;
  want.firewallExceptions = false;
  want.nameServers = {"10.0.0.53", "10.0.0.54:5353"};
  want.dnsFastPath = false;
  want.balanceEntries = "web=81, db=5432/tcp";
  want.balanceNodes = "role=edge";
  want.acmeTlsAlpn = true;
  want.balanceCertificates = "/certificates";
  want.balanceTrust = {"10.0.0.0/8"};
  want.balanceAccessLog = "/dev/log";
  want.acmeServer = "letsencrypt";
  want.acmeEmail = "root@example.com";
  want.acmeDnsHook = "/etc/drover/dns";
  want.acmeEabKid = "kid-1";
  want.acmeEabKeyFile = "/etc/drover/eab.key";
  want.balanceMaxConnections = 5000;
  want.balanceMaxOldWorkers = 4;
  want.metricsListen = proxy::Address{"::1", 9323};
  want.webhookListen = proxy::Address{"0.0.0.0", 8099};
  want.logLevel = base::Level::debug;
  want.logFormat = base::LogFormat::json;
  want.maxConnections = 10;
  want.maxHeadBytes = 2048;
  want.maxHeaders = 50;
  want.maxBodyBytes = 100000;
  want.headTimeout = 500ms;
  want.idleTimeout = 2h;
  want.connectTimeout = 1min;
  want.graceTime = 0ms;
  want.composeProgram = "/opt/compose";
  want.buildxProgram = "/opt/buildx";
  want.buildTimeout = 5min;
  want.buildMinFree = size_t{2} << 20;
  want.cleanupMode = cleanup::Mode::all;
  want.cleanupAbove = 70;
  want.cleanupUnusedFor = 2h;
  want.cleanupKeep = {"app", "tool:*"};
  want.cleanupBuildCache = size_t{3} << 20;
  want.providerDir = "/opt/providers";
  want.auditMode = audit::Mode::on;
  want.auditKeep = 720h;
  want.auditMaxBytes = size_t{2} << 20;
  want.auditSyslog = {.host = "logs.example.com", .port = 6514};
  want.auditSyslogCa = "/logs-ca";
  want.history = false;
  want.historyMaxBytes = size_t{64} << 20;
  want.keptLogsSize = size_t{32} << 20;
  want.keptLogsAge = std::chrono::hours(2);
  want.keepRemoved = 2h;
  want.keepManual = 3h;
  want.minFree = 5;
  want.restic = "/opt/restic";
  want.publishAllow = {"192.0.2.0/24", "2001:db8::/32"};
  proxy::Config::fields([&](const base::SettingKey& key, auto member) {
    cr_expect(config.*member == want.*member, "%s", std::string(key.name).c_str());
    cr_expect(config.*member != Config().*member, "%s is not tried", std::string(key.name).c_str());
  });
}

Test(config, bad_settings_are_named_with_file_line_key_and_what_is_allowed) {
  struct Row {
    std::string_view yaml, wrong;
  };
  const Row rows[] = {
      {"\n\nlog_level: loud\n",
       "f:3: log_level: \"loud\" is not one of trace, debug, info, warn, error"},
      {"log_format: xml\n", "f:1: log_format: \"xml\" is not one of text, json"},
      {"log_level: info\nlog-level: info\n", "f:2: \"log-level\" is already set in line 1"},
      {"log_level:\n  a: b\n", "f:1: log_level: cannot be a mapping"},
      {"lisen: fd://\n", "f:1: unknown key \"lisen\"; did you mean listen?"},
      {"colour: red\n",
       "f:1: unknown key \"colour\"; see droverd --help for the valid keys, and the changelog for "
       "renamed ones"},
      {"name_servers: 10.0.0.53\n",
       "f:1: unknown key \"name_servers\"; see droverd --help for the valid keys, and the "
       "changelog for renamed ones"},
      {"log_level:\n", "f:1: log_level: has no value; set one or remove the line"},
      {"listen: [fd://, ~]\n", "f:1: listen: has no value; set one or remove the line"},
      {"log_level: [info]\n", "f:1: log_level: takes one value, not a list"},
      {"log_level: [info, warn]\n", "f:1: log_level: takes one value, not a list"},
      {"listen: []\n", "f:1: listen: needs at least one URL"},
      {"max_connections: many\n",
       "f:1: max_connections: \"many\" is not a whole number from 1 to 1000000"},
      {"max_connections: 0\n",
       "f:1: max_connections: \"0\" is not a whole number from 1 to 1000000"},
      {"max_connections: -1\n",
       "f:1: max_connections: \"-1\" is not a whole number from 1 to 1000000"},
      {"max_connections: 1.5\n",
       "f:1: max_connections: \"1.5\" is not a whole number from 1 to 1000000"},
      {"max_connections: 4294967297\n",
       "f:1: max_connections: \"4294967297\" is not a whole number from 1 to 1000000"},
      {"max_connections: 99999999999999999999\n",
       "f:1: max_connections: \"99999999999999999999\" is not a whole number from 1 to 1000000"},
      {"max_header_bytes: 2MiB\n",
       "f:1: max_header_bytes: \"2MiB\" is not a size from 1KiB to 1MiB, such as 65536, 64KiB or "
       "1MiB"},
      {"max_header_bytes: 64 kilos\n",
       "f:1: max_header_bytes: \"64 kilos\" is not a size from 1KiB to 1MiB, "
       "such as 65536, 64KiB or 1MiB"},
      {"max_header_bytes: 9223372036854775807GiB\n",
       "f:1: max_header_bytes: \"9223372036854775807GiB\" is not a size from 1KiB to 1MiB, "
       "such as 65536, 64KiB or 1MiB"},
      {"audit: always\n", "f:1: audit: \"always\" is not one of auto, on, off"},
      {"audit_syslog: udp://logs:514\n",
       "f:1: audit_syslog: \"udp://logs:514\" is not unix:///PATH or tls://HOST:PORT"},
      {"header_timeout: 30\n",
       "f:1: header_timeout: \"30\" is not a duration from 100ms to 1h, "
       "such as 500ms, 30s or 5m"},
      {"header_timeout: 0\n",
       "f:1: header_timeout: \"0\" is not a duration from 100ms to 1h, such as 500ms, 30s or 5m"},
      {"header_timeout: 5 minutes\n",
       "f:1: header_timeout: \"5 minutes\" is not a duration from 100ms "
       "to 1h, such as 500ms, 30s or 5m"},
      {"socket_mode: 660x\n", "f:1: socket_mode: \"660x\" is not an octal file mode such as 0660"},
      {"socket_mode: 0888\n", "f:1: socket_mode: \"0888\" is not an octal file mode such as 0660"},
      {"socket_mode: 4755\n", "f:1: socket_mode: \"4755\" is not an octal file mode such as 0660"},
      {"socket_group: a b\n", "f:1: socket_group: \"a b\" is not a name or a number"},
      {"state_dir: \"\"\n", "f:1: state_dir: \"\" is not a path"},
      {"metrics_listen: 9323\n",
       "f:1: metrics_listen: \"9323\" is not ADDR:PORT with an IP address and a port from 1 to "
       "65535, such as 127.0.0.1:9323 or [::1]:9323"},
      {"engine: tcp://10.0.0.1:2375\n",
       "f:1: engine: \"tcp://10.0.0.1:2375\" is not unix:///PATH: droverd connects only to the "
       "engine on its own host"},
      {"engine: unix://x.sock\n",
       "f:1: engine: \"unix://x.sock\" must name an absolute path, as in "
       "unix:///run/x.sock"},
      {"listen: /run/x.sock\n",
       "f:1: listen: \"/run/x.sock\" is not a listen URL: unix:///PATH, tcp://ADDR:PORT, "
       "plain-tcp://127.0.0.1:PORT or fd://"},
      {"listen: plain-tcp://0.0.0.0:2375\n",
       "f:1: listen: \"plain-tcp://0.0.0.0:2375\" would make anyone who can reach that address "
       "root on this host; use tcp:// with tls_ca, tls_cert and tls_key, or listen on 127.0.0.1 or "
       "[::1]"},
      {"tls_cert: /cert\nlisten: tcp://0.0.0.0:2376\n",
       "f:2: listen: \"tcp://0.0.0.0:2376\" requires tls_key in addition to tls_cert"},
      {"tls_key: /key\nlisten: tcp://0.0.0.0:2376\n",
       "f:2: listen: \"tcp://0.0.0.0:2376\" requires tls_cert in addition to tls_key"},
      {"listen: [unix:///a, unix:///a?mode=0600]\n",
       "f:1: listen: \"unix:///a?mode=0600\" is given twice"},
      {"listen: unix:///var/run/docker.sock\n",
       "f:1: listen: \"unix:///var/run/docker.sock\" is the engine's own socket"},
  };
  for (const Row& row : rows) {
    std::string seen = problemsOf(row.yaml);
    cr_expect_eq(seen, row.wrong, "%s", seen.c_str());
  }
}

Test(config, all_problems_are_reported_at_once) {
  cr_assert_eq(problemsOf("log_level: loud\nmax_headers: 0\nlog_level: info\nnmae: x\n"
                          "listen: [unix:a, tcp:b]\n"),
               "f:3: \"log_level\" is already set in line 1\n"
               "f:1: log_level: \"loud\" is not one of trace, debug, info, warn, error\n"
               "f:2: max_headers: \"0\" is not a whole number from 10 to 10000\n"
               "f:4: unknown key \"nmae\"; did you mean name?\n"
               "f:5: listen: \"unix:a\" is not a listen URL: unix:///PATH, tcp://ADDR:PORT, "
               "plain-tcp://127.0.0.1:PORT or fd://\n"
               "f:5: listen: \"tcp:b\" is not a listen URL: unix:///PATH, tcp://ADDR:PORT, "
               "plain-tcp://127.0.0.1:PORT or fd://");
}

Test(config, of_very_many_problems_the_first_are_shown) {
  std::string yaml;
  for (int i = 0; i < 100; ++i) yaml += "unheard_of_" + std::to_string(i) + ": 1\n";
  std::string seen = problemsOf(yaml);
  cr_assert(seen.ends_with("\n... and 80 more"), "%s", seen.c_str());
}

Test(config, node_names_are_like_host_names) {
  const std::string longest(63, 'a');
  for (const std::string& name :
       {std::string("a"), std::string("db-2.example.org"), std::string("Node_7"), longest}) {
    cr_expect_eq(configOf("name: " + name).name, name);
  }
  for (const std::string& name : {std::string("-a"), std::string("a."), std::string("a/b"),
                                  std::string("gr\xc3\xbcn"), longest + "a"}) {
    cr_expect(problemsOf("name: " + name).starts_with("f:1: name: \"" + name + "\" is not a name"));
  }
}

Test(config, flags_win_over_the_file) {
  TemporaryFile file("log_level: warn\nname: from-file\nlisten: [unix:///a, unix:///b]\n");
  CommandLine line = parse({"--config", file.name(), "--log-level", "debug", "--listen=unix:///c",
                            "--listen", "plain-tcp://[::1]:2375", "--metrics-listen", ""});
  cr_assert_not(line.exitCode.has_value());
  cr_assert_eq(line.config.logLevel, base::Level::debug);
  cr_assert_eq(line.config.name, "from-file");
  cr_assert_eq(proxy::encode(line.config.listen), "unix:///c, plain-tcp://[::1]:2375");
  cr_assert(!line.config.metricsListen);
}

Test(config, every_key_has_a_flag_that_takes_its_default) {
  Config defaults;
  proxy::Config::fields([&](const base::SettingKey& key, auto member) {
    std::string flag = "--" + std::string(key.name);
    std::replace(flag.begin(), flag.end(), '_', '-');
    std::string value = proxy::encode(defaults.*member);
    std::string wrong = problemsOfFlags({"--config", "/dev/null", flag.c_str(), value.c_str()});
    cr_expect_eq(wrong, "", "%s %s: %s", flag.c_str(), value.c_str(), wrong.c_str());
  });
}

Test(config, bad_flags_are_named_with_what_is_allowed) {
  struct Row {
    std::vector<const char*> arguments;
    std::string_view wrong;
  };
  const Row rows[] = {
      {{"--log-level", "loud"},
       "--log-level: \"loud\" is not one of trace, debug, info, warn, error"},
      {{"--log-levle", "info"},
       "--log-levle: unknown flag; did you mean --log-level?\n"
       "info: unexpected argument; droverd takes only flags, see --help"},
      {{"--colour=red"},
       "--colour: unknown flag; see droverd --help, and the changelog for renamed flags"},
      {{"start"}, "start: unexpected argument; droverd takes only flags, see --help"},
      {{"--name", "a", "--name", "b"}, "--name: takes one value, not a list"},
      {{"--listen", "tcp://0.0.0.0:1", "--tls-cert", "/cert"},
       "--listen: \"tcp://0.0.0.0:1\" requires tls_key in addition to tls_cert"},
      {{"--config", "/nonexistent.yml"}, "cannot read /nonexistent.yml: No such file or directory"},
  };
  for (const Row& row : rows) {
    std::vector<const char*> arguments = row.arguments;
    if (arguments[0] != std::string_view("--config")) {
      arguments.insert(arguments.begin(), {"--config", "/dev/null"});
    }
    std::string seen = problemsOfFlags(arguments);
    cr_expect_eq(seen, row.wrong, "%s", seen.c_str());
  }
}

Test(config, a_flag_without_its_value_is_refused) {
  cr_assert_neq(problemsOfFlags({"--config", "/dev/null", "--name"}), "");
}

Test(config, only_the_default_file_may_be_absent) {
  proxy::ConfigSource source;
  source.file = "/nonexistent.yml";
  source.flags = {{"name", {"n"}, "--name"}};
  cr_assert_eq(proxy::load(source).name, "n");
  source.fileMustExist = true;
  cr_assert_throw(proxy::load(source), ConfigError);
}

Test(config, help_version_and_check_print_and_end) {
  std::string printed;
  cr_assert_eq(parse({"--version"}, &printed).exitCode, 0);
  cr_assert_eq(printed, "droverd 1.2.3\n");

  cr_assert_eq(parse({"--help"}, &printed).exitCode, 0);
  proxy::Config::fields([&](const base::SettingKey& key, auto) {
    std::string flag = "  --" + std::string(key.name) + " VALUE";
    std::replace(flag.begin(), flag.end(), '_', '-');
    cr_expect(printed.find(flag) != printed.npos, "%s", flag.c_str());
  });

  TemporaryFile file("name: n\n");
  cr_assert_eq(parse({"--check-config", "--config", file.name()}, &printed).exitCode, 0);
  cr_assert_eq(printed, "The configuration is valid.\n");
}

Test(config, an_empty_value_does_not_take_the_next_flag) {
  cr_assert_eq(parse({"--config", "/dev/null", "--cleanup-keep=", "--check-config"}).exitCode, 0);
}

Test(config, check_also_looks_for_the_tls_files) {
  cr_assert_eq(
      problemsOfFlags({"--check-config", "--config", "/dev/null", "--tls-key", "/none.pem"}),
      "tls_key: cannot read /none.pem: No such file or directory");
}

Test(config, the_yaml_reference_is_the_default_configuration_commented_out) {
  std::string text = proxy::reference("yaml");
  std::string yaml;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    bool isSetting = line.starts_with("#") && !line.starts_with("# ");
    bool isItem = line.starts_with("#  - ");
    if (isSetting || isItem) yaml += line.substr(1) + "\n";
  }
  cr_assert(configOf(yaml) == configOf(""), "%s", yaml.c_str());
}

Test(config, the_reference_has_a_line_for_each_key_in_three_forms) {
  proxy::Config::fields([&](const base::SettingKey& key, auto) {
    std::string name(key.name);
    cr_expect(proxy::reference("markdown").find("| `" + name + "` |") != std::string::npos);
    cr_expect(proxy::reference("yaml").find("\n#" + name + ":") != std::string::npos);
  });
  cr_expect(proxy::reference("man").find("\n.BI \\-\\-log\\-level ") != std::string::npos);
  cr_expect(proxy::reference("man-file").find("\n.BI log_level: ") != std::string::npos);
  cr_expect_throw(proxy::reference("html"), ConfigError);
}

Test(config, reload_takes_over_what_it_can_and_names_the_rest) {
  Config running = configOf("log_level: info\nname: a\ntls_key: /k\ntls_ca: /ca\n");
  Config fresh = configOf("log_level: debug\nname: b\nheader_timeout: 1s\ntls_key: /k2\n");
  proxy::Reloaded result = proxy::reload(running, fresh);

  Config want = running;
  want.logLevel = base::Level::debug;
  want.headTimeout = 1s;
  want.tlsKey = "/k2";
  cr_assert(result.config == want);
  cr_assert(result.changed ==
            std::vector<std::string>(
                {"tls_key: /k -> /k2", "log_level: info -> debug", "header_timeout: 30s -> 1s"}));
  // A running TLS listener cannot do without its CA.
  cr_assert(result.needRestart == std::vector<std::string>({"name", "tls_ca"}));
}

Test(config, reload_reads_the_file_anew_and_the_flags_win_again) {
  TemporaryFile file("log_level: info\nmax_headers: 50\n");
  CommandLine line = parse({"--config", file.name(), "--log-level", "warn"});
  file.write("log_level: debug\nmax_headers: 60\n");
  Config fresh = proxy::load(line.source);
  cr_assert_eq(fresh.logLevel, base::Level::warn);
  cr_assert_eq(fresh.maxHeaders, 60);
}

Test(config, usual_spellings_mean_the_same_as_the_documented_ones) {
  cr_expect(configOf("log_level: DEBUG\n").logLevel == base::Level::debug);
  cr_expect(configOf("log-level: warning\n").logLevel == base::Level::warn);
  cr_expect(configOf("shutdown_timeout: 1m30s\n").graceTime == 90s);
  for (std::string size : {"16MB", "16M", "16m", "16 MiB"})
    cr_expect_eq(configOf("max_body_bytes: " + size).maxBodyBytes, 16U << 20U, "%s", size.c_str());
  for (std::string off : {"false", "No", "OFF", "0"})
    cr_expect_not(configOf("measure_load: " + off).measureLoad, "%s", off.c_str());
  cr_expect(configOf("node_labels:\n  zone: a\n  disk: ssd\n").nodeLabels ==
            configOf("node_labels: [zone=a, disk=ssd]\n").nodeLabels);
  for (std::string entries : {"[web=80, db=5432/tcp]", "{web: 80, db: 5432/tcp}"})
    cr_expect_eq(configOf("lb_entrypoints: " + entries).balanceEntries, "web=80, db=5432/tcp");
  cr_expect(configOf("metrics_listen: :9323\n").metricsListen ==
            configOf("metrics_listen: 0.0.0.0:9323\n").metricsListen);
}

Test(config, acme_settings_are_not_described_as_paths) {
  const std::string server = problemsOf("acme_server: \"a\\tb\""),
                    email = problemsOf("acme_email: \"a\\tb\"");
  cr_expect(server.ends_with("is not letsencrypt, or the URL of an ACME directory"), "%s",
            server.c_str());
  cr_expect(email.ends_with("is not an email address"), "%s", email.c_str());
}

Test(config, web_url_becomes_an_origin_as_browsers_send_it) {
  const std::string listens = "web_listen: 0.0.0.0:443\nweb_url: ";
  cr_expect_eq(configOf(listens + "HTTPS://Drover.Example:443/").webUrl, "https://drover.example");
  for (const char* wrong : {"http://a", "a.example", "https://", "https://a/ui", "https://u@a"})
    cr_expect_throw(loadText(listens + wrong, "f", {}), ConfigError, "%s", wrong);
}

Test(config, the_clusters_settings_apply_where_the_file_has_none) {
  const proxy::Config config =
      proxy::withShared(configOf("web_url: https://own.example\nreschedule: off"),
                        {{"web_url", "https://all.example"},
                         {"web_listen", "0.0.0.0:8443"},
                         {"reschedule", "on"},
                         {"publish_allow", "10.0.0.0/8, ::/0"},
                         {"gossip_port", "1"},
                         {"of_a_later_release", "x"}});
  cr_expect_eq(config.webUrl, "https://own.example");
  cr_expect_not(config.reschedule);
  cr_expect(config.webListen && config.webListen->port == 8443);
  cr_expect_eq(config.publishAllow.size(), 2);
  cr_expect_eq(config.gossipPort, 7946);
}

Test(config, only_peer_is_a_way_to_authenticate_on_a_socket) {
  const Config config = configOf("listen: unix:///u.sock?auth=peer");
  cr_expect_eq(encode(config.listen.at(0)), "unix:///u.sock?auth=peer");
  cr_expect_throw(loadText("listen: unix:///u.sock?auth=Peer", "f", {}), ConfigError);
}
