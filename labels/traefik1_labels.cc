#include "labels/traefik1_labels.h"

#include <algorithm>
#include <map>
#include <utility>

#include "labels/problem.h"
#include "labels/text.h"

namespace labels {
namespace {

// One frontend: traefik.frontend.*, or traefik.SEGMENT.frontend.* for a container with several.
class Frontend {
 public:
  Frontend(Labels& labels, std::string prefix, std::string name)
      : labels_(labels), prefix_(std::move(prefix)), name_(std::move(name)) {}

  void translate() {
    const std::string service = "traefik.http.services." + name_ + ".loadbalancer.";
    move("port", service + "server.port");
    move("protocol", service + "server.scheme");
    move("weight", service + "server.weight");
    move("frontend.passhostheader", service + "passhostheader");
    move("frontend.entrypoints", ofRouter("entrypoints"));
    move("frontend.priority", ofRouter("priority"));
    take("backend");
    labels_.try_emplace(service + "passhostheader", "true");
    labels_[ofRouter("service")] = name_;
    addMiddleware("ipallowlist.sourcerange", take("frontend.whitelist.sourcerange"));
    addMiddleware("basicauth.users", take("frontend.auth.basic"));
    addMiddleware("basicauth.users", take("frontend.auth.basic.users"));
    addMiddleware("forwardauth.address", take("frontend.auth.forward.address"));
    for (const auto& [key, value] : labels_) {
      const std::string lower = lowered(key);
      if (lower.starts_with(prefix_ + "frontend.auth.") ||
          lower.starts_with(prefix_ + "frontend.whitelist"))
        middlewares_.push_back(key + "@unsupported");
    }
    translateRule(take("frontend.rule"));
    std::string list;
    for (const std::string& each : middlewares_) list.append(list.empty() ? "" : ",").append(each);
    if (!list.empty()) labels_[ofRouter("middlewares")] = list;
  }

 private:
  std::string ofRouter(const char* option) const {
    return "traefik.http.routers." + name_ + "." + option;
  }

  std::string take(const std::string& option) {
    auto found = std::ranges::find_if(
        labels_, [&](const auto& each) { return lowered(each.first) == prefix_ + option; });
    return found == labels_.end() ? std::string() : labels_.extract(found).mapped();
  }

  void move(const std::string& option, const std::string& label) {
    if (std::string value = take(option); !value.empty()) labels_[label] = std::move(value);
  }

  void addMiddleware(const char* option, std::string_view value) {
    if (value.empty()) return;
    middlewares_.push_back(name_ + "-" + std::to_string(middlewares_.size() + 1));
    labels_["traefik.http.middlewares." + middlewares_.back() + "." + option] = value;
  }

  // "Host:a,b;PathPrefixStrip:/api": all parts must match, each with any of its values.
  void translateRule(const std::string& rule) {
    const std::map<std::string, const char*> matchers = {
        {"host", "Host"},      {"path", "Path"},     {"pathprefix", "PathPrefix"},
        {"pathstrip", "Path"}, {"method", "Method"}, {"pathprefixstrip", "PathPrefix"}};
    std::string translated;
    for (const Part& part : parts(rule, ';')) {
      if (part.text.empty()) continue;
      const size_t colon = std::min(part.text.find(':'), part.text.size() - 1);
      const std::string kind = lowered(trimmed(part.text.substr(0, colon)));
      const std::string_view values = trimmed(part.text.substr(colon + 1));
      if (kind == "addprefix" || kind == "replacepath") {
        addMiddleware(kind == "addprefix" ? "addprefix.prefix" : "replacepath.path", values);
        continue;
      }
      auto matcher = matchers.find(kind);
      if (matcher == matchers.end() || values.find_first_of("`{") != std::string_view::npos)
        throw Problem{prefix_ + "frontend.rule", 0, shown(part.text) + " is not supported", ""};
      if (kind.ends_with("strip")) addMiddleware("stripprefix.prefixes", values);
      std::string any;
      for (const Part& each : parts(values)) {
        any.append(any.empty() ? "" : " || ").append(matcher->second);
        any.append("(`").append(each.text).append("`)");
      }
      translated.append(translated.empty() ? "(" : " && (").append(any).append(")");
    }
    if (!translated.empty()) labels_[ofRouter("rule")] = translated;
  }

  Labels& labels_;
  const std::string prefix_, name_;  // prefix_ is in lower case and ends with a dot
  std::vector<std::string> middlewares_;
};

}  // namespace

Labels withTraefik1Translated(Labels labels, const std::string& name) {
  constexpr size_t mostFrontends = 64;
  std::map<std::string, std::string> frontends;  // their names, by prefix
  for (const auto& [key, value] : labels) {
    const std::string lower = lowered(key);
    if (lower == "traefik.frontend.rule") frontends["traefik."] = name;
    const std::vector<Part> words = parts(lower, '.');
    if (words.size() == 4 && words[0].text == "traefik" && lower.ends_with(".frontend.rule") &&
        frontends.size() < mostFrontends)
      frontends["traefik." + std::string(words[1].text) + "."] =
          name + "-" + std::string(words[1].text);
  }
  // A segment inherits the container's port and its access rules.
  for (const auto& [prefix, router] : frontends) {
    for (const auto& [key, value] : Labels(labels)) {
      const std::string lower = lowered(key);
      if (lower == "traefik.port" || lower.starts_with("traefik.frontend.auth.") ||
          lower.starts_with("traefik.frontend.whitelist"))
        labels.try_emplace(prefix == "traefik." ? key : prefix + lower.substr(lower.find('.') + 1),
                           value);
    }
  }
  for (const auto& [prefix, router] : frontends) Frontend(labels, prefix, router).translate();
  return labels;
}

}  // namespace labels
