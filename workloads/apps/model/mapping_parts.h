#pragma once

// What the files of the mapping share. mapping.cc maps the project, service_mapping.cc a service,
// mount_mapping.cc its volumes, secrets and configs, and bind_mapping.cc its relative bind mounts.

#include <set>
#include <span>
#include <string>

#include "base/yaml_tree.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/mapping.h"

namespace apps {

// A key of Compose that is one member of a spec. Exporting a stack reads such tables backwards.
struct KeyMapping {
  enum class Form {
    text,
    texts,
    textMap,
    flag,      // left out if false
    boolean,   // kept if false
    number,    // left out if 0
    count,     // kept if 0
    fraction,  // left out if 0
    cpus,
    duration,  // left out if 0
    delay,     // kept if 0
  };
  std::string_view key;
  std::string_view member;
  Form form;
};
// Members of a ServiceSpec, and of the HostConfig in the label io.drover.host-config.
std::span<const KeyMapping> specKeys();
std::span<const KeyMapping> hostConfigKeys();
// Members of a network, and of a mount: from the service's entry, and from the volume's.
std::span<const KeyMapping> networkKeys();
std::span<const KeyMapping> mountKeys();
std::span<const KeyMapping> volumeKeys();

// A part of Compose's model that remembers which of its keys were read.
class Section {
 public:
  // `name` starts the messages: "service web".
  Section(const Json& json, std::string name) : json_(json), name_(std::move(name)) {}

  const Json& take(std::string_view key);
  std::string text(std::string_view key) { return plainText(take(key)); }
  // Accepts a string too, as which Compose writes sizes and ports. Returns 0 if the key is not set.
  int64_t number(std::string_view key);
  // Sets the members of those keys that are set.
  void copy(std::span<const KeyMapping> keys, JsonEdit& to);
  Section child(const Json& json, const std::string& key) const {
    return {json, name_ + ": " + key};
  }

  const std::string& name() const { return name_; }
  [[noreturn]] void refuse(const std::string& why) const;
  // Refuses any key that was not read.
  void finish() const { finish(json_, ""); }

 private:
  void finish(const Json& json, const std::string& prefix) const;

  const Json& json_;
  std::string name_;
  std::set<std::string, std::less<>> taken_;
};

struct Mapping {
  std::string stack;
  const Json& model;
  const docker::ComposeProject& project;
  const MountedPaths& paths;
  // The Compose files as they were written. Compose normalizes some values that `docker stack
  // deploy` does not, and a difference between the two would restart tasks.
  std::vector<base::YamlNode> written;
  MappedProject result = {};

  // Returns the Docker name of an entry of networks, volumes, secrets or configs.
  std::string nameOf(const char* kind, const std::string& key) const;
  const Json& declared(const char* kind, const std::string& key) const;
  // Returns these labels and that of the stack.
  Labels labelsOf(const Json& labels) const;
  // Returns the path among the project's files for one in a Compose file.
  std::optional<std::string> pathOf(std::string_view relative) const;
  void warn(const Section& section, const std::string& text) {
    result.warnings.push_back(section.name() + ": " + text);
  }
};

// Returns the ServiceSpec of the service with this key.
std::string mapService(Mapping& mapping, const std::string& key);
// Returns the value of the label services::volumeTreesLabel.
std::string mapMounts(Mapping& mapping, Section& service, const std::string& key, JsonEdit& spec);

// What the relative bind mounts of one service become.
struct MappedBinds {
  struct File {  // a secret or config
    const DataNames* names;
    std::string name, target;
    docker::TreeEntry entry;
  };
  std::vector<JsonEdit> mounts;
  std::vector<File> files;
  Labels volumeTrees;
};
// Adds one element of the service's volumes to `binds`.
void mapRelativeBind(Mapping& mapping, const Section& service, const std::string& key,
                     const Json& volume, MappedBinds& binds);

}  // namespace apps
