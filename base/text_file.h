#pragma once

// Text that people have saved in files. drover reads only UTF-8. Pure.

#include <string_view>

namespace base {

// Editors on Windows start a file with this mark.
std::string_view withoutByteOrderMark(std::string_view text);

// Returns `bytes` without a byte order mark. Throws ApiError with status 400 if they are in another
// encoding; the message starts with `name` and quotes nothing. Comments, which start with "#" in
// every format that drover reads, may have any bytes except NUL, as they may for Compose.
std::string_view utf8Text(std::string_view bytes, std::string_view name);
// The first step of utf8Text(), for a file that another program reads: refuses UTF-16 and UTF-32.
void refuseWideEncoding(std::string_view bytes, std::string_view name);

}  // namespace base
