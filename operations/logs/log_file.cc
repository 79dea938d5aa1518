#include "operations/logs/log_file.h"

#include <zstd.h>

#include <memory>
#include <stdexcept>

#include "operations/logs/log_text.h"

namespace logs {
namespace {

constexpr std::string_view skippableMagic = "\x50\x2a\x4d\x18";
constexpr size_t skippableHeaderSize = 8;

// Returns the content of the skippable frame, or nothing if it is not all there.
std::optional<std::string_view> headerOf(std::string_view file) {
  if (file.size() < skippableHeaderSize || !file.starts_with(skippableMagic)) return std::nullopt;
  size_t size = 0;
  for (size_t i = skippableHeaderSize; i-- > skippableMagic.size();)
    size = size << 8 | static_cast<uint8_t>(file[i]);
  if (size > file.size() - skippableHeaderSize) return std::nullopt;
  return file.substr(skippableHeaderSize, size);
}

}  // namespace

std::string KeptLog::group() const {
  const auto label = [this](const char* key) { return labels.contains(key) ? labels.at(key) : ""; };
  const std::string service = label("com.docker.swarm.service.name");
  return !service.empty()
             ? service
             : label("com.docker.compose.project") + "/" + label("com.docker.compose.service");
}

std::string encodeLogFile(const KeptLog& log, std::string_view text) {
  const std::string header = base::encodeJson(log);
  std::string file(skippableMagic);
  for (int shift = 0; shift < 32; shift += 8) file += static_cast<char>(header.size() >> shift);
  const size_t begin = file.append(header).size();
  file.resize(begin + ZSTD_compressBound(text.size()));
  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(),
                                                                   ZSTD_freeCCtx);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  const size_t size = ZSTD_compress2(context.get(), file.data() + begin, file.size() - begin,
                                     text.data(), text.size());
  if (ZSTD_isError(size)) throw std::runtime_error(ZSTD_getErrorName(size));
  file.resize(begin + size);
  return file;
}

std::optional<KeptLog> decodeLogHeader(std::string_view start) {
  const std::optional<std::string_view> header = headerOf(start);
  try {
    if (header) return base::decodeJson<KeptLog>(base::parseJson(*header));
  } catch (const std::exception&) {
    return std::nullopt;
  }
  return std::nullopt;
}

std::string decodeLogText(std::string_view file) {
  const std::optional<std::string_view> header = headerOf(file);
  if (header) file.remove_prefix(skippableHeaderSize + header->size());
  const unsigned long long size = ZSTD_getFrameContentSize(file.data(), file.size());
  if (!header || size > maxKeptBytes) throw std::runtime_error("its file is damaged");
  std::string text(size, '\0');
  if (ZSTD_decompress(text.data(), text.size(), file.data(), file.size()) != size)
    throw std::runtime_error("its file is damaged");
  return text;
}

}  // namespace logs
