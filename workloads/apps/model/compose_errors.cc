#include "workloads/apps/model/compose_errors.h"

#include <re2/re2.h>

#include <algorithm>
#include <set>

#include "base/yaml_tree.h"

namespace apps {
namespace {

bool provesOldCompose(const std::string& error) {
  return RE2::PartialMatch(error, R"(unsupported env_file format \\?"raw|unknown flag: --)");
}

bool hasRepeatedYamlKey(const base::YamlNode& node) {
  std::set<std::string_view> keys;
  return std::ranges::any_of(node.items, [&](const base::YamlNode& each) {
    return (node.kind == base::YamlNode::Kind::map && !keys.insert(each.key).second) ||
           hasRepeatedYamlKey(each);
  });
}

bool isFaultyComposeYaml(const std::string& text) {
  const auto documents = base::parseYamlDocuments(text);
  return !documents.ok() || std::ranges::any_of(documents.value(), [](const base::YamlNode& top) {
    return top.kind != base::YamlNode::Kind::map || hasRepeatedYamlKey(top);
  });
}

}  // namespace

// An unknown key, value or type may also be a typing error.
bool mayNeedNewerCompose(const std::string& error) {
  return provesOldCompose(error) ||
         RE2::PartialMatch(error,
                           "(?i)additional propert.* not allowed|must be one of|"
                           "env_file\\S* must be a string");
}

std::string withComposeVersion(const std::string& error, const std::string& version) {
  if (!mayNeedNewerCompose(error)) return error;
  const std::string subject = "this node's Compose" + (version.empty() ? "" : " " + version);
  return error +
         (provesOldCompose(error) ? "; " : "; if your own Compose accepts the file, then ") +
         subject + " is too old: upgrade it on every node, or set compose_program";
}

std::string withYamlFile(const std::string& error, const docker::Files& files,
                         const std::vector<std::string>& documents) {
  if (!RE2::PartialMatch(error, "(?i)^(yaml: |go-yaml |top-level object |non-string key )"))
    return error;
  const auto faulty = std::ranges::find_if(
      documents, [&files](const std::string& path) { return isFaultyComposeYaml(files.at(path)); });
  if (faulty != documents.end()) return *faulty + ": " + error;
  std::string candidates;
  for (const std::string& each : documents)
    candidates.append(candidates.empty() ? "" : " or ").append(each);
  return candidates + ": " + error;
}

}  // namespace apps
