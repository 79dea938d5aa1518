#include "workloads/services/store/clone.h"

#include <algorithm>
#include <map>

#include "base/merge_patch.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

using rapidjson::Value;
using Memory = rapidjson::Document::AllocatorType;

// The member of this name, which is made an object if it is none.
Value& objectIn(Value& parent, const char* name, Memory& memory) {
  if (!parent.HasMember(name)) parent.AddMember(Value(name, memory), Value(), memory);
  Value& child = parent[name];
  if (!child.IsObject()) child.SetObject();
  return child;
}

void setText(Value& object, const char* name, const std::string& text, Memory& memory) {
  object.RemoveMember(name);
  object.AddMember(Value(name, memory), Value(text.c_str(), memory), memory);
}

}  // namespace

std::string cloneSpec(std::string_view original, std::string_view changes) {
  rapidjson::Document spec = base::parseJson(original);
  const rapidjson::Document changed = base::parseJson(changes);
  if (!spec.IsObject() || !changed.IsObject()) return "null";
  Memory& memory = spec.GetAllocator();
  std::string name(base::text(spec, "Name"));
  objectIn(spec, "EndpointSpec", memory).RemoveMember("Ports");
  eachAttachment(spec, [](Value& attachment) { attachment.RemoveMember("Aliases"); });
  Value& labels = objectIn(spec, "Labels", memory);
  labels.RemoveMember("io.drover.route-to");
  labels.RemoveMember("io.drover.answered-by");
  setText(labels, "io.drover.clone-of", name, memory);
  setText(spec, "Name", name + "-clone", memory);
  base::mergePatch(spec, changed, memory);
  return textOf(spec);
}

ingress::ServiceAnswerers answerers(const ServiceDirectory::Services& services) {
  ingress::ServiceAnswerers all;
  std::map<std::string_view, const Service*> named;
  auto find = [&](const std::string& reference) -> const Service* {
    if (named.empty()) {
      for (const auto& [id, service] : services) named[service.asked.name] = &service;
    }
    auto byId = services.find(reference);
    if (byId != services.end()) return &byId->second;
    auto byName = named.find(reference);
    return byName == named.end() ? nullptr : byName->second;
  };
  for (const auto& [id, service] : services) {
    const Service* original = service.asked.cloneOf.empty() ? nullptr : find(service.asked.cloneOf);
    if (!original || original == &service) continue;
    ingress::Answerers& known =
        all.try_emplace(original->id, ingress::Answerers{{original->id, 100}}).first->second;
    const std::string& asked = original->asked.answeredBy;
    bool answers = asked == id || asked == service.asked.name;
    known[id] = answers ? original->asked.answeredShare : 0;
    if (answers) known[original->id] = 100 - known[id];
  }
  return all;
}

ingress::Answerers sharesOf(const ingress::ServiceAnswerers& answerers) {
  ingress::Answerers shares;
  for (const auto& [service, all] : answerers) {
    for (const auto& [answerer, share] : all) {
      // A clone may have clones itself.
      uint32_t& known = shares.try_emplace(answerer, share).first->second;
      known = std::min(known, share);
    }
  }
  return shares;
}

}  // namespace services
