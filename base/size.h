#pragma once

// Numbers and sizes as text. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace base {

std::optional<uint64_t> parseCount(std::string_view text);
// Parses "4" or "0.5", and with a unit "512m", "16GiB" or "2 GB". As in `docker run --memory`, all
// units are powers of 1,024.
std::optional<double> parseNumber(std::string_view text);
// The same for a number of bytes, up to 8 PiB.
std::optional<int64_t> parseByteSize(std::string_view text);

// Returns an exact size in the largest unit that divides it, such as "64MiB".
std::string byteSizeText(uint64_t bytes);
// Returns "12B" or "1.23GB", in powers of 1,000 as Docker does.
std::string shortSize(uint64_t bytes);

}  // namespace base
