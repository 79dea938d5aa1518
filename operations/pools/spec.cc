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

const std::string& lineOf(const std::string& text, const std::string& what) {
  require(text.size() <= maxLineBytes && base::isText(text) && !labels::hasControls(text),
          what + " must be a string of one line and at most 2048 bytes");
  return text;
}

void changeLine(const std::optional<std::string>& given, const char* name, std::string& field) {
  if (given) field = lineOf(*given, name);
}

void mergeLabels(const api::MapChanges& given, std::map<std::string, std::string>& all) {
  for (const auto& [key, value] : given) {
    lineOf(key, "the key of a label");
    if (!value) {
      all.erase(key);
      continue;
    }
    require(!key.empty(), "a label has an empty key");
    require(key != cluster::environmentLabel && key != poolLabel && key != instanceLabel,
            "the pool sets the label " + key + " itself; omit it");
    all[key] = lineOf(*value, "label " + key);
    if (const std::optional<labels::Problem> problem = labels::problemOfNodeLabel(key, all[key]))
      throw base::ApiError(400, problem->message());
  }
  require(all.size() <= maxEntries, "a pool can have at most 50 labels");
}

void changeInstall(const api::InstallOptionsChange& given, Install& install) {
  changeLine(given.package, "Package", install.package);
  changeLine(given.sha256, "SHA256", install.sha256);
  changeLine(given.version, "Version", install.version);
  changeLine(given.advertise, "Advertise", install.advertise);
  install.noDocker = given.noDocker.value_or(install.noDocker);
  install.container = given.container.value_or(install.container);
  install.settings = given.settings.value_or(install.settings);
  require(install.settings.size() <= maxEntries, "Settings must be a list of at most 50 strings");
  for (const std::string& each : install.settings)
    require(lineOf(each, "a setting").contains('=') && each[0] != '=',
            "a setting must have the form KEY=VALUE");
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

void changeSpec(const api::PoolSpec& given, Spec& spec) {
  changeLine(given.name, "Name", spec.name);
  require(isPoolName(spec.name),
          "invalid pool name " + labels::shown(spec.name) +
              "; host names are made from it, so use up to 40 lowercase letters, digits and "
              "inner hyphens");
  providers::changeAccount(given, spec.account);
  spec.min = given.min.value_or(spec.min);
  spec.max = given.max.value_or(spec.max);
  spec.cpu = given.cpu.value_or(spec.cpu);
  changeLine(given.cooldown, "Cooldown", spec.cooldown);
  spec.nodeNanoCpus = given.nodeNanoCpus.value_or(spec.nodeNanoCpus);
  spec.nodeMemory = given.nodeMemory.value_or(spec.nodeMemory);
  spec.isPaused = given.isPaused.value_or(spec.isPaused);
  mergeLabels(given.labels, spec.labels);
  if (given.install) changeInstall(*given.install, spec.install);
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
