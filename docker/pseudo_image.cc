#include "docker/pseudo_image.h"

#include "base/url.h"
#include "docker/image_reference.h"

// The archive of its files; see contrib/cmake/pause_image.cmake.
extern "C" const char droverPauseImage[], droverPauseImageEnd[];

namespace docker {

PseudoImage pseudoImageOf(std::string_view image) {
  if (image.find("rancher/") == image.npos) return PseudoImage::none;
  const std::string name = imageRepository(image);
  if (name == "rancher/load-balancer-service" || name == "rancher/lb-service-haproxy")
    return PseudoImage::balancer;
  if (name == "rancher/dns-service") return PseudoImage::alias;
  return name == "rancher/external-service" ? PseudoImage::external : PseudoImage::none;
}

base::HttpCall pseudoImageCall(const std::string& image) {
  base::HttpCall call;
  call.method = "POST";
  call.target = "/images/create?fromSrc=-&repo=" + base::encodeQueryValue(listedImageName(image)) +
                "&changes=" + base::encodeQueryValue(R"(ENTRYPOINT ["/drover-pause"])");
  call.headers = "Content-Type: application/x-tar\r\n";
  call.body.assign(droverPauseImage, droverPauseImageEnd);
  call.timeout = base::milliseconds(60'000);
  call.maxAnswer = 64 * 1024;
  call.idempotent = false;
  return call;
}

}  // namespace docker
