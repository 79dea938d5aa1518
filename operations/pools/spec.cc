#include "operations/pools/spec.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/duration.h"
#include "base/utf8.h"
#include "cluster/environment.h"
#include "labels/node_rules.h"
#include "labels/text.h"

namespace pools {
namespace {

// An instance's name adds a suffix, and must still be a host name.
constexpr size_t maxNameBytes = 40;
constexpr size_t maxLineBytes = 2048, maxEntries = 50;
constexpr int64_t longestCooldown = 30 * 24 * 3600;

void require(bool holds, const std::string& message) {
  if (!holds) throw base::ApiError(400, message);
}

void requireKnownMembers(const rapidjson::Value& object, const std::string& what,
                         const std::vector<std::string>& known) {
  require(object.IsObject(), what + " must be a JSON object");
  for (const auto& each : object.GetObject()) {
    const std::string_view name = base::asText(each.name);
    require(std::ranges::count(known, name) > 0, what + " has no member " + labels::shown(name) +
                                                     "; use " + labels::alternatives(known));
  }
}

std::string lineOf(const rapidjson::Value& value, const std::string& what) {
  require(value.IsString() && value.GetStringLength() <= maxLineBytes &&
              base::isText(base::asText(value)) && !labels::hasControls(base::asText(value)),
          what + " must be a string of one line and at most 2048 bytes");
  return std::string(base::asText(value));
}

void readField(const rapidjson::Value& object, const char* name, std::string& field) {
  if (const rapidjson::Value* given = base::member(object, name)) field = lineOf(*given, name);
}

void readField(const rapidjson::Value& object, const char* name, uint64_t& field) {
  const rapidjson::Value* given = base::member(object, name);
  require(!given || given->IsUint64(), std::string(name) + " must be a whole number, 0 or more");
  if (given) field = given->GetUint64();
}

void readField(const rapidjson::Value& object, const char* name, bool& field) {
  const rapidjson::Value* given = base::member(object, name);
  require(!given || given->IsBool(), std::string(name) + " must be true or false");
  if (given) field = given->GetBool();
}

void mergeLabels(const rapidjson::Value& given, std::map<std::string, std::string>& all) {
  require(given.IsObject(), "Labels must be an object of strings");
  for (const auto& each : given.GetObject()) {
    const std::string key = lineOf(each.name, "the key of a label");
    if (each.value.IsNull()) {
      all.erase(key);
      continue;
    }
    require(!key.empty(), "a label has an empty key");
    require(key != cluster::environmentLabel && key != poolLabel && key != instanceLabel,
            "the pool sets the label " + key + " itself; omit it");
    all[key] = lineOf(each.value, "label " + key);
    if (const std::optional<labels::Problem> problem = labels::problemOfNodeLabel(key, all[key]))
      throw base::ApiError(400, problem->message());
  }
  require(all.size() <= maxEntries, "a pool can have at most 50 labels");
}

void readInstall(const rapidjson::Value& given, Install& install) {
  requireKnownMembers(
      given, "Install",
      {"Package", "SHA256", "Version", "Advertise", "Settings", "NoDocker", "Container"});
  readField(given, "Package", install.package);
  readField(given, "SHA256", install.sha256);
  readField(given, "Version", install.version);
  readField(given, "Advertise", install.advertise);
  readField(given, "NoDocker", install.noDocker);
  readField(given, "Container", install.container);
  if (const rapidjson::Value* settings = base::member(given, "Settings")) {
    require(settings->IsArray() && settings->Size() <= maxEntries,
            "Settings must be a list of at most 50 strings");
    install.settings.clear();
    for (const rapidjson::Value& each : base::elements(*settings)) {
      const std::string& setting = install.settings.emplace_back(lineOf(each, "a setting"));
      require(setting.find('=') != setting.npos && setting[0] != '=',
              "a setting must have the form KEY=VALUE");
    }
  }
  const std::string& url = install.package;
  require(url.empty() || url.starts_with("http://") || url.starts_with("https://"),
          "the package must be an http or https URL that new hosts can download");
  require(url.find('@') >= url.find('/', std::string_view("https://").size()),
          "the URL of the package cannot have credentials, because all users can read it");
  require(url.empty() || install.version.empty(), "use either --package or --version");
  require(install.sha256.empty() ||
              (install.sha256.size() == 64 &&
               install.sha256.find_first_not_of("0123456789abcdefABCDEF") == std::string::npos),
          "the checksum must be 64 hexadecimal digits");
}

bool isPoolName(std::string_view name) {
  return !name.empty() && name.size() <= maxNameBytes && !name.starts_with('-') &&
         !name.ends_with('-') &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == name.npos;
}

}  // namespace

int64_t Spec::cooldownSeconds() const {
  const std::optional<std::chrono::milliseconds> parsed = base::parseLongDuration(cooldown);
  return parsed ? std::chrono::floor<std::chrono::seconds>(*parsed).count() : 0;
}

void readSpec(const rapidjson::Value& request, Spec& spec) {
  requireKnownMembers(request, "a pool",
                      {"Name", "Provider", "Options", "Secret", "Labels", "Min", "Max", "CPU",
                       "Cooldown", "NodeNanoCPUs", "NodeMemory", "Paused", "Install"});
  readField(request, "Name", spec.name);
  require(isPoolName(spec.name),
          "invalid pool name " + labels::shown(spec.name) +
              "; host names are made from it, so use up to 40 lowercase letters, digits and "
              "inner hyphens");
  providers::readAccount(request, spec.account);
  readField(request, "Min", spec.min);
  readField(request, "Max", spec.max);
  readField(request, "CPU", spec.cpu);
  readField(request, "Cooldown", spec.cooldown);
  readField(request, "NodeNanoCPUs", spec.nodeNanoCpus);
  readField(request, "NodeMemory", spec.nodeMemory);
  readField(request, "Paused", spec.isPaused);
  if (const rapidjson::Value& given = base::child(request, "Labels"); !given.IsNull())
    mergeLabels(given, spec.labels);
  if (const rapidjson::Value& given = base::child(request, "Install"); !given.IsNull())
    readInstall(given, spec.install);
  require(spec.max <= maxPoolSize, "--max can be at most 1000");
  require(spec.min <= spec.max, "--min " + std::to_string(spec.min) + " is greater than --max " +
                                    std::to_string(spec.max));
  require(spec.cpu < 100, "--cpu must be a percentage from 1 to 99, or 0 to turn it off");
  require(spec.cooldownSeconds() >= 1 && spec.cooldownSeconds() <= longestCooldown,
          "--cooldown must be a duration from 1s to 30d, such as 10m");
}

void writeSpec(base::JsonWriter& json, const Spec& spec) {
  providers::writeAccount(json.member("Name", spec.name), spec.account);
  json.members("Labels", spec.labels).member("Min", spec.min).member("Max", spec.max);
  json.member("CPU", spec.cpu).member("Cooldown", spec.cooldown);
  json.member("NodeNanoCPUs", spec.nodeNanoCpus).member("NodeMemory", spec.nodeMemory);
  const Install& install = spec.install;
  json.member("Paused", spec.isPaused).object("Install").member("Package", install.package);
  json.member("SHA256", install.sha256).member("Version", install.version);
  json.member("Advertise", install.advertise).members("Settings", install.settings);
  json.member("NoDocker", install.noDocker).member("Container", install.container).endObject();
}

std::vector<std::string> installerArguments(const Install& install) {
  std::vector<std::string> words;
  const auto add = [&words](const char* option, const std::string& value) {
    if (!value.empty()) words.insert(words.end(), {option, value});
  };
  add("--package", install.package);
  add("--sha256", install.sha256);
  add("--version", install.version);
  add("--advertise", install.advertise);
  for (const std::string& each : install.settings) add("--set", each);
  if (install.noDocker) words.emplace_back("--no-docker");
  if (install.container) words.emplace_back("--container");
  return words;
}

}  // namespace pools
