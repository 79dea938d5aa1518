// A line with a request for layers, and then an image's archive. What is sent is an archive again.

#include <stdexcept>
#include <string>
#include <string_view>

#include "test/fuzz/feed.h"
#include "workloads/orchestrator/images/partial_archive.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto request = orchestrator::decodeLayerRequest(text.substr(0, text.find('\n')));
  if (!request) return 0;
  std::string kept, sent;
  orchestrator::PartialArchive partial;
  try {
    orchestrator::ArchiveScanner scanner([](const std::string&) { return true; });
    scanner.feed(text.substr(text.find('\n') + 1), kept);
    const orchestrator::ImageArchive archive = scanner.finish();
    partial = orchestrator::planPartialArchive(
        archive, orchestrator::findArchivedImage(archive, request->diffIds), *request);
  } catch (const std::runtime_error&) {
    return 0;
  }
  for (const auto& [offset, length] : partial.ranges) {
    fuzz::require(offset + length <= kept.size());
    sent += kept.substr(offset, length);
  }
  orchestrator::ArchiveScanner again([](const std::string&) { return false; });
  again.feed(sent + partial.end, kept);
  again.finish();
  return 0;
}
