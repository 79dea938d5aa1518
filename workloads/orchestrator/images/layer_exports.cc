#include "workloads/orchestrator/images/layer_exports.h"

#include <fcntl.h>
#include <sys/statvfs.h>

#include <system_error>

#include "base/api_error.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/offload.h"
#include "workloads/orchestrator/images/image_streams.h"

namespace orchestrator {
namespace {

constexpr std::chrono::seconds exportIdleTime(30);
constexpr size_t maxLayerPaths = 4'096;
constexpr size_t exportWriteBytes = size_t{1} << 20;
// The state is on the same disk. An export leaves a tenth of it free, or this much if that is less.
constexpr uint64_t exportReserve = uint64_t{2} << 30;

[[noreturn]] void throwExportError(int code) {
  throw std::system_error(code, std::generic_category(), "cannot store the image's layers");
}

// Blocks. Returns the range that the bytes have in the file.
ByteRange appendToExport(const base::Fd& file, std::string_view bytes) {
  struct statvfs disk {};
  if (::fstatvfs(file.get(), &disk) != 0) throwExportError(errno);
  const uint64_t reserve = std::min<uint64_t>(disk.f_blocks * disk.f_frsize / 10, exportReserve);
  if (disk.f_bavail * disk.f_frsize < reserve + bytes.size()) throwExportError(ENOSPC);
  const ByteRange range{static_cast<uint64_t>(::lseek(file.get(), 0, SEEK_END)), bytes.size()};
  const ssize_t written = ::write(file.get(), bytes.data(), bytes.size());
  if (written != static_cast<ssize_t>(bytes.size())) throwExportError(written < 0 ? errno : ENOSPC);
  return range;
}

}  // namespace

LayerExports::LayerExports(base::Loop& loop, docker::Engine& engine, std::string directory)
    : loop_(loop),
      engine_(engine),
      directory_(std::move(directory)),
      locks_(loop),
      idleTimer_(loop) {}

base::Task<std::string> LayerExports::create(std::string request) {
  std::optional<LayerRequest> wanted = decodeLayerRequest(request);
  if (!wanted) throw base::ApiError(400, "an image and its layers are required");
  const std::string id = base::sha256(request);
  const base::KeyedLock::Guard lock = co_await locks_.acquire("export", id);
  if (!exports_.contains(id)) {
    try {
      Export written = co_await write(std::move(*wanted));
      exports_[id] = std::move(written);
    } catch (const std::exception& error) {
      throw base::ApiError(500, error.what());
    }
  }
  exports_[id].lastUsed = loop_.now();
  removeIdle();
  base::JsonWriter json;
  json.object().member("id", id).list("ranges");
  for (const ByteRange& each : exports_[id].ranges)
    json.object().member("offset", each.offset).member("length", each.length).endObject();
  writeLayerBlobs(json.endList(), exports_[id].blobs);
  co_return json.endObject().text();
}

base::Task<std::string> LayerExports::read(std::string id, ByteRange range) {
  const auto found = exports_.find(id);
  if (found == exports_.end()) throw base::ApiError(404, "the export has expired");
  if (range.length > maxRead) throw base::ApiError(400, "the range is too long");
  found->second.lastUsed = loop_.now();
  return base::offload(loop_, [file = found->second.file, range] {
    std::string bytes(range.length, '\0');
    if (::pread(file->get(), bytes.data(), bytes.size(), static_cast<off_t>(range.offset)) !=
        static_cast<ssize_t>(bytes.size()))
      throw base::ApiError(400, "cannot read this range of the export");
    return bytes;
  });
}

base::Task<LayerExports::Export> LayerExports::write(LayerRequest request) {
  const File file = std::make_shared<const base::Fd>(
      ::open(directory_.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  if (!*file) throwExportError(errno);
  auto append = [this, file](std::string bytes) {
    return base::offload(loop_,
                         [file, bytes = std::move(bytes)] { return appendToExport(*file, bytes); });
  };

  const std::set<std::string> skipped = pathsOfOmittedLayers(request);
  ArchiveScanner scanner([&skipped](const std::string& name) { return !skipped.contains(name); });
  const HttpConnectionPtr source = co_await beginImageSave(engine_, request.image);
  for (std::string kept; !source->reader.bodyDone();) {
    const std::string bytes = co_await nextBodyBytes(*source);
    scanner.feed(bytes, kept);
    if (kept.size() < exportWriteBytes && !source->reader.bodyDone()) continue;
    co_await append(std::move(kept));
    kept = std::string();
  }

  const ImageArchive archive = scanner.finish();
  const ArchivedImage image = findArchivedImage(archive, request.diffIds);
  if (layerPaths_.size() > maxLayerPaths) layerPaths_.clear();
  for (size_t i = 0; i < image.layers.size(); i++)
    layerPaths_[request.diffIds[i]] = image.layers[i].path;
  PartialArchive partial = planPartialArchive(archive, image, request);
  const ByteRange end = co_await append(std::move(partial.end));
  partial.ranges.push_back(end);
  co_return Export{file, std::move(partial.ranges), std::move(partial.blobs), {}};
}

std::set<std::string> LayerExports::pathsOfOmittedLayers(const LayerRequest& request) const {
  std::set<std::string> paths;
  for (const std::string& diffId : omittedLayers(request)) {
    paths.insert(blobPath(diffId));
    if (layerPaths_.contains(diffId)) paths.insert(layerPaths_.at(diffId));
  }
  return paths;
}

void LayerExports::removeIdle() {
  std::erase_if(exports_, [this](const auto& each) {
    return loop_.now() - each.second.lastUsed >= exportIdleTime;
  });
  if (!exports_.empty()) idleTimer_.start(exportIdleTime, [this] { removeIdle(); });
}

}  // namespace orchestrator
