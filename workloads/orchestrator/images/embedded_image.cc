#include "workloads/orchestrator/images/embedded_image.h"

#include "base/api_error.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/object_store.h"
#include "docker/image_pull.h"
#include "docker/internal_objects.h"
#include "workloads/orchestrator/images/image_rules.h"

namespace orchestrator {

base::Task<catalog::NodeReply> EmbeddedImage::call(base::HttpCall request) const {
  return client_.call(catalog::NodeClient::here(), std::move(request));
}

base::Task<std::string> EmbeddedImage::ensure() {
  if (!id_.empty()) {
    const catalog::NodeReply found =
        co_await call(catalog::changeCall("GET", "/images/" + id_ + "/json"));
    if (found.done) co_return id_;
  }
  const std::string repository = std::string(docker::internalPrefix) + name_;
  const std::string filter = R"({"reference":[")" + repository + R"("]})";
  const catalog::NodeReply listed = co_await call(
      catalog::changeCall("GET", "/images/json?filters=" + base::encodeQueryValue(filter)));
  const std::string name = repository + ":" + catalog::randomId();
  base::HttpCall request = catalog::changeCall("POST", "/images/create?fromSrc=-&repo=" + name);
  request.headers = "Content-Type: application/x-tar\r\n";
  request.body = archive_;
  const catalog::NodeReply imported = co_await call(std::move(request));
  if (!imported.done)
    throw base::ApiError(500, "cannot import the image of drover-" + name_ + ": " + imported.why());
  docker::pulled({imported.status, imported.head, imported.body}).throwIfFailed();
  const std::string id = id_ = pulledContent(name, imported.body);
  const rapidjson::Document earlier = base::parseJson(listed.body);
  for (const rapidjson::Value& image : base::elements(earlier)) {
    if (base::text(image, "Id") == id) continue;
    for (const std::string& tag : base::texts(image, "RepoTags")) {
      if (docker::isInternalName(tag))
        co_await call(catalog::changeCall("DELETE", "/images/" + tag));
    }
  }
  co_return id;
}

}  // namespace orchestrator
