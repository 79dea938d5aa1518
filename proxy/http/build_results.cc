#include "proxy/http/build_results.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <utility>

#include "base/http2_frame.h"
#include "base/json.h"
#include "docker/query.h"
#include "labels/text.h"

namespace proxy {
namespace {

constexpr size_t maxProgressLine = 1024;  // longer ones are a step's output
constexpr size_t grpcHeaderSize = 5, maxSolveResponse = size_t{1} << 20, maxOpenStreams = 256;

// Removes a length-delimited protobuf field with this number from the start of `message`.
std::optional<std::string_view> takeProtobufField(std::string_view& message, unsigned number) {
  if (!message.starts_with(static_cast<char>(number << 3U | 2U))) return std::nullopt;
  size_t length = 0;
  for (size_t at = 1; at < std::min<size_t>(message.size(), 5); at++) {
    const auto byte = static_cast<unsigned char>(message[at]);
    length |= static_cast<size_t>(byte & 0x7fU) << (7 * (at - 1));
    if ((byte & 0x80U) != 0) continue;
    if (length > message.size() - at - 1) break;
    const std::string_view value = message.substr(at + 1, length);
    message.remove_prefix(at + 1 + length);
    return value;
  }
  return std::nullopt;
}

// The message is a map of strings in field 1. A file that a build reads is a single field, so its
// content cannot pass for both a name and an ID.
std::optional<BuiltImage> readSolveResponse(std::string_view message) {
  BuiltImage image;
  while (std::optional<std::string_view> entry = takeProtobufField(message, 1)) {
    const std::string_view key = takeProtobufField(*entry, 1).value_or("");
    const std::string_view value = takeProtobufField(*entry, 2).value_or("");
    if (key == "containerimage.digest" || key == "containerimage.config.digest")
      image.ids.emplace_back(value);
    if (key != "image.name") continue;
    for (const labels::Part& each : labels::parts(value)) image.names.emplace_back(each.text);
  }
  if (image.ids.empty()) return std::nullopt;
  return image;
}

}  // namespace

BuildProgressScanner::BuildProgressScanner(std::string_view query) {
  const docker::Query given = docker::parseQuery(query);
  for (const auto& [key, value] : given.parameters) {
    if (key == "t") names_.push_back(value);
  }
  isQuiet_ = given.flag("q");
}

std::vector<BuiltImage> BuildProgressScanner::scan(std::string_view bytes) {
  std::vector<BuiltImage> found;
  for (const char each : bytes) {
    if (each != '\n') {
      if (line_.size() < maxProgressLine) line_ += each;
      continue;
    }
    if (!names_.empty() && line_.starts_with('{') && endsBuild(line_))
      found.push_back({std::exchange(names_, {}), {id_}});
    line_.clear();
  }
  return found;
}

// The classic builder reports the ID of every stage, and a quiet build only prints the last.
bool BuildProgressScanner::endsBuild(std::string_view line) {
  const rapidjson::Document json = base::parseJson(line);
  const std::string_view output = base::text(json, "stream");
  const std::string_view id = isQuiet_ && output.starts_with("sha256:")
                                  ? output.substr(0, output.find('\n'))
                                  : base::text(base::child(json, "aux"), "ID");
  if (!id.empty()) id_ = id;
  return !id_.empty() && (isQuiet_ || base::text(json, "id") == "moby.image.id" ||
                          output.starts_with("Successfully tagged "));
}

std::vector<BuiltImage> LoadProgressScanner::scan(std::string_view bytes) {
  constexpr std::string_view prefix = "Loaded image: ";
  std::vector<BuiltImage> found;
  for (const char each : bytes) {
    if (each != '\n') {
      if (line_.size() < maxProgressLine) line_ += each;
      continue;
    }
    const rapidjson::Document json = base::parseJson(std::exchange(line_, {}));
    std::string_view output = base::text(json, "stream");
    if (!output.starts_with(prefix)) continue;
    output.remove_prefix(prefix.size());
    found.push_back({{std::string(output.substr(0, output.find('\n')))}, {}});
  }
  return found;
}

std::vector<BuiltImage> SolveScanner::scan(std::string_view bytes) {
  const auto fillTo = [&](size_t size) {
    const size_t taken = std::min(bytes.size(), size - std::min(size, frame_.size()));
    frame_.append(bytes.substr(0, taken));
    bytes.remove_prefix(taken);
    return frame_.size() >= size;
  };
  std::vector<BuiltImage> found;
  while (
      fillTo(base::frameHeaderSize) &&
      fillTo(base::frameHeaderSize + base::readBigEndian(std::string_view(frame_).substr(0, 3)))) {
    if (std::optional<BuiltImage> image = takeFrame()) found.push_back(std::move(*image));
    frame_.clear();
  }
  return found;
}

// gRPC for Go does not pad its frames.
std::optional<BuiltImage> SolveScanner::takeFrame() {
  const std::string_view frame = frame_;
  const uint32_t stream = base::readBigEndian(frame.substr(5, 4));
  if (frame[3] != NGHTTP2_DATA) {
    if (frame[3] == NGHTTP2_HEADERS || frame[3] == NGHTTP2_RST_STREAM) messages_.erase(stream);
    return std::nullopt;
  }
  if (messages_.size() >= maxOpenStreams && !messages_.contains(stream))
    messages_.erase(messages_.begin());
  std::optional<std::string>& message = messages_.try_emplace(stream, "").first->second;
  if (!message) return std::nullopt;
  message->append(frame.substr(base::frameHeaderSize));
  if (message->size() < grpcHeaderSize) return std::nullopt;
  const size_t length = base::readBigEndian(std::string_view(*message).substr(1, 4));
  std::optional<BuiltImage> image;
  if (length <= maxSolveResponse) {
    if (message->size() < grpcHeaderSize + length) return std::nullopt;
    image = readSolveResponse(std::string_view(*message).substr(grpcHeaderSize, length));
  }
  message.reset();
  return image;
}

}  // namespace proxy
