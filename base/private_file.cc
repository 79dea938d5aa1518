#include "base/private_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include "base/fd.h"

namespace base {

void writePrivateFile(const std::string& path, std::string_view content) {
  std::string temporary = path + ".new";
  Fd file(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  bool isWritten = static_cast<bool>(file);
  while (isWritten && !content.empty()) {
    ssize_t written = ::write(file.get(), content.data(), content.size());
    if (written < 0 && errno == EINTR) continue;
    isWritten = written > 0;
    if (isWritten) content.remove_prefix(static_cast<size_t>(written));
  }
  // Without this, a power loss after the rename can leave an empty file.
  isWritten = isWritten && ::fsync(file.get()) == 0;
  if (!isWritten || ::rename(temporary.c_str(), path.c_str()) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot write " + path);
}

}  // namespace base
