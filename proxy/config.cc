#include "proxy/config.h"

#include "base/spelling.h"
#include "base/yaml.h"
#include "ingress/ports/loopback_relay.h"
#include "labels/words.h"
#include "overlay/model/service_address.h"
#include "proxy/shared_settings.h"
#include "proxy/value_text.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <climits>
#include <map>
#include <system_error>
#include <utility>

namespace proxy {

namespace {

// More than this many problems are not read by anyone.
constexpr std::size_t problemLimit = 20;

// One problem a line, whatever characters the problems quote.
std::string joinedProblems(const std::vector<std::string>& problems) {
  std::string text;
  for (std::size_t i = 0; i < problems.size() && i < problemLimit; ++i) {
    if (!text.empty()) text += '\n';
    for (char c : problems[i]) text += static_cast<unsigned char>(c) < 0x20 || c == 0x7f ? '?' : c;
  }
  if (problems.size() > problemLimit) {
    text += "\n... and " + std::to_string(problems.size() - problemLimit) + " more";
  }
  return text;
}

// Returns the setting with its items as one comma-separated value.
Setting joined(const Setting& setting) {
  return {setting.key, {encode(setting.values)}, setting.where};
}

// Puts settings into a Config, noting what is wrong with them and where each key came from.
class Assembly {
 public:
  explicit Assembly(Config config = {}) : config_(std::move(config)) {}

  // `text` has the items of a list with commas between them.
  void applyShared(const std::string& name, const std::string& text) {
    Config::fields([&](const base::SettingKey& key, auto member) {
      if (key.name != name || config_.givenKeys.contains(name)) return;
      Setting setting{name, {text}, ""};
      if constexpr (std::is_same_v<decltype(config_.*member), std::vector<std::string>&>) {
        setting.values.clear();
        for (const labels::Part& each : labels::parts(text)) setting.values.emplace_back(each.text);
      }
      set(setting, key, config_.*member);
    });
  }

  // Later settings replace earlier ones.
  void apply(const Setting& setting) {
    bool known = false;
    Config::fields([&](const base::SettingKey& key, auto member) {
      if (key.name != setting.key) return;
      known = true;
      config_.givenKeys.emplace(key.name);
      where_[std::string(key.name)] =
          isFlag(setting) ? setting.where : setting.where + ": " + setting.key;
      using Form = base::SettingKey::Form;
      if (setting.isMapping && key.form != Form::label && key.form != Form::entries) {
        problemAt(key.name, "cannot be a mapping");
      } else {
        set(key.form == Form::entries ? joined(setting) : setting, key, config_.*member);
      }
    });
    if (!known) unknown(setting);
  }

  void problem(std::string text) { problems_.push_back(std::move(text)); }

  // Checks what single values cannot tell, and gives out the result. Throws ConfigError.
  Config finish() {
    if (config_.name.empty()) useHostName();
    checkListeners();
    checkJoin();
    checkWeb();
    if (!problems_.empty()) throw ConfigError(problems_);
    return std::move(config_);
  }

 private:
  static bool isFlag(const Setting& setting) { return setting.where.starts_with("--"); }

  void problemAt(std::string_view key, const std::string& what) {
    auto where = where_.find(key);
    problem((where == where_.end() ? std::string(key) : where->second) + ": " + what);
  }

  template <class T>
  void set(const Setting& setting, const base::SettingKey& key, T& value) {
    if (setting.isList || setting.values.size() != 1) {
      problemAt(key.name, "takes one value, not a list");
      return;
    }
    std::string wrong = decode(setting.values[0], key, value);
    if (!wrong.empty()) problemAt(key.name, wrong);
  }

  void set(const Setting& setting, const base::SettingKey& key, std::vector<Listener>& value) {
    value.clear();
    if (setting.values.empty()) problemAt(key.name, "needs at least one URL");
    for (const std::string& text : setting.values) {
      Listener listener;
      std::string wrong = decode(text, key, listener);
      if (wrong.empty()) {
        value.push_back(std::move(listener));
      } else {
        problemAt(key.name, wrong);
      }
    }
  }

  void set(const Setting& setting, const base::SettingKey& key, std::vector<std::string>& value) {
    value.clear();
    for (const std::string& text : setting.values) {
      std::string each;
      std::string wrong = decode(text, key, each);
      if (!wrong.empty()) problemAt(key.name, wrong);
      if (wrong.empty() && !each.empty()) value.push_back(std::move(each));
    }
  }

  // Items are named by their number, since a URL may be a secret.
  void set(const Setting& setting, const base::SettingKey& key, std::vector<hooks::Hook>& value) {
    value.clear();
    for (size_t i = 0; i < setting.values.size(); i++) {
      if (setting.values[i].empty()) continue;
      base::Result<hooks::Hook> hook = hooks::parseHook(setting.values[i]);
      if (hook.ok()) {
        value.push_back(std::move(hook.value()));
      } else {
        problemAt(key.name, "item " + std::to_string(i + 1) + ": " + hook.why());
      }
    }
  }

  void unknown(const Setting& setting) {
    std::vector<std::string> keys;
    Config::fields([&](const base::SettingKey& key, auto) { keys.emplace_back(key.name); });
    std::string best = base::nearestByTypo(setting.key, keys);
    problem(setting.where + ": unknown key " + inQuotes(setting.key) +
            (best.empty()
                 ? "; see droverd --help for the valid keys, and the changelog for renamed ones"
                 : "; did you mean " + best + "?"));
  }

  void useHostName() {
    char host[HOST_NAME_MAX + 1] = {};
    ::gethostname(host, sizeof host - 1);
    base::SettingKey key{.name = "name", .help = {}, .form = base::SettingKey::Form::nodeName};
    std::string wrong = decode(host, key, config_.name);
    if (!wrong.empty())
      problem("name: the host name " + wrong + "; set a node name with name or --name");
  }

  void checkListeners() {
    for (auto listener = config_.listen.begin(); listener != config_.listen.end(); ++listener) {
      std::string url = inQuotes(encode(*listener));
      bool repeated = std::any_of(config_.listen.begin(), listener, [&](const Listener& earlier) {
        return earlier.kind == listener->kind && earlier.path == listener->path &&
               earlier.address == listener->address;
      });
      if (repeated) problemAt("listen", url + " is given twice");
      if (listener->kind == Listener::Kind::unixSocket && listener->path == config_.engine.path) {
        problemAt("listen", url + " is the engine's own socket");
      }
      if (listener->kind == Listener::Kind::tls) checkTls(url);
    }
  }

  // Browsers send an origin in lower case, and without a slash or the default port.
  void checkWeb() {
    if (config_.webListen) checkTls("web_listen");
    std::string& url = config_.webUrl;
    if (url.empty()) return;
    std::ranges::transform(url, url.begin(), [](unsigned char c) { return std::tolower(c); });
    for (const std::string_view end : {"/", ":443"}) {
      if (url.ends_with(end)) url.erase(url.size() - end.size());
    }
    constexpr std::string_view scheme = "https://";
    if (!url.starts_with(scheme) || url.size() == scheme.size() ||
        url.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-:[]", scheme.size()) !=
            url.npos)
      problemAt("web_url", inQuotes(url) + " is not https://HOST or https://HOST:PORT");
  }

  void checkJoin() {
    if (!config_.join.empty() && config_.joinTokenFile.empty())
      problemAt("join", "requires join_token_file, with the token from docker swarm join-token");
  }

  // Without files, TCP is served with the cluster's certificate and for its clients. A certificate
  // without its key, or the other way round, is a mistake.
  void checkTls(const std::string& url) {
    if (config_.tlsCert.empty() == config_.tlsKey.empty()) return;
    bool hasCert = !config_.tlsCert.empty();
    problemAt("listen", url + " requires " +
                            (hasCert ? "tls_key in addition to tls_cert"
                                     : "tls_cert in addition to tls_key"));
  }

  Config config_;
  std::vector<std::string> problems_;
  std::map<std::string, std::string, std::less<>> where_;  // "FILE:LINE: KEY" or "--FLAG"
};

Config assemble(const base::YamlFile& yaml, std::string_view file,
                const std::vector<Setting>& flags) {
  Assembly assembly;
  for (const std::string& problem : yaml.problems) assembly.problem(problem);
  std::map<std::string, int> lines;  // by key
  for (const base::YamlEntry& entry : yaml.entries) {
    Setting setting{entry.key,
                    {},
                    std::string(file) + ":" + std::to_string(entry.line),
                    entry.isList,
                    entry.isMapping};
    std::replace(setting.key.begin(), setting.key.end(), '-', '_');
    if (auto [first, isNew] = lines.emplace(setting.key, entry.line); !isNew)
      assembly.problem(setting.where + ": " + inQuotes(entry.key) + " is already set in line " +
                       std::to_string(first->second));
    bool hasNull = false;
    for (const base::YamlValue& value : entry.values) {
      setting.values.push_back(value.text);
      hasNull = hasNull || value.isNull;
    }
    if (hasNull) {
      assembly.problem(setting.where + ": " + entry.key +
                       ": has no value; set one or remove the line");
    } else {
      assembly.apply(setting);
    }
  }
  for (const Setting& flag : flags) assembly.apply(flag);
  return assembly.finish();
}

}  // namespace

ConfigError::ConfigError(const std::vector<std::string>& problems)
    : std::runtime_error(joinedProblems(problems)) {}

Config load(const ConfigSource& source) {
  bool absent = ::access(source.file.c_str(), F_OK) != 0 && errno == ENOENT;
  if (absent && !source.fileMustExist) return assemble({}, source.file, source.flags);
  return assemble(base::loadYaml(source.file), source.file, source.flags);
}

Config loadText(std::string_view yaml, std::string_view file, const std::vector<Setting>& flags) {
  return assemble(base::parseYaml(yaml, file), file, flags);
}

Reloaded reload(const Config& running, const Config& fresh) {
  Reloaded result{running, {}, {}};
  result.config.givenKeys = fresh.givenKeys;
  if (running.balanceEntries.empty()) result.config.givenKeys.emplace("lb_entrypoints");
  Config::fields([&](const base::SettingKey& key, auto member) {
    if (running.*member == fresh.*member) return;
    // A certificate can be replaced but not taken from a TLS listener that goes on running.
    bool vanishes = encode(fresh.*member).empty();
    // The load balancer can be changed, but not turned on or off.
    const bool isShared =
        isSharedSetting(key.name) &&
        (key.name != "lb_entrypoints" || !(vanishes || running.balanceEntries.empty()));
    if (isShared || (key.reloads && !vanishes)) {
      result.config.*member = fresh.*member;
      result.changed.push_back(std::string(key.name) + ": " + encode(running.*member) + " -> " +
                               encode(fresh.*member));
    } else {
      result.needRestart.emplace_back(key.name);
    }
  });
  return result;
}

std::string sharedSettingName(std::string name) {
  std::ranges::replace(name, '-', '_');
  if (isSharedSetting(name)) return name;
  std::vector<std::string> shared;
  bool isOfNode = false;
  Config::fields([&](const base::SettingKey& each, auto) {
    if (isSharedSetting(each.name)) shared.emplace_back(each.name);
    isOfNode = isOfNode || each.name == name;
  });
  if (isOfNode)
    throw ConfigError({name + " cannot be set for the whole cluster; set it in " +
                       ConfigSource().file + " on each node"});
  const std::string best = base::nearestByTypo(name, shared);
  throw ConfigError(
      {"unknown setting " + inQuotes(name) +
       (best.empty() ? "; see \"docker drover config ls\"" : "; did you mean " + best + "?")});
}

std::string canonicalValue(const std::string& name, const std::string& value) {
  Config blank;
  blank.name = "node";
  const Config config = withShared(std::move(blank), {{name, value}});
  if (config.balanceEntries.empty())
    throw ConfigError({name + ": only a node's own file can turn its load balancer off"});
  const bool isAcmeServer = config.acmeServer.empty() || config.acmeServer == "letsencrypt" ||
                            config.acmeServer == "letsencrypt-test" ||
                            config.acmeServer.starts_with("https://");
  if (!isAcmeServer)
    throw ConfigError({name + ": must be letsencrypt, letsencrypt-test, or an https:// URL"});
  const std::string& url = config.webUrl;
  if (const size_t colon = url.rfind(':'); colon != url.find(':') && !url.ends_with(']')) {
    const unsigned long port = std::strtoul(url.c_str() + colon + 1, nullptr, 10);
    if (port == 0 || port > UINT16_MAX) throw ConfigError({name + ": the port is not valid"});
  }
  const std::string& email = config.acmeEmail;
  if (!email.empty() && (std::ranges::count(email, '@') != 1 || email.starts_with('@') ||
                         email.ends_with('@') || email.find(' ') != std::string::npos))
    throw ConfigError({name + ": must be one address, such as ops@example.com"});
  return shownSettings(config).at(name);
}

Config withShared(Config own, const api::TextMap& shared) {
  Assembly assembly(std::move(own));
  // A later release may share more settings.
  for (const auto& [name, value] : shared) {
    if (isSharedSetting(name)) assembly.applyShared(name, value);
  }
  return assembly.finish();
}

std::vector<api::ClusterSetting> describeSharedSettings() {
  const Config defaults;
  std::vector<api::ClusterSetting> all;
  Config::fields([&](const base::SettingKey& key, auto member) {
    if (!isSharedSetting(key.name)) return;
    const std::string_view help = key.help.substr(0, key.help.find(" Must be the same"));
    all.push_back({std::string(key.name),
                   std::string(help),
                   describe(key, defaults.*member),
                   encode(defaults.*member),
                   std::nullopt,
                   {}});
  });
  return all;
}

auth::Listeners listenersOf(const Config& config) {
  auth::Listeners listeners;
  listeners.ownCertificate = config.tlsCert;
  if (config.webListen) listeners.webPort = config.webListen->port;
  listeners.ports = {overlay::nameServerPort.served, overlay::metadataPort.served,
                     ingress::loopbackRelayPort};
  for (const int port : {config.gossipPort, config.wireguardPort, config.vxlanPort})
    listeners.ports.insert(static_cast<uint16_t>(port));
  for (const std::optional<Address>& address :
       {config.webListen, config.metricsListen, config.webhookListen}) {
    if (address) listeners.ports.insert(address->port);
  }
  for (const Listener& listener : config.listen) {
    if (listener.address.port != 0) listeners.ports.insert(listener.address.port);
    if (listener.kind == Listener::Kind::plain) listeners.hasPlainTcp = true;
    if (listener.kind == Listener::Kind::tls && listeners.tlsPort == 0)
      listeners.tlsPort = listener.address.port;
  }
  return listeners;
}

diagnosis::Settings shownSettings(const Config& config) {
  diagnosis::Settings shown;
  Config::fields([&](const base::SettingKey& key, auto member) {
    if (key.name != "hooks") shown.emplace(key.name, encode(config.*member));
  });
  return shown;
}

std::vector<std::string> systemProblems(const Config& config) {
  std::vector<std::string> problems;
  for (auto [key, file] : {std::pair{"tls_ca", &config.tlsCa},
                           {"tls_cert", &config.tlsCert},
                           {"tls_key", &config.tlsKey},
                           {"audit_syslog_ca", &config.auditSyslogCa},
                           {"join_token_file", &config.joinTokenFile}}) {
    if (file->empty() || ::access(file->c_str(), R_OK) == 0) continue;
    // A member never reads its join token again, so the file may have been deleted.
    if (file == &config.joinTokenFile &&
        ::access((config.stateDir + "/drover.db").c_str(), F_OK) == 0)
      continue;
    problems.push_back(std::string(key) + ": cannot read " + *file + ": " +
                       std::generic_category().message(errno));
  }
  return problems;
}

}  // namespace proxy
