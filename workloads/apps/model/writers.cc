#include "workloads/apps/model/writers.h"

#include <algorithm>

#include "base/text.h"
#include "docker/compose_project.h"
#include "docker/mount_source.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/specs.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/services/spec/mount_options.h"
#include "workloads/services/spec/spec.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/task.h"

namespace apps {
namespace {

// The official images of PostgreSQL, MySQL, MariaDB and MongoDB have their files there.
bool isDatabaseDirectory(std::string_view target) {
  return docker::isWithin(target, "/var/lib/postgresql") ||
         docker::isWithin(target, "/var/lib/mysql") || docker::isWithin(target, "/data/db");
}

std::string repositoryOf(std::string_view image) {
  image = image.substr(image.rfind('/') + 1);
  return std::string(image.substr(0, image.find_first_of(":@")));
}

void addSource(Writer& writer, std::string_view source, std::string_view target) {
  if (!source.empty() && docker::isDataSource(source))
    writer.sources[docker::cleanSource(source)] |= isDatabaseDirectory(target);
}

// Adds the mounts of a service's spec or of a create request, which have the same form.
void addMounts(Writer& writer, const Json& mounts) {
  if (!mounts.IsArray()) return;
  for (const Json& mount : mounts.GetArray()) {
    if (base::isTrue(mount, "ReadOnly")) continue;
    addSource(writer, base::text(mount, "Source"), base::text(mount, "Target"));
    // Volumes with different names can stand for one directory.
    if (const std::string_view path = services::hostPathOf(mount); !path.empty())
      addSource(writer, path, base::text(mount, "Target"));
  }
}

// `bind` is SOURCE:TARGET or SOURCE:TARGET:OPTIONS.
void addBind(Writer& writer, const std::string& bind) {
  const size_t first = bind.find(':');
  if (first == std::string::npos) return;
  const size_t second = std::min(bind.find(':', first + 1), bind.size());
  const std::string options = "," + bind.substr(std::min(second + 1, bind.size())) + ",";
  if (!options.contains(",ro,"))
    addSource(writer, bind.substr(0, first), bind.substr(first + 1, second - first - 1));
}

Writer serviceNamed(const std::string& stack, const std::string& name, std::string_view image) {
  const bool isInStack = !stack.empty() && name.starts_with(stack + "_");
  return {stack.empty() ? Writer::Kind::standalone : Writer::Kind::stack,
          stack,
          isInStack ? name.substr(stack.size() + 1) : name,
          repositoryOf(image),
          {}};
}

Writer containerNamed(const catalog::LabelList& labels, const std::string& name,
                      std::string_view image) {
  const auto label = [&labels](std::string_view key) {
    const std::string* value = catalog::findLabel(labels, key);
    return value ? *value : std::string();
  };
  // Compose also labels the images that it builds, and all their containers inherit those labels.
  if (!label(services::label::taskId).empty())
    return serviceNamed(label(stackLabel), label(services::label::serviceName), image);
  const std::string project = label("com.docker.compose.project");
  if (project.empty() || label("com.docker.compose.config-hash").empty())
    return serviceNamed("", name, image);
  return {
      Writer::Kind::compose, project, label("com.docker.compose.service"), repositoryOf(image), {}};
}

// Such a service is another instance, which shares a directory for dumps or certificates.
bool hasOtherDatabase(const Writer& one, const Writer& other) {
  return std::ranges::any_of(one.sources, [&other](const auto& each) {
    return each.second && !other.sources.contains(each.first);
  });
}

bool isOnOtherNode(const Writer& service, const Writer& other) {
  return other.kind != Writer::Kind::stack && !service.node.empty() && !other.node.empty() &&
         std::ranges::find_first_of(service.node, other.node) == service.node.end();
}

std::optional<Overlap::Risk> riskOfSharing(const Writer& one, const Writer& other,
                                           const std::string& source) {
  const bool isVolume = !source.starts_with('/');
  const bool isOneService = one.service == other.service, isOneImage = one.image == other.image;
  const bool isDatabase = one.sources.at(source) && other.sources.at(source);
  if (!isVolume && !isOneProject(one, other) && isOnOtherNode(one, other)) return std::nullopt;
  if (isDatabase && (isOneService || isOneImage)) return Overlap::Risk::certain;
  if (isOneProject(one, other)) {
    const bool isCertain =
        isVolume || isDatabase || (isOneService && !docker::isSystemPath(source));
    return isCertain ? Overlap::Risk::certain : Overlap::Risk::possible;
  }
  if (docker::isSystemPath(source)) return std::nullopt;
  if (isOneService && isOneImage && !hasOtherDatabase(one, other)) return Overlap::Risk::likely;
  return isVolume || isDatabase ? std::optional(Overlap::Risk::possible) : std::nullopt;
}

// A stack copies a relative bind mount into a volume. Beside the project's container, the two would
// serve different data under one name.
std::optional<Overlap> copyOverlap(const Writer& service, const Writer& other) {
  if (other.kind != Writer::Kind::compose || !isOneProject(service, other)) return std::nullopt;
  const auto copy = std::ranges::find_if(service.sources, [&service](const auto& each) {
    return each.first.starts_with(service.project + "_dir-");
  });
  const bool hasDirectory = std::ranges::any_of(other.sources, [](const auto& each) {
    return each.first.starts_with('/') && !docker::isSystemPath(each.first);
  });
  if (copy == service.sources.end() || !hasDirectory) return std::nullopt;
  const bool isCertain = service.service == other.service || service.image == other.image;
  return Overlap{isCertain ? Overlap::Risk::certain : Overlap::Risk::possible, copy->first, true};
}

}  // namespace

Writer writerOfService(const std::string& spec) {
  const JsonEdit json(spec);
  Writer writer =
      serviceNamed(std::string(base::text(json["Labels"], stackLabel)), plainText(json["Name"]),
                   plainText(json["TaskTemplate.ContainerSpec.Image"]));
  addMounts(writer, json["TaskTemplate.ContainerSpec.Mounts"]);
  for (const std::string& each : base::texts(json["TaskTemplate.Placement"], "Constraints")) {
    const std::string rule = base::lowered(replaced(each, " ", ""));
    if (rule.starts_with("node.hostname==") || rule.starts_with("node.id=="))
      writer.node.insert(rule.substr(rule.find("==") + 2));
  }
  return writer;
}

Writer writerOfRequest(const docker::CreateRequest& request) {
  catalog::LabelList labels = request.labels();
  std::ranges::sort(labels);
  Writer writer = containerNamed(labels, "", request.image());
  const JsonEdit json(request.body());
  for (const std::string& bind : base::texts(json["HostConfig"], "Binds")) addBind(writer, bind);
  addMounts(writer, json["HostConfig.Mounts"]);
  return writer;
}

Writer writerOfContainer(const catalog::ContainerFacts& facts, std::string_view entry) {
  Writer writer =
      containerNamed(facts.labels, facts.names.empty() ? "" : facts.names.front(), facts.image);
  const JsonEdit json(entry);
  for (const Json& mount : base::elements(json["Mounts"])) {
    const bool isVolume = base::text(mount, "Type") == "volume";
    if (base::isTrue(mount, "RW"))
      addSource(writer, base::text(mount, isVolume ? "Name" : "Source"),
                base::text(mount, "Destination"));
  }
  return writer;
}

bool isOfProject(const catalog::ContainerFacts& container, const std::string& stack) {
  const std::string* project = catalog::findLabel(container.labels, "com.docker.compose.project");
  return !stack.empty() && project && *project == docker::composeProjectName(stack) &&
         catalog::findLabel(container.labels, "com.docker.compose.config-hash");
}

bool isOneProject(const Writer& one, const Writer& other) {
  return !one.project.empty() &&
         docker::composeProjectName(one.project) == docker::composeProjectName(other.project);
}

std::optional<Overlap> overlapOf(const Writer& service, const Writer& other) {
  std::optional<Overlap> worst;
  for (const auto& each : service.sources) {
    if (!other.sources.contains(each.first)) continue;
    const std::optional<Overlap::Risk> risk = riskOfSharing(service, other, each.first);
    if (risk && (!worst || *risk > worst->risk)) worst = Overlap{*risk, each.first};
  }
  const std::optional<Overlap> copy = copyOverlap(service, other);
  return copy && (!worst || copy->risk > worst->risk) ? copy : worst;
}

bool hasSameConstraints(const std::string& spec, const std::string& other) {
  constexpr const char* constraints = "TaskTemplate.Placement.Constraints";
  return jsonText(JsonEdit(spec)[constraints]) == jsonText(JsonEdit(other)[constraints]);
}

std::string replicatedDatabase(const std::string& spec) {
  const services::Spec asked = services::readSpec(services::ServiceSpec(spec));
  if (asked.mode != services::Mode::replicated || asked.replicas < 2 || asked.maxPerNode == 1)
    return {};
  const Writer writer = writerOfService(spec);
  for (const auto& [source, isDatabase] : writer.sources) {
    if (isDatabase && !source.contains("{{")) return source;
  }
  return {};
}

std::string sharedDatabase(const std::string& spec, const std::string& other) {
  const Writer one = writerOfService(spec), two = writerOfService(other);
  const auto runsServer = [](const std::string& text) {
    const services::Spec asked = services::readSpec(services::ServiceSpec(text));
    return wantsTasks(text) && !services::isJob(asked.mode) &&
           asked.restart.condition != services::RestartPolicy::Condition::none;
  };
  for (const auto& [source, isDatabase] : one.sources) {
    const auto same = two.sources.find(source);
    if (isDatabase && same != two.sources.end() && same->second && one.image == two.image &&
        !source.contains("{{") && hasSameConstraints(spec, other) && runsServer(spec) &&
        runsServer(other))
      return source;
  }
  return {};
}

}  // namespace apps
