// The archives follow the OCI image layout and Docker's image specification 1.2.

#include <criterion/criterion.h>

#include "base/json.h"
#include "base/tar.h"
#include "workloads/orchestrator/images/partial_archive.h"

namespace {

using orchestrator::ArchiveEntry;
using orchestrator::ImageArchive;
using orchestrator::LayerRequest;

// The layers are a, b and c. The first one is compressed in an OCI layout.
std::string savedImage(bool isLayout) {
  const std::vector<std::string> paths =
      isLayout ? std::vector<std::string>{"blobs/sha256/z", "blobs/sha256/b", "blobs/sha256/c"}
               : std::vector<std::string>{"1/layer.tar", "2/layer.tar", "3/layer.tar"};
  std::string archive;
  base::appendTarEntry(archive, paths[0], isLayout ? "\x1f\x8b\x08 first" : "first");
  base::appendTarEntry(archive, paths[1], std::string(1000, 'b'));
  base::appendTarEntry(archive, paths[2], "third");
  base::appendTarEntry(archive, "config",
                       R"({"rootfs":{"diff_ids":["sha256:a","sha256:b","sha256:c"]}})");
  if (isLayout) base::appendTarEntry(archive, "index.json", "{}");
  base::JsonWriter json;
  json.list().object().member("Config", "config").members("Layers", paths);
  json.list("RepoTags").value("app:2").endList().endObject().endList();
  base::appendTarEntry(archive, "manifest.json", json.text());
  base::appendTarEnd(archive);
  return archive;
}

ImageArchive scanArchive(std::string_view bytes, std::string& kept, size_t step = 7) {
  orchestrator::ArchiveScanner scanner([](const std::string&) { return true; });
  for (size_t at = 0; at < bytes.size(); at += step) scanner.feed(bytes.substr(at, step), kept);
  return scanner.finish();
}

LayerRequest sharingTwoLayers(std::vector<orchestrator::LayerBlob> blobs = {}) {
  return {"app:2", "sha256:1", {"sha256:a", "sha256:b", "sha256:c"}, 2, std::move(blobs)};
}

ImageArchive sentFor(const std::string& saved, const LayerRequest& request) {
  std::string kept, sent;
  const ImageArchive archive = scanArchive(saved, kept);
  const orchestrator::PartialArchive partial = orchestrator::planPartialArchive(
      archive, orchestrator::findArchivedImage(archive, request.diffIds), request);
  for (const auto& [offset, length] : partial.ranges) sent += kept.substr(offset, length);
  return scanArchive(sent + partial.end, kept);
}

std::string entryNames(const ImageArchive& archive) {
  std::string names;
  for (const ArchiveEntry& each : archive) names += each.name + " ";
  return names;
}

}  // namespace

Test(partial_archive, the_classic_store_gets_everything_but_the_shared_layers) {
  cr_expect_eq(entryNames(sentFor(savedImage(false), sharingTwoLayers())),
               "3/layer.tar config manifest.json ");
  cr_expect_eq(entryNames(sentFor(savedImage(true), sharingTwoLayers())),
               "blobs/sha256/c config index.json manifest.json ");
}

Test(partial_archive, the_manifest_stays_if_the_receiver_has_the_same_blobs) {
  const LayerRequest request =
      sharingTwoLayers({{"gzip", "sha256:z", 9}, {"tar", "sha256:b", 1000}});
  cr_expect_eq(entryNames(sentFor(savedImage(true), request)),
               "blobs/sha256/c config index.json manifest.json ");
}

Test(partial_archive, a_new_manifest_names_the_receivers_blobs) {
  LayerRequest request = sharingTwoLayers({{"x", "sha256:other", 4}, {"y", "sha256:b", 1000}});
  for (const bool isLayout : {false, true}) {
    const ImageArchive sent = sentFor(savedImage(isLayout), request);
    cr_assert_eq(sent.size(), 5, "%s", entryNames(sent).c_str());
    cr_expect_eq(sent[0].start, "thir");
    cr_expect(
        sent[2].start.ends_with(
            R"("layers":[{"mediaType":"x","digest":"sha256:other","size":4},)"
            R"({"mediaType":"y","digest":"sha256:b","size":1000},)"
            R"({"mediaType":"application/vnd.oci.image.layer.v1.tar","digest":"sha256:c","size":5}]})"),
        "%s", sent[2].start.c_str());
    cr_expect_neq(sent[3].start.find(R"("docker.io/library/app:2")"), std::string::npos);
  }
  request.image = "app@sha256:1";
  cr_expect_throw(sentFor(savedImage(true), request), std::runtime_error);
}

Test(partial_archive, the_receiver_ends_up_with_its_own_blobs_and_the_sent_ones) {
  const LayerRequest request =
      sharingTwoLayers({{"x", "sha256:other", 4}, {"y", "sha256:b", 1000}});
  std::string kept;
  const ImageArchive archive = scanArchive(savedImage(true), kept);
  const orchestrator::PartialArchive partial = orchestrator::planPartialArchive(
      archive, orchestrator::findArchivedImage(archive, request.diffIds), request);
  cr_assert_eq(partial.blobs.size(), 3u);
  cr_expect(partial.blobs[0] == request.blobs[0] && partial.blobs[2].digest == "sha256:c");
}

Test(partial_archive, a_shared_layer_that_occurs_again_is_sent) {
  const LayerRequest request{"app", "", {"a", "b", "c", "a"}, 2, {}};
  cr_expect(orchestrator::omittedLayers(request) == std::set<std::string>{"b"});
}

Test(partial_archive, a_compressed_layer_has_its_own_digest) {
  std::string kept;
  const orchestrator::ArchivedImage image = orchestrator::findArchivedImage(
      scanArchive(savedImage(true), kept), sharingTwoLayers().diffIds);
  cr_expect(
      image.layers[0].blob ==
      (orchestrator::LayerBlob{"application/vnd.oci.image.layer.v1.tar+gzip", "sha256:z", 9}));
}

Test(partial_archive, another_image_or_a_damaged_archive_is_refused) {
  LayerRequest moved = sharingTwoLayers();
  moved.diffIds[2] = "sha256:d";
  std::string saved = savedImage(true);
  cr_expect_throw(sentFor(saved, moved), std::runtime_error);
  cr_expect_throw(sentFor(saved.substr(0, 2000), sharingTwoLayers()), std::runtime_error);
  saved[0] = 'x';
  cr_expect_throw(sentFor(saved, sharingTwoLayers()), std::runtime_error);
}

Test(partial_archive, a_request_must_be_consistent) {
  LayerRequest request = sharingTwoLayers({{"x", "sha256:z", 9}, {"y", "sha256:b", 1000}});
  auto decoded = [&] {
    return orchestrator::decodeLayerRequest(orchestrator::encodeLayerRequest(request));
  };
  cr_expect(decoded() == request);
  request.shared = 3;
  cr_expect(!decoded());
  request.shared = 4;
  request.blobs.clear();
  cr_expect(!decoded() && !orchestrator::decodeLayerRequest("[]"));
}
