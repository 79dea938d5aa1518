#include "dns/resolv_conf.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string_view>
#include <system_error>

#include "base/fd.h"

namespace dns {
namespace {

constexpr std::string_view embeddedServer = "\nnameserver 127.0.0.11\n";
constexpr std::string_view blockBegin = "\n# Added by drover to resolve names of the cluster:\n";
constexpr std::string_view blockEnd = "# End of drover's changes.\n";
// The engine's comment that lists the servers to which it forwards from the host's namespace.
constexpr std::string_view forwardsFromHost = "\n# ExtServers: [host(";
// The container can write to the file. droverd leaves a larger one alone.
constexpr size_t maxFileSize = size_t{64} * 1024;

}  // namespace

std::string withEmbeddedServer(const std::string& file) {
  size_t begin = file.find(blockBegin);
  size_t end = file.find(blockEnd, begin);
  if (end == std::string::npos) return file;
  return std::string(file).replace(begin, end + blockEnd.size() - begin, embeddedServer);
}

std::string withHostServers(const std::string& file, const std::vector<std::string>& servers) {
  std::string original = withEmbeddedServer(file);
  size_t line = original.find(embeddedServer);
  if (servers.empty() || line == std::string::npos || !original.contains(forwardsFromHost))
    return original;
  std::string block(blockBegin);
  for (const std::string& each : servers) block.append("nameserver ").append(each).append("\n");
  return original.replace(line, embeddedServer.size(), block.append(blockEnd));
}

void editResolvConf(const std::string& path,
                    const std::function<std::string(const std::string&)>& edit) {
  auto fail = [&] {
    throw std::system_error(errno, std::generic_category(), "cannot edit " + path);
  };
  base::Fd input(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  if (!input && errno == ENOENT) return;
  if (!input) fail();
  std::string before(maxFileSize, '\0');
  ssize_t size = ::read(input.get(), before.data(), before.size());
  if (size < 0) fail();
  if (static_cast<size_t>(size) == maxFileSize) return;
  before.resize(static_cast<size_t>(size));
  const std::string after = edit(before);
  if (after == before) return;
  base::Fd output(::open(path.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW));
  const auto length = static_cast<ssize_t>(after.size());
  if (!output || ::write(output.get(), after.data(), after.size()) != length ||
      ::ftruncate(output.get(), length) != 0)
    fail();
}

}  // namespace dns
