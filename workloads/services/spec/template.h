#pragma once

// Go templates, as far as services use them: in environments, host names and mounts, and in what
// secrets and configs hold (https://docs.docker.com/reference/cli/docker/service/create, "Create
// services using templates"). There are fields, `index` for labels, and functions with one text;
// conditions and loops there are none. Pure.

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace services {

struct TemplateValues {
  // By path: ".Service.Name".
  std::map<std::string, std::string, std::less<>> fields;
  std::map<std::string, std::string, std::less<>> serviceLabels;
  // By name: of the text that follows it. Empty within a service's spec.
  using Function = std::function<std::string(std::string_view)>;
  std::map<std::string, Function, std::less<>> functions = {};
};

struct Expanded {
  std::string text;
  std::string fault;  // why it is no template of ours; empty if it is one
};
Expanded expand(std::string_view text, const TemplateValues& values);

}  // namespace services
