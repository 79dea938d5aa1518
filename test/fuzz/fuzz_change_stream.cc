// The change stream: any bytes are decoded or refused, and no accepted path leads out of a tree.

#include <sys/mman.h>

#include <filesystem>
#include <stdexcept>

#include "storage/replication/files.h"
#include "storage/replication/frame.h"
#include "storage/replication/index.h"
#include "storage/replication/operation.h"
#include "test/fuzz/feed.h"

namespace {

using replication::FrameType;

base::Fd fileWith(std::string_view bytes) {
  base::Fd file(::memfd_create("stream", MFD_CLOEXEC));
  replication::writeFullyAt(file.get(), bytes, 0);
  return file;
}

void requireBeneath(std::string_view path) {
  fuzz::require(!path.starts_with('/') && !path.contains('\0'));
  for (const auto& each : std::filesystem::path(path)) fuzz::require(each != "..");
}

void checkOperations(std::string_view batch) {
  for (const replication::Operation& each : replication::decodeOperations(batch)) {
    requireBeneath(each.path);
    if (each.kind == replication::Operation::Kind::hardLink) requireBeneath(each.bytes);
  }
}

// The input is compressed here, because a mutation would rarely pass the checksum.
void checkIndex(std::string_view part) {
  const base::Fd rest = fileWith(encodeFrame(FrameType::end, "")), copy = fileWith("");
  const replication::Index index = replication::readIndex(rest.get(), replication::compress(part));
  writeIndex(copy.get(), index, true);
  ::lseek(copy.get(), 0, SEEK_SET);
  try {
    const replication::Index again =
        replication::readIndex(copy.get(), expectFrame(copy.get(), FrameType::index));
    fuzz::require(countDifferences(index.root, again.root) == 0);
  } catch (const std::runtime_error&) {
    std::abort();
  }
}

void checkFrames(std::string_view stream) {
  const base::Fd file = fileWith(stream);
  while (const auto frame = replication::readFrame(file.get())) {
    if (frame->type == FrameType::operations)
      checkOperations(replication::decompress(frame->payload));
    if (frame->type == FrameType::index) replication::readIndex(file.get(), frame->payload);
  }
}

}  // namespace

// The first byte selects the decoder.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data + 1), size - 1);
  try {
    if (data[0] % 3 == 0) checkOperations(bytes);
    if (data[0] % 3 == 1) checkIndex(bytes);
    if (data[0] % 3 == 2) checkFrames(bytes);
  } catch (const std::runtime_error&) {
    return 0;
  }
  return 0;
}
