#include "workloads/services/store/image_update.h"

#include <exception>
#include <utility>

#include "base/offload.h"
#include "docker/registry_auth.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

constexpr base::milliseconds registryTimeout(30'000);
constexpr size_t maxDistribution = 256 * 1024;

std::optional<docker::ImageReference> imageIn(const Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  return docker::parseImageReference(
      base::text(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Image"));
}

}  // namespace

std::optional<docker::ImageReference> imageAskedFor(const Service& service) {
  std::optional<docker::ImageReference> image = imageIn(service);
  if (!image) return image;
  image->digest.clear();
  if (image->tag.empty()) image->tag = "latest";
  return image;
}

std::string pinnedDigestOf(const Service& service) {
  return imageIn(service).value_or(docker::ImageReference()).digest;
}

base::Task<TagLookup> ImageUpdate::lookUp(docker::ImageReference image, std::string auth) {
  const docker::RegistryAuths& stored = parts_.edits.access().restrictions().registryAuth;
  if (std::string own = docker::storedAuthFor(stored, image.familiar(), auth); !own.empty())
    auth = std::move(own);
  catalog::NodeReply info = co_await parts_.nodeClient.get(catalog::NodeClient::here(), "/info");
  if (!info.done) co_return TagLookup{"", info.why()};
  auto work = [image, auth, engineInfo = std::move(info.body)] {
    return lookUpTag(image, auth, engineInfo, sendWithCurl);
  };
  std::optional<TagLookup> found = co_await base::offload(parts_.loop, std::move(work));
  if (!found) found = co_await lookUpWithEngine(image.familiar(), std::move(auth));
  co_return std::move(*found);
}

base::Task<TagLookup> ImageUpdate::lookUpWithEngine(std::string image, std::string auth) {
  base::HttpCall call =
      base::httpGet("/distribution/" + image + "/json", registryTimeout, maxDistribution);
  if (!auth.empty()) call.headers = "X-Registry-Auth: " + auth + "\r\n";
  catalog::NodeReply reply =
      co_await parts_.nodeClient.call(catalog::NodeClient::here(), std::move(call));
  if (!reply.done) co_return TagLookup{"", reply.why(), reply.status == 429};
  const rapidjson::Document json = base::parseJson(reply.body);
  std::string digest(base::text(part(json, "Descriptor"), "digest"));
  co_return TagLookup{digest, digest.empty() ? "the registry returned no digest" : ""};
}

base::Task<base::Result<ImageUpdate::Found>> ImageUpdate::update(std::string id) {
  const Service* service = parts_.directory.service(id).object;
  std::optional<docker::ImageReference> image = service ? imageAskedFor(*service) : std::nullopt;
  if (!image) co_return base::Status::failed("the service's image has no name");
  std::string auth = service->auth;
  TagLookup lookup = co_await lookUp(*image, std::move(auth));
  if (lookup.digest.empty()) co_return base::Status::failed(std::move(lookup.fault));
  co_return co_await apply(std::move(id), std::move(*image), std::move(lookup.digest));
}

base::Task<base::Result<ImageUpdate::Found>> ImageUpdate::apply(std::string id,
                                                                docker::ImageReference image,
                                                                std::string digest) {
  Found found{std::move(digest)};
  const Service* service = parts_.directory.service(id).object;
  if (!service) co_return base::Status::failed("the service was removed");
  if (imageAskedFor(*service) != image || found.digest == pinnedDigestOf(*service)) co_return found;
  std::string name = image.familiar() + "@" + found.digest;
  ServiceSpec spec(service->spec);
  spec.json["TaskTemplate"]["ContainerSpec"]["Image"].SetString(name.c_str(),
                                                                spec.json.GetAllocator());
  ServiceEdits::Update update{.version = service->index};
  parts_.log.info("service updated to a new image from its registry",
                  {{"service", service->asked.name}, {"image", name}});
  std::string fault;
  try {
    co_await parts_.edits.updateService(id, std::move(spec), std::move(update));
  } catch (const std::exception& refused) {
    fault = refused.what();
  }
  if (!fault.empty()) co_return base::Status::failed(std::move(fault));
  found.isUpdated = true;
  co_return found;
}

}  // namespace services
