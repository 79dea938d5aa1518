#include "base/text_file.h"

#include <rapidjson/encodings.h>
#include <rapidjson/memorystream.h>
#include <rapidjson/stringbuffer.h>

#include <optional>

namespace base {
namespace {

template <class Encoding>
std::optional<std::string> fromUtf16(std::string_view bytes) {
  if (bytes.size() % 2 != 0) return std::nullopt;
  rapidjson::MemoryStream in(bytes.data(), bytes.size());
  rapidjson::StringBuffer out;
  // Gives the decoder one code unit at a time.
  struct Units {
    using Ch = typename Encoding::Ch;
    Ch Take() { return Encoding::Take(bytes); }
    rapidjson::MemoryStream& bytes;
  } units{in};
  while (in.Tell() < bytes.size()) {
    unsigned codePoint = 0;
    if (!Encoding::Decode(units, &codePoint)) return std::nullopt;
    rapidjson::UTF8<>::Encode(out, codePoint);
  }
  return std::string(out.GetString(), out.GetSize());
}

}  // namespace

std::string decodeTextFile(std::string_view bytes) {
  std::optional<std::string> text;
  if (bytes.starts_with("\xEF\xBB\xBF")) text = bytes.substr(3);
  if (bytes.starts_with("\xFF\xFE")) text = fromUtf16<rapidjson::UTF16LE<>>(bytes.substr(2));
  if (bytes.starts_with("\xFE\xFF")) text = fromUtf16<rapidjson::UTF16BE<>>(bytes.substr(2));
  return text ? std::move(*text) : std::string(bytes);
}

}  // namespace base
