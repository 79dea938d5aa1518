#include "operations/cleanup/image_removal.h"

#include <algorithm>

#include "base/json.h"
#include "base/url.h"
#include "docker/merge_json.h"

namespace cleanup {

base::Task<ImageRemoval> removeImage(catalog::NodeClient client, cluster::Node node, std::string id,
                                     std::vector<std::string> tags) {
  ImageRemoval removal;
  const catalog::NodeReply found = co_await client.get(node, "/images/" + id + "/json");
  if (found.status != 404) removal.status = found.outcome();
  if (!found.done) co_return removal;
  // A tag may have moved to another image since the caller has decided.
  const rapidjson::Document image = base::parseJson(found.body);
  std::vector<std::string> references = base::texts(image, "RepoTags");
  for (const std::string& each : references) {
    if (!each.contains('@') && !std::ranges::contains(tags, each))
      removal.status = {409, "it has got the tag " + each};
  }
  if (!removal.status.ok()) co_return removal;
  // The engine refuses the ID of an image that several repositories name.
  if (references.empty()) references = base::texts(image, "RepoDigests");
  references.push_back(id);
  for (const std::string& each : references) {
    base::HttpCall call = catalog::changeCall("DELETE", "/images/" + base::encodeQueryValue(each));
    const catalog::NodeReply reply =
        co_await client.change(node, std::move(call), docker::Effect::containers, "");
    if (reply.status == 404) continue;
    if (!reply.done) {
      removal.status = {reply.status == 409 ? 409 : 500, reply.why()};
      break;
    }
    for (std::string_view entry :
         docker::jsonElements(reply.body).value_or(std::vector<std::string_view>()))
      removal.entries.emplace_back(entry);
  }
  co_return removal;
}

}  // namespace cleanup
