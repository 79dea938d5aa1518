#include "workloads/orchestrator/images/image_trust.h"

#include <algorithm>
#include <utility>

#include "access/allowlist/containers.h"
#include "access/allowlist/inspections.h"
#include "base/json.h"
#include "base/text.h"
#include "base/url.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/unprotected.h"
#include "docker/heads.h"
#include "docker/image_content.h"
#include "docker/image_pull.h"
#include "docker/image_reference.h"
#include "docker/member_mark.h"
#include "docker/protection.h"
#include "docker/pseudo_image.h"
#include "docker/registry_auth.h"
#include "labels/keys.h"
#include "workloads/orchestrator/images/admin_images.h"
#include "workloads/orchestrator/images/image_rules.h"

namespace orchestrator {

std::string ImageTrust::pullHeaders(std::string_view image, std::string headers) const {
  return docker::withStoredAuth(restrictions_.registryAuth, image, std::move(headers));
}

base::Task<bool> ImageTrust::isProtected(const docker::CreateRequest& request) const {
  allowlist::Verdict verdict = judgeRequest(request, restrictions_.rules);
  if (!verdict.isAllowed()) co_return true;
  const docker::LabelPairs pairs = request.labels();
  const std::map<std::string, std::string> given(pairs.begin(), pairs.end());
  if (given.contains(docker::protectedTaskLabel)) co_return true;
  std::vector<std::string> groups = allowlist::groupsOf(given);
  base::Task<> check =
      catalog::requireUnprotected(restrictions_, std::move(verdict.references), std::move(groups));
  const base::Status unprotected = co_await base::statusOf(std::move(check));
  if (unprotected.code() != 403) unprotected.throwIfFailed();
  co_return !unprotected.ok();
}

base::Task<bool> ImageTrust::isConfirmed(std::string image) {
  if (!isOn() || namesContent(image)) co_return true;
  const std::optional<AdminImage> known = co_await adminImages_.findSettled(image);
  const Tagged tagged = co_await inspectTag(image);
  co_return known&& isAnyOf(tagged, known->ids);
}

// The registry is asked although no push was recorded, because BuildKit can push during the build,
// and an admin can confirm an image that was pulled.
base::Task<std::string> ImageTrust::whyReplacesBuild(std::string pinned, std::string auth,
                                                     bool isAdmin) {
  std::optional<docker::ImageReference> reference = docker::parseImageReference(pinned);
  if (!isOn() || !reference || reference->tag.empty() || reference->digest.empty())
    co_return std::string();
  const std::string digest = std::exchange(reference->digest, {}), tag = reference->familiar();
  const std::optional<AdminImage> known = co_await adminImages_.findSettled(tag);
  if (!known || known->allowsRegistry) co_return std::string();
  const std::string repository = docker::imageRepository(tag), headers = lookupHeaders(tag, auth);
  const Tagged tagged = co_await inspectTag(tag);
  if (isAnyOf(tagged, known->ids)) {
    if (tagged.digests.contains(repository + "@" + digest)) co_return std::string();
    const bool isPushed = co_await isFromRegistry(tagged, headers);
    co_return isPushed ? std::string() : whyNotPinned(tag);
  }
  if (!isAdmin) co_return std::string();
  const bool wasPushed = co_await isAnyFromRegistry(known->ids, repository, headers);
  co_return wasPushed ? std::string() : whyRefused(tag, tagged, known->ids);
}

base::Task<std::string> ImageTrust::whyIgnoresRegistry(std::string image, std::string auth) {
  constexpr base::milliseconds warningTimeout(3'000);
  // A name without a slash is a local one, unless it is an official image's.
  if (!isOn() || namesContent(image) || !image.contains('/')) co_return std::string();
  const std::optional<AdminImage> known = co_await adminImages_.findSettled(image);
  if (!known) co_return std::string();
  const Tagged tagged = co_await inspectTag(image);
  if (!isAnyOf(tagged, known->ids)) co_return std::string();
  const std::string digest =
      co_await digestInRegistry(image, lookupHeaders(image, auth), warningTimeout);
  if (digest.empty() || tagged.digests.contains(docker::imageRepository(image) + "@" + digest))
    co_return std::string();
  co_return "the tasks run the image that an admin built or tagged as " + image +
      ", and the registry has another one; to use that, run \"docker pull " + image +
      "\" and update the service with --force";
}

base::Task<> ImageTrust::keepImage(std::string tag, std::string id,
                                   std::vector<docker::CreateRequest> users) {
  if (!isOn()) co_return;
  bool isTrusted = false;
  for (const docker::CreateRequest& each : users) {
    if (!isTrusted) isTrusted = co_await isProtected(each);
  }
  const std::vector<std::string> ids{id};
  if (isTrusted)
    isTrusted =
        co_await isAnyFromRegistry(ids, docker::imageRepository(tag), lookupHeaders(tag, ""));
  if (isTrusted) co_await adminImages_.keepPulled(std::move(tag), std::move(id));
}

std::string ImageTrust::lookupHeaders(std::string_view image, const std::string& auth) const {
  return pullHeaders(image, auth.empty() ? "" : "X-Registry-Auth: " + auth + "\r\n");
}

bool ImageTrust::isAnyOf(const Tagged& tagged, const std::vector<std::string>& ids) const {
  return !tagged.id.empty() && std::ranges::any_of(ids, [&](const std::string& id) {
    return id == tagged.id || locator_.isSameImage(id, tagged.id);
  });
}

base::Task<ImageTrust::Tagged> ImageTrust::inspectTag(const std::string& image) {
  return inspect(image, docker::imageRepository(image));
}

base::Task<ImageTrust::Tagged> ImageTrust::inspect(std::string image, std::string repository) {
  const std::string object = base::encodeQueryValue(image);
  const catalog::Locator::Holders holders = co_await locator_.holders(catalog::Kind::image, object);
  if (holders.up.empty() && !holders.fault.empty()) throw base::ApiError(503, holders.fault);
  const catalog::NodeClient client(local_);
  Tagged tagged;
  for (const cluster::Node& node : holders.up) {
    const catalog::NodeReply reply = co_await client.get(node, "/images/" + object + "/json");
    if (!reply.done)
      throw base::ApiError(503, "cannot inspect image " + image + ": " + reply.why());
    const rapidjson::Document json = base::parseJson(reply.body);
    tagged.id = base::text(json, "Id");
    // A copy from another node has no digest.
    for (std::string& each : base::texts(json, "RepoDigests")) {
      if (docker::imageRepository(each) == repository) tagged.digests.insert(std::move(each));
    }
    if (!tagged.digests.empty()) break;
  }
  co_return tagged;
}

base::Task<std::string> ImageTrust::digestInRegistry(std::string image, std::string headers,
                                                     base::milliseconds timeout) {
  base::HttpCall call =
      base::httpGet("/distribution/" + image + "/json", timeout, catalog::maxAnswer);
  call.headers = std::move(headers);
  const base::HttpReply reply = co_await local_.engine().call(std::move(call));
  if (reply.status != 200) co_return std::string();
  co_return std::string(
      base::text(base::child(base::parseJson(reply.body), "Descriptor"), "digest"));
}

base::Task<bool> ImageTrust::isInRegistry(std::string digest, std::string headers) {
  constexpr size_t maxRemembered = 1'000;
  constexpr base::milliseconds lookupTimeout(30'000);
  if (inRegistry_.contains(digest)) co_return true;
  const std::string found = co_await digestInRegistry(digest, std::move(headers), lookupTimeout);
  if (found.empty()) co_return false;
  if (inRegistry_.size() >= maxRemembered) inRegistry_.clear();
  inRegistry_.insert(std::move(digest));
  co_return true;
}

// The classic image store has a digest only after a pull or a push. The containerd store lists
// every image's ID as one.
base::Task<bool> ImageTrust::isFromRegistry(Tagged tagged, std::string headers) {
  for (const std::string& digest : tagged.digests) {
    if (!digest.ends_with(tagged.id)) co_return true;
    const bool isThere = co_await isInRegistry(digest, headers);
    if (isThere) co_return true;
  }
  co_return false;
}

// The containerd store lists no digest for an image that has lost its tag.
base::Task<bool> ImageTrust::isAnyFromRegistry(std::vector<std::string> ids, std::string repository,
                                               std::string headers) {
  for (const std::string& id : ids) {
    Tagged image = co_await inspect(id, repository);
    std::string digest = repository;
    digest.append("@").append(id);
    bool isThere = co_await isFromRegistry(std::move(image), headers);
    if (!isThere) isThere = co_await isInRegistry(std::move(digest), headers);
    if (isThere) co_return true;
  }
  co_return false;
}

// Returns the ID of the admin's image, or an empty string if the tag may be pulled. A refusal is
// not 404, after which a client would pull by itself and try again.
base::Task<std::string> ImageTrust::confirmedImage(std::string image, std::string headers) {
  const std::optional<AdminImage> known = co_await adminImages_.findSettled(image);
  const Tagged tagged = co_await inspectTag(image);
  if (known && isAnyOf(tagged, known->ids)) co_return tagged.id;
  bool mayPull = !known || known->allowsRegistry;
  if (mayPull && !tagged.id.empty() && !(known && isAnyOf(tagged, {known->memberId})))
    mayPull = co_await isFromRegistry(tagged, std::move(headers));
  if (mayPull) co_return std::string();
  throw base::ApiError(409,
                       whyRefused(image, tagged, known ? known->ids : std::vector<std::string>()));
}

std::string ImageTrust::whyRefused(const std::string& image, const Tagged& tagged,
                                   const std::vector<std::string>& adminIds) const {
  const auto remaining = std::ranges::find_if(
      adminIds, [this](const std::string& id) { return !locator_.recordedImages(id).empty(); });
  if (remaining != adminIds.end() && !tagged.id.empty()) return whyMoved(image, *remaining);
  return whyUnconfirmed(image, tagged.id, !adminIds.empty(), restrictions_.rules.environment);
}

base::Task<base::Result<ImageTrust::Choice>> ImageTrust::choose(
    const docker::CreateRequest& request, std::string platform, std::string headers,
    bool pullsAlways) {
  Choice choice;
  const std::string image = request.image();
  headers = pullHeaders(image, std::move(headers));
  try {
    const bool needsTrust = co_await isProtected(request);
    choice.trustsLabels = needsTrust && !docker::isWrittenByMember(request);
    for (const std::string& each : request.mountedImages()) {
      if (needsTrust && !namesContent(each))
        throw base::ApiError(409, "members of " + restrictions_.rules.environment +
                                      " can move the tag " + each +
                                      ", so a protected container must mount that image by its "
                                      "digest or its full ID");
    }
    if (!needsTrust || image.empty() || namesContent(image)) co_return choice;
    // droverd imports a pseudo-image itself, in the place of a pull.
    if (!pullsAlways && docker::pseudoImageOf(image) == docker::PseudoImage::none)
      choice.confirmed = co_await confirmedImage(image, headers);
  } catch (const base::ApiError& refusal) {
    co_return base::Status(refusal.status(), refusal.what());
  }
  if (!choice.confirmed.empty()) co_return choice;
  base::HttpCall call = docker::pullCall(image, std::move(headers), platform);
  const base::HttpReply reply =
      co_await local_.change(std::move(call), docker::Effect::containers, "");
  const base::Status pulled = docker::pulled(reply);
  if (pulled.ok()) choice.pulled = pulledContent(image, reply.body);
  if (!choice.pulled.empty()) {
    co_await adminImages_.notePull(image);
    co_return choice;
  }
  // Not 404, after which a client would pull by itself and try again.
  co_return base::Status::failed(
      "members of " + restrictions_.rules.environment + " can move the tag " + image +
      ", so a protected container needs it from its registry, but the pull failed (" +
      (pulled.ok() ? "the engine reported no digest" : pulled.why()) +
      "); name the image by its digest or its full ID, or store credentials with \"docker drover "
      "registry add\"");
}

base::Task<> ImageTrust::requireAllowedLabels(const docker::CreateRequest& request,
                                              std::string inspection) {
  const std::map<std::string, std::string> inherited = inheritedLabels(inspection, request);
  allowlist::Verdict verdict =
      allowlist::checkLabels(inherited, "the image's Labels", restrictions_.rules);
  if (!verdict.isAllowed())
    throw base::ApiError(403, verdict.refusal + "; override the label, or use another image");
  std::vector<std::string> groups = allowlist::groupsOf(inherited);
  co_await catalog::requireUnprotected(restrictions_, std::move(verdict.references),
                                       std::move(groups));
}

base::Task<base::Status> ImageTrust::pin(docker::CreateRequest& request, Choice choice) {
  const std::string image = choice.pulled.empty() ? request.image() : choice.pulled;
  if (image.empty()) co_return base::Status();  // the engine refuses it
  base::HttpCall call = base::httpGet("/images/" + base::encodeQueryValue(image) + "/json",
                                      catalog::inspectTimeout, catalog::maxAnswer);
  const base::HttpReply reply = co_await local_.engine().call(std::move(call));
  if (reply.status == 404)
    co_return base::Status(404, "No such image: " + docker::listedImageName(request.image()));
  const std::string id(base::text(base::parseJson(reply.body), "Id"));
  if (reply.status != 200 || !namesContent(id))
    co_return base::Status(std::max(reply.status, 400), "cannot inspect image " + image + ": " +
                                                            docker::errorMessage(reply.body));
  if (!choice.confirmed.empty() && id != choice.confirmed &&
      !locator_.isSameImage(id, choice.confirmed))
    co_return base::Status(409, "the tag " + image + " was moved during the create; try again");
  useKnownImageId(request, id);
  if (choice.trustsLabels) co_return base::Status();
  const auto isRouteLabel = [](const auto& each) {
    return labels::targetOf(base::lowered(each.first)) == labels::Target::route;
  };
  if (docker::isIncompleteImage(reply.body) ||
      std::ranges::any_of(inheritedLabels(reply.body, request), isRouteLabel) ||
      std::ranges::any_of(base::texts(base::child(base::parseJson(reply.body), "Config"), "Env"),
                          [](const std::string& each) { return each.starts_with("VIRTUAL_HOST"); }))
    request.setLabel(docker::authorLabel, docker::memberAuthor);
  base::Task<> check = requireAllowedLabels(request, reply.body);
  co_return co_await base::statusOf(std::move(check));
}

base::Task<base::Status> ImageTrust::checkCreated(const docker::CreateRequest& request,
                                                  std::string container) {
  base::HttpCall call = base::httpGet("/containers/" + container + "/json", catalog::inspectTimeout,
                                      catalog::maxAnswer);
  const base::HttpReply reply = co_await local_.engine().call(std::move(call));
  if (reply.status != 200) co_return base::Status::failed(docker::errorMessage(reply.body));
  base::Task<> check = requireAllowedLabels(request, reply.body);
  co_return co_await base::statusOf(std::move(check));
}

}  // namespace orchestrator
