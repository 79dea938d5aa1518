#pragma once

// The objects that a stack consists of, in the forms of Docker's API. They refer to each other by
// name. Pure.

#include <map>
#include <string>
#include <string_view>

#include "workloads/services/spec/data_object.h"

namespace apps {

inline constexpr const char* stackLabel = "com.docker.stack.namespace";
inline constexpr const char* stackImageLabel = "com.docker.stack.image";
inline constexpr const char* dependsOnLabel = "io.drover.depends-on";

struct DataSpec {
  std::string spec;  // a SecretSpec or ConfigSpec without its Data
  std::string content;
  bool operator==(const DataSpec&) const = default;
};

// Each map is by name.
struct StackSpecs {
  std::map<std::string, std::string> networks;  // bodies of POST /networks/create
  std::map<std::string, DataSpec> secrets, configs;
  std::map<std::string, std::string> services;  // ServiceSpecs
  bool operator==(const StackSpecs&) const = default;

  std::map<std::string, DataSpec>& data(services::DataKind kind) {
    return kind == services::DataKind::secret ? secrets : configs;
  }
  const std::map<std::string, DataSpec>& data(services::DataKind kind) const {
    return kind == services::DataKind::secret ? secrets : configs;
  }
};

// How the two kinds of data are named in Compose files and in specs.
struct DataNames {
  services::DataKind kind;
  const char *word, *composeKey;  // "secret", "secrets"
  const char *list, *name, *id;   // the path of the references in a spec, and their members
  const char* directory;          // of a target that is not absolute
};
inline constexpr DataNames dataKinds[] = {
    {services::DataKind::secret, "secret", "secrets", "TaskTemplate.ContainerSpec.Secrets",
     "SecretName", "SecretID", "/run/secrets/"},
    {services::DataKind::config, "config", "configs", "TaskTemplate.ContainerSpec.Configs",
     "ConfigName", "ConfigID", "/"}};

// Returns the text with each `from` replaced by `to`.
inline std::string replaced(std::string text, std::string_view from, std::string_view to) {
  std::string result;
  size_t start = 0;
  for (size_t at; (at = text.find(from, start)) != text.npos; start = at + from.size())
    result.append(text, start, at - start).append(to);
  return result.append(text, start);
}

}  // namespace apps
