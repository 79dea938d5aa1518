#include "workloads/orchestrator/images/image_rules.h"

#include <algorithm>

#include "access/allowlist/inspections.h"
#include "base/json.h"
#include "base/text.h"
#include "docker/asked_image.h"
#include "docker/image_content.h"
#include "docker/image_reference.h"
#include "docker/protection.h"
#include "labels/text.h"

namespace orchestrator {
namespace {

bool isWholeImageId(std::string_view text) {
  if (text.starts_with("sha256:")) text.remove_prefix(7);
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == text.npos;
}

// Compose gives these labels to the images that it builds. With its other ones, `docker compose
// exec` and `cp` would take the container for one of that project.
bool marksComposeContainer(std::string_view key) {
  constexpr std::string_view prefix = "com.docker.compose.";
  if (!key.starts_with(prefix)) return false;
  key.remove_prefix(prefix.size());
  return key != "project" && key != "service" && key != "version" && key != "image.builder";
}

}  // namespace

allowlist::Verdict judgeRequest(const docker::CreateRequest& request,
                                const allowlist::Rules& rules) {
  return allowlist::judgeCreateRequest(request.body(), rules,
                                       {request.runtime(), request.logDriver()});
}

bool namesContent(std::string_view image) {
  const std::optional<docker::ImageReference> reference = docker::parseImageReference(image);
  return isWholeImageId(image) || (reference && !reference->digest.empty());
}

std::string pulledContent(std::string_view image, std::string_view progress) {
  constexpr std::string_view digest = "Digest: ";
  std::string content;
  for (const labels::Part& line : labels::parts(progress, '\n')) {
    if (!line.text.contains("sha256:")) continue;
    const std::string status(base::text(base::parseJson(line.text), "status"));
    if (isWholeImageId(status)) content = status;
    if (status.starts_with(digest) && isWholeImageId(status.substr(digest.size())))
      content = docker::imageRepository(image).append("@").append(status, digest.size());
  }
  return content;
}

std::string whyUnconfirmed(const std::string& image, const std::string& id, bool wasSet,
                           const std::string& environment) {
  const std::string pull = "run \"docker pull " + image + "\" to use the registry's";
  if (id.empty())
    return "no available node has the image that an admin built or tagged as " + image +
           "; build it again, or " + pull;
  if (id.starts_with(image) || id.starts_with("sha256:" + image))
    return "members of " + environment + " can create a tag that looks like the short ID " + image +
           ", so a protected container needs the full ID " + id;
  return "members of " + environment + " can move the tag " + image +
         ", and a protected container cannot use it, because " +
         (wasSet ? "it has changed since an admin built or tagged it"
                 : "no admin built or tagged its image while there were members, and its registry "
                   "does not confirm it") +
         "; if you trust this image, run \"docker tag " + id + " " + image + "\", or else " + pull;
}

std::string whyMoved(const std::string& image, const std::string& built) {
  return "cannot use the tag " + image +
         ", because it has changed since an admin built or tagged it; run \"docker tag " + built +
         " " + image + "\" to restore that image, or \"docker pull " + image +
         "\" to use the registry's";
}

std::string whyNotPinned(const std::string& image) {
  return "an admin has built " + image +
         " and has not pushed it, so tasks would run the registry's image instead; run \"docker "
         "push " +
         image + "\" to use the build, or \"docker pull " + image + "\" to discard it";
}

void useKnownImageId(docker::CreateRequest& request, const std::string& id) {
  const docker::LabelPairs labels = request.labels();
  if (isWholeImageId(request.image()) && std::ranges::any_of(labels, [](const auto& each) {
        return each.first == docker::askedImageLabel && !each.second.empty();
      })) {
    request.setImage(id);
  } else {
    docker::useImageId(request, id);
  }
}

std::map<std::string, std::string> inheritedLabels(std::string_view inspection,
                                                   const docker::CreateRequest& request) {
  std::map<std::string, std::string> inherited =
      base::textMap(base::child(base::parseJson(inspection), "Config"), "Labels");
  for (const auto& each : request.labels()) inherited.erase(each.first);
  inherited.erase(docker::protectedTaskLabel);  // it counts only in a request
  return inherited;
}

std::string whyUnfitForPreview(std::string_view inspection, const docker::CreateRequest& request) {
  const auto refusal = [](const std::string& what) {
    return "a preview cannot take the " + what +
           " from its image, because it must stay apart from production; set it in the Compose "
           "file";
  };
  if (docker::isIncompleteImage(inspection))
    return "a preview cannot use this node's copy of its image, because the engine has pulled it "
           "incompletely and does not show its labels; upgrade the engine";
  // A container's record has a limited number of labels, and must include the preview's mark.
  constexpr size_t maxInheritedLabels = 1'000;
  const auto inherited = inheritedLabels(inspection, request);
  if (inherited.size() > maxInheritedLabels)
    return "the image of a preview cannot have more than 1000 labels";
  for (const auto& each : inherited) {
    const std::string key = base::lowered(each.first);
    if (key.starts_with("traefik.") || key.starts_with("io.rancher.") ||
        key.starts_with("com.docker.swarm.") || marksComposeContainer(key) ||
        (key.starts_with("io.drover.") && !key.starts_with("io.drover.health.")))
      return refusal("label " + each.first);
  }
  const auto nameOf = [](const std::string& each) { return each.substr(0, each.find('=')); };
  const std::vector<std::string> given = request.env();
  for (const std::string& each :
       base::texts(base::child(base::parseJson(inspection), "Config"), "Env")) {
    if (each.starts_with("VIRTUAL_HOST") && !std::ranges::contains(given, nameOf(each), nameOf))
      return refusal("variable " + nameOf(each));
  }
  return {};
}

}  // namespace orchestrator
