#pragma once

// Reads along with a client's HTTP/2 connection (RFC 9113) and admits only gRPC requests.
//
// Engine 29 serves BuildKit's gRPC API and the whole Engine API over HTTP/2. droverd tunnels such a
// connection to its own engine, where an Engine API request would see one host instead of the
// cluster. Pure.

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

struct nghttp2_hd_inflater;

namespace proxy {

class GrpcGuard {
 public:
  GrpcGuard();

  // Takes the client's next bytes, beginning with the preface. Returns false if they complete a
  // request that is not gRPC, or are malformed. Those bytes must not reach the engine.
  bool admit(std::string_view bytes);
  bool hasRefused() const { return hasRefused_; }
  // Returns the frames that tell the client to repeat the request with HTTP/1.1.
  std::string refusal() const;

 private:
  bool takeHeaderFrame();
  bool isGrpcBlock();

  std::unique_ptr<nghttp2_hd_inflater, void (*)(nghttp2_hd_inflater*)> inflater_;
  size_t toSkip_;      // of the preface, or of a frame that holds no headers
  std::string frame_;  // as much as has arrived
  std::string block_;  // the header block that is being assembled
  uint32_t stream_ = 0, lastAdmitted_ = 0;
  bool hasRefused_ = false;
};

}  // namespace proxy
