#include "workloads/apps/model/bake_file.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/digest.h"
#include "docker/built_image.h"
#include "docker/dockerfile_scanner.h"
#include "docker/image_reference.h"
#include "workloads/apps/model/mapping_parts.h"

namespace apps {
namespace {

bool isRemoteContext(const std::string& context) {
  return RE2::PartialMatch(context, R"(^(https?://|git://|ssh://|git@))");
}

class TargetMapper {
 public:
  TargetMapper(const std::vector<ServiceBuild>& all, size_t index, const BakeOptions& options,
               BakeFile& file)
      : all_(all),
        options_(options),
        file_(file),
        definition_(all[index].definition),
        build_(definition_.json(), "service " + all[index].service + ": build"),
        target_{all[index].service,
                nameOf(index),
                docker::builtImageName(options.stack, all[index].service,
                                       options.tag + "-" + std::to_string(index)),
                "",
                "",
                {}} {}

  JsonEdit map() {
    mapContext();
    mapOtherContexts();
    mapSecrets();
    mapOptions();
    mapBaseImages();
    if (options_.isPreview) requireStandardFrontend();
    for (const char* key : {"ssh", "privileged", "entitlements"}) {
      if (const Json& value = build_.take(key); !value.IsNull() && !value.IsFalse())
        build_.refuse(std::string(key) +
                      " is not available in a build from Git; deploy from a checkout instead");
    }
    for (const char* key : {"tags", "cache_to", "isolation", "provenance", "sbom"}) {
      if (!build_.take(key).IsNull())
        file_.warnings.push_back(build_.name() + ": " + key + " has no effect in a build from Git");
    }
    build_.finish();
    json_.setTexts("tags", {target_.tag});
    file_.targets.push_back(target_);
    return JsonEdit(json_.text());
  }

 private:
  std::string nameOf(size_t index) const {
    const std::string& service = all_[index].service;
    return RE2::FullMatch(service, R"([\w-]+)") && service != "default" &&
                   !service.starts_with("service-")
               ? service
               : "service-" + std::to_string(index);
  }

  std::string pathOf(const std::string& directory, const std::string& given) {
    std::optional<std::string> path = docker::resolvePath(directory, given);
    if (path && !given.starts_with('~') && !given.contains("://"))
      path = options_.resolve(*path);
    else
      path.reset();
    if (!path)
      build_.refuse(given + " is not in the repository; a build from Git can read nothing else");
    file_.paths.push_back(*path);
    return *path;
  }

  std::string remote(const std::string& url) const {
    if (options_.isPreview || options_.isRestricted)
      build_.refuse("only an admin's stack can build from a URL");
    return url;
  }

  void mapContext() {
    const std::string context = build_.text("context"), given = build_.text("dockerfile");
    target_.inlineDockerfile = build_.text("dockerfile_inline");
    if (!target_.inlineDockerfile.empty())
      json_.setText("dockerfile-inline", target_.inlineDockerfile);
    if (isRemoteContext(context)) {
      json_.setText("context", remote(context));
      // Buildx would read a local file for any other form.
      const std::optional<std::string> path = docker::resolvePath("", given);
      if (!path || given.contains("://"))
        build_.refuse("the dockerfile of a remote context must be a path within it");
      if (!path->empty() && target_.inlineDockerfile.empty()) json_.setText("dockerfile", *path);
      return;
    }
    const std::string root = pathOf(options_.directory, context.empty() ? "." : context);
    json_.setText("context", "source/" + root);
    if (!target_.inlineDockerfile.empty()) return;
    const std::string name = given.empty() ? "Dockerfile" : given;
    target_.dockerfile = pathOf(root, name);
    mapIgnoreFile(root, name);
    // Buildx joins it to the context.
    std::string relative;
    for (std::string rest = root; !rest.empty(); rest = docker::directoryOf(rest))
      relative += "../";
    json_.setText("dockerfile", relative + target_.dockerfile);
  }

  // Buildx gets the Dockerfile's path without links, and looks for the ignore file beside that.
  void mapIgnoreFile(const std::string& root, const std::string& dockerfile) {
    const std::string wanted = pathOf(root, dockerfile + ".dockerignore");
    const std::string found = pathOf("", target_.dockerfile + ".dockerignore");
    file_.paths.push_back(target_.dockerfile + ".dockerignore");
    if (wanted != found && (options_.hasFile(wanted) || options_.hasFile(found)))
      build_.refuse(dockerfile + " is a link, and its .dockerignore file is not that of " +
                    target_.dockerfile + "; replace the link with a file, or link both files");
  }

  void mapOtherContexts() {
    constexpr std::string_view image = "docker-image://", service = "service:";
    for (auto [name, value] : textMembers(build_.take("additional_contexts"))) {
      if (value.starts_with(image)) {
        file_.images.push_back(value.substr(image.size()));
      } else if (value.starts_with(service)) {
        const auto other =
            std::ranges::find(all_, value.substr(service.size()), &ServiceBuild::service);
        if (other == all_.end()) build_.refuse(value + " is not built; deploy with --build");
        value = "target:" + nameOf(static_cast<size_t>(other - all_.begin()));
      } else {
        value =
            isRemoteContext(value) ? remote(value) : "source/" + pathOf(options_.directory, value);
      }
      json_.setMember("contexts", name, textValue(value));
    }
  }

  std::string dockerfileText() const {
    const auto found = options_.dockerfiles.find(target_.dockerfile);
    return found == options_.dockerfiles.end() ? target_.inlineDockerfile : found->second;
  }

  // Refuses a name that is an image before it becomes a stage.
  bool isStage(const std::string& text, const std::string& name) const {
    const std::string quoted = RE2::QuoteMeta(name), from = R"(\n[ \t]*FROM[ \t][^\n]*?)";
    std::string before;
    if (!RE2::PartialMatch(text, "(?is)^(.*?" + from + R"([ \t])AS[ \t]+)" + quoted + R"(\s)",
                           &before))
      return false;
    if (RE2::PartialMatch(before,
                          R"((?i)\n[ \t]*FROM[ \t]+(--\S+[ \t]+)*)" + quoted + R"((:latest)?\s)"))
      build_.refuse(name + " is both a stage and the image of another service; rename the stage");
    return true;
  }

  // A Dockerfile may start from another service's image, which must be that of this commit.
  void mapBaseImages() {
    const std::string text = "\n" + dockerfileText() + "\n";
    docker::DockerfileScanner scanner({target_.arguments.begin(), target_.arguments.end()});
    for (const std::string& image : scanner.scan(text)) {
      const std::string listed = docker::listedImageName(image);
      const auto other = std::ranges::find_if(all_, [&](const ServiceBuild& each) {
        return each.service != target_.service && each.nameInCompose(options_.stack) == listed;
      });
      if (other == all_.end()) {
        file_.images.push_back(image);
        continue;
      }
      // BuildKit looks for a context by the short name, and prefers it to a stage.
      std::string key = listed;
      RE2::Replace(&key, ":latest$", "");
      if (isStage(text, key) || base::member(json_["contexts"], key.c_str())) continue;
      json_.setMember("contexts", key,
                      textValue("target:" + nameOf(static_cast<size_t>(other - all_.begin()))));
    }
  }

  // Another frontend would choose its cache mounts itself.
  void requireStandardFrontend() const {
    std::string text = dockerfileText();
    RE2::GlobalReplace(&text, R"(#[ \t]*syntax[ \t]*=[ \t]*(docker\.io/)?docker/dockerfile[:@\s])",
                       "");
    if (target_.arguments.contains("BUILDKIT_SYNTAX") ||
        RE2::PartialMatch(text,
                          RE2(R"((?i)(#|//)[^\w\n]*syntax\W*=|^\W*(#!.*\n\s*)?\{)", RE2::Latin1)))
      build_.refuse("a preview can use no other syntax than docker/dockerfile");
  }

  void mapSecrets() {
    for (const Json& each : base::elements(build_.take("secrets"))) {
      const std::string key(base::text(each, "source"));
      std::string id(base::text(each, "target"));
      if (id.empty()) id = key;
      if (!RE2::FullMatch(id, R"([\w./-]+)"))
        build_.refuse("the ID of a secret must have only letters, digits and \"_./-\"");
      json_.append("secret",
                   textValue("id=" + id + ",src=secrets/" + std::to_string(file_.secrets.size())));
      file_.secrets.push_back(key);
    }
  }

  // All builds of an engine share its caches, and a secret's value is no part of a step's key. Host
  // names are. Old engines ignore the argument, and old versions of Buildx the extra host.
  void separateCaches() {
    if (options_.isPreview) target_.arguments["BUILDKIT_CACHE_MOUNT_NS"] = options_.stack;
    if (!options_.isPreview && json_["secret"].IsNull()) return;
    const std::string host = "stack-" + base::sha256(options_.stack).substr(0, 16);
    target_.arguments["BUILDKIT_SANDBOX_HOSTNAME"] = host;
    json_.setMember("extra-hosts", host, textValue("127.0.0.1"));
  }

  void mapOptions() {
    for (const auto& [name, value] : membersOf(build_.take("args"))) {
      if (!value->IsNull()) target_.arguments[name] = plainText(*value);
    }
    separateCaches();
    json_.setLabels("args", target_.arguments)
        .setLabels("labels", textMembers(build_.take("labels")));
    for (const auto& [key, member] :
         {std::pair("target", "target"), {"shm_size", "shm-size"}, {"network", "network"}}) {
      if (!build_.text(key).empty()) json_.setText(member, build_.text(key));
    }
    json_.setFlag("no-cache", build_.take("no_cache").IsTrue())
        .setFlag("pull", build_.take("pull").IsTrue());
    if (build_.text("network") == "host") {
      if (options_.isPreview) build_.refuse("a preview cannot build on the host's network");
      file_.usesHostNetwork = true;
    }
    if (const auto platforms = base::elements(build_.take("platforms")); platforms.size() == 1) {
      json_.set("platforms", build_.take("platforms"));
    } else if (!platforms.empty()) {
      file_.warnings.push_back(
          build_.name() +
          ": only the builder's platform is built; choose one with the service's key platform");
    }
    for (const Json& each : base::elements(build_.take("cache_from"))) {
      const std::string source = plainText(each);
      if (!RE2::FullMatch(source, R"((type=registry,ref=)?[^,=]+)"))
        build_.refuse("cache_from can name only images");
      json_.append("cache-from", each);
    }
    for (const Json& each : base::elements(build_.take("extra_hosts"))) {
      const std::string entry = plainText(each);
      const size_t end = std::min(entry.find_first_of("=:"), entry.size() - 1);
      json_.setMember("extra-hosts", entry.substr(0, end), textValue(entry.substr(end + 1)));
    }
    for (const auto& [name, value] : membersOf(build_.take("ulimits"))) {
      const std::string limit =
          value->IsObject() ? plainText(at(*value, "soft")) + ":" + plainText(at(*value, "hard"))
                            : plainText(*value);
      json_.append("ulimits", textValue((name + "=").append(limit)));
    }
  }

  const std::vector<ServiceBuild>& all_;
  const BakeOptions& options_;
  BakeFile& file_;
  const JsonEdit definition_;
  Section build_;
  BakeFile::Target target_;
  JsonEdit json_;
};

}  // namespace

BakeFile bakeFileOf(const std::vector<ServiceBuild>& builds, const BakeOptions& options) {
  BakeFile file;
  JsonEdit json;
  for (size_t i = 0; i < builds.size(); i++) {
    const JsonEdit target = TargetMapper(builds, i, options, file).map();
    json.setMember("target", file.targets.back().name, target.json());
    json.append("group.default.targets", textValue(file.targets.back().name));
  }
  // Bake reads each string as an HCL template.
  file.json = replaced(replaced(json.text(), "${", "$${"), "%{", "%%{");
  return file;
}

}  // namespace apps
