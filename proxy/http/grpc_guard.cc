#include "proxy/http/grpc_guard.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <new>
#include <optional>

#include "base/http2_frame.h"

namespace proxy {
namespace {

constexpr size_t prioritySize = 5, maxHeaderBlock = size_t{256} * 1024;

}  // namespace

GrpcGuard::GrpcGuard()
    : inflater_(nullptr, nghttp2_hd_inflate_del), toSkip_(NGHTTP2_CLIENT_MAGIC_LEN) {
  nghttp2_hd_inflater* inflater = nullptr;
  if (nghttp2_hd_inflate_new(&inflater) != 0) throw std::bad_alloc();
  inflater_.reset(inflater);
}

bool GrpcGuard::admit(std::string_view bytes) {
  auto fillTo = [&](size_t size) {
    const size_t taken = std::min(bytes.size(), size - std::min(size, frame_.size()));
    frame_.append(bytes.substr(0, taken));
    bytes.remove_prefix(taken);
    return frame_.size() >= size;
  };
  while (!hasRefused_) {
    const size_t skipped = std::min(toSkip_, bytes.size());
    bytes.remove_prefix(skipped);
    toSkip_ -= skipped;
    if (!fillTo(base::frameHeaderSize)) break;
    const size_t length = base::readBigEndian(std::string_view(frame_).substr(0, 3));
    if (frame_[3] != NGHTTP2_HEADERS && frame_[3] != NGHTTP2_CONTINUATION) {
      toSkip_ = length;
    } else if (block_.size() + length > maxHeaderBlock) {
      hasRefused_ = true;
    } else if (fillTo(base::frameHeaderSize + length)) {
      hasRefused_ = !takeHeaderFrame();
    } else {
      break;
    }
    frame_.clear();
  }
  return !hasRefused_;
}

bool GrpcGuard::takeHeaderFrame() {
  const auto flags = static_cast<unsigned char>(frame_[4]);
  std::string_view fragment = std::string_view(frame_).substr(base::frameHeaderSize);
  if (frame_[3] == NGHTTP2_HEADERS) {
    stream_ = base::readBigEndian(std::string_view(frame_).substr(5, 4)) & 0x7fffffffU;
    const bool isPadded = (flags & NGHTTP2_FLAG_PADDED) != 0;
    const size_t padding = isPadded ? base::readBigEndian(fragment.substr(0, 1)) : 0;
    const size_t prefix =
        (isPadded ? 1 : 0) + ((flags & NGHTTP2_FLAG_PRIORITY) != 0 ? prioritySize : 0);
    if (prefix + padding > fragment.size()) return false;
    fragment = fragment.substr(prefix, fragment.size() - prefix - padding);
  }
  block_.append(fragment);
  if ((flags & NGHTTP2_FLAG_END_HEADERS) == 0) return true;
  // gRPC clients send no trailers, so every block begins a request.
  if (!isGrpcBlock()) return false;
  block_.clear();
  lastAdmitted_ = stream_;
  return true;
}

// The engine looks at the first Content-Type.
bool GrpcGuard::isGrpcBlock() {
  auto textOf = [](const uint8_t* data, size_t size) {
    return std::string_view(reinterpret_cast<const char*>(data), size);
  };
  std::optional<bool> isGrpc;
  for (std::string_view rest = block_;;) {
    nghttp2_nv header{};
    int flags = 0;
    const ssize_t used =
        nghttp2_hd_inflate_hd2(inflater_.get(), &header, &flags,
                               reinterpret_cast<const uint8_t*>(rest.data()), rest.size(), 1);
    if (used < 0) return false;
    rest.remove_prefix(static_cast<size_t>(used));
    if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0 && !isGrpc &&
        textOf(header.name, header.namelen) == "content-type")
      isGrpc = textOf(header.value, header.valuelen).starts_with("application/grpc");
    if ((flags & NGHTTP2_HD_INFLATE_FINAL) != 0) break;
  }
  nghttp2_hd_inflate_end_headers(inflater_.get());
  return isGrpc.value_or(false);
}

std::string GrpcGuard::refusal() const {
  const std::string error = base::bigEndian32(NGHTTP2_HTTP_1_1_REQUIRED);
  // A server's first frame must be SETTINGS, and the engine may not have sent its own yet.
  return base::http2Frame(NGHTTP2_SETTINGS, 0, "") +
         base::http2Frame(NGHTTP2_RST_STREAM, stream_, error) +
         base::http2Frame(NGHTTP2_GOAWAY, 0,
                          base::bigEndian32(lastAdmitted_) + error +
                              "a drover cluster serves the Engine API over HTTP/1.1");
}

}  // namespace proxy
