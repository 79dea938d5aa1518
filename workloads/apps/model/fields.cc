#include "workloads/apps/model/fields.h"

#include <re2/re2.h>

#include "base/digest.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/services/spec/spec.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

bool isShownField(const std::string& name) {
  static const RE2 shown(
      R"(Image|Mode|Replicas|User|Dir|Init|TTY|ReadOnly|Stop\w+|Capability\w+|LogDriver\.Name|)"
      R"((Resources|Placement|RestartPolicy|UpdateConfig|RollbackConfig|EndpointSpec|Ports)\..*|)"
      R"((Secrets|Configs|Ulimits|Sysctls|DNSConfig)\..*|Networks\.[^ ]*|Mounts\.[^ ]*|)"
      R"(Healthcheck\.(Interval|Timeout|Retries|Start\w+)|)"
      R"((Container)?Labels\.io\.drover\.(depends-on|lb\.[^.]+\.(host|path|port|tls)))");
  return RE2::FullMatch(name, shown);
}

std::string durationText(int64_t nanoseconds) {
  constexpr int64_t millisecond = 1'000'000, second = 1000 * millisecond;
  return nanoseconds % second == 0 ? std::to_string(nanoseconds / second) + "s"
                                   : std::to_string(nanoseconds / millisecond) + "ms";
}

class FieldList {
 public:
  Fields fields;
  bool restarts = false;

  void add(const std::string& name, std::string value) {
    fields[name] = {std::move(value), isShownField(name), restarts};
  }

  void addLabels(const std::string& name, const Json& labels) {
    for (auto& [key, value] : textMembers(labels)) add(std::string(name).append(".") + key, value);
  }

  // Adds the leaves of a value, without those that say nothing.
  void addAll(const std::string& name, const Json& json) {
    static const RE2 duration(R"(.*(Delay|Monitor|Window|Interval|Timeout|Period))");
    for (const auto& [key, value] : membersOf(json))
      addAll(name.empty() ? key : std::string(name).append(".") + key, *value);
    if (json.IsObject() || json.IsNull() || json.IsFalse() || (json.IsArray() && json.Empty()) ||
        (json.IsNumber() && json.GetDouble() == 0) || plainText(json).empty())
      return;
    if (json.IsArray() && json[0].IsObject()) {
      for (rapidjson::SizeType i = 0; i < json.Size(); i++)
        addAll(name + "." + std::to_string(i + 1), json[i]);
    } else {
      add(name, json.IsInt64() && RE2::FullMatch(name, duration) ? durationText(json.GetInt64())
                                                                 : plainText(json));
    }
  }

  void addContainer(JsonEdit container) {
    for (const std::string& each : base::texts(container.json(), "Env")) {
      const size_t equals = std::min(each.find('='), each.size());
      add("Env." + each.substr(0, equals), each.substr(equals));
    }
    addLabels("ContainerLabels", container["Labels"]);
    for (const Json& each : base::elements(container["Mounts"])) {
      const std::string name = "Mounts." + plainText(at(each, "Target"));
      const std::string source = plainText(at(each, "Source"));
      add(name, plainText(at(each, "Type")) + (source.empty() ? "" : " " + source));
      JsonEdit options(jsonText(each));
      for (const auto& [key, value] :
           membersOf(options.erase("Type").erase("Source").erase("Target").json()))
        addAll(std::string(name).append(" ") + key, *value);
    }
    for (const auto& [list, member] :
         {std::pair("Secrets", "SecretName"), {"Configs", "ConfigName"}}) {
      for (const Json& each : base::elements(container[list])) {
        Labels file = textMembers(at(each, "File"));
        std::string value = plainText(at(each, member));
        if (file["UID"] != "0" || file["GID"] != "0" || file["Mode"] != "292")
          value += " (owner " + file["UID"] + ":" + file["GID"] + ", mode " + octal(each) + ")";
        add(list + ("." + file["Name"]), value);
      }
    }
    for (const char* each : {"Env", "Labels", "Mounts", "Secrets", "Configs"})
      container.erase(each);
    addAll("", container.json());
  }

  void addPort(const Json& json) {
    const services::ServicePort port = services::readPort(json);
    restarts = port.onHost;
    add("Ports." + (port.published ? std::to_string(port.published) + ":" : "") +
            std::to_string(port.target) + "/" + port.protocol,
        port.onHost ? "host" : "ingress");
  }

 private:
  static std::string octal(const Json& reference) {
    const uint64_t mode = base::number(at(reference, "File"), "Mode");
    std::string digits;
    for (const int shift : {9, 6, 3, 0}) digits += static_cast<char>('0' + ((mode >> shift) & 7));
    return digits;
  }
};

}  // namespace

Fields serviceFields(const std::string& text) {
  JsonEdit spec(
      services::specWithDefaults(services::normalizedSpec(services::ServiceSpec(text))).text());
  FieldList list;
  list.addLabels("Labels", spec["Labels"]);
  list.fields.erase(std::string("Labels.") + stackImageLabel);
  for (const auto& [mode, options] : membersOf(spec["Mode"])) {
    if (options->IsNull()) continue;
    list.add("Mode", mode);
    if (mode == "Replicated") {
      list.add("Replicas", plainText(at(*options, "Replicas")));
    } else {
      list.addAll("Job", *options);
    }
  }
  for (const char* each : {"UpdateConfig", "RollbackConfig", "EndpointSpec.Mode"})
    list.addAll(each, spec[each]);
  for (const char* each : {"Placement", "RestartPolicy"})
    list.addAll(each, at(spec["TaskTemplate"], each));
  for (const Json& each : base::elements(spec["EndpointSpec.Ports"])) list.addPort(each);
  list.restarts = true;
  for (const Json& each : base::elements(spec["TaskTemplate.Networks"])) {
    const std::string name = "Networks." + plainText(at(each, "Target"));
    list.add(name, base::elements(each, "Aliases").empty() ? "[]" : jsonText(at(each, "Aliases")));
    list.addAll(name + " DriverOpts", at(each, "DriverOpts"));
  }
  list.addContainer(JsonEdit(jsonText(spec["TaskTemplate.ContainerSpec"])));
  for (const char* each : {"Resources", "LogDriver"})
    list.addAll(each, at(spec["TaskTemplate"], each));
  return std::move(list.fields);
}

Fields dataFields(const DataSpec& data) {
  const JsonEdit spec(data.spec);
  FieldList list;
  list.addLabels("Labels", spec["Labels"]);
  list.restarts = true;
  list.add("Content", base::sha256(data.content));
  list.addAll("Templating", spec["Templating"]);
  return std::move(list.fields);
}

}  // namespace apps
