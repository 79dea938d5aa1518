#pragma once

// The encodings in which people save text files. Pure.

#include <string>
#include <string_view>

namespace base {

// Returns the content of a file in UTF-8 and without a byte order mark. Editors on Windows write
// that mark, and Windows PowerShell redirects output as UTF-16 with one. Other bytes, and invalid
// UTF-16, are returned as they are.
std::string decodeTextFile(std::string_view bytes);

}  // namespace base
