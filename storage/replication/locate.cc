#include "storage/replication/locate.h"

#include <fcntl.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "storage/replication/home.h"

namespace replication {
namespace {

namespace fs = std::filesystem;

constexpr int maxLinks = 40;

// Returns it with a leading slash, or an empty string for the root.
std::string withoutLinks(const std::string& root, const fs::path& path) {
  std::deque<fs::path> rest(path.begin(), path.end());
  std::string resolved;
  for (int links = 0; !rest.empty();) {
    const std::string name = rest.front();
    rest.pop_front();
    if (name == "/") resolved.clear();
    if (name == ".." && !resolved.empty()) resolved.erase(resolved.rfind('/'));
    if (name.empty() || name == "/" || name == "." || name == "..") continue;
    const std::string next = (resolved + "/").append(name);
    if (!fs::is_symlink(fs::symlink_status(root + next))) {
      resolved = next;
      continue;
    }
    if (++links > maxLinks) throw std::runtime_error("too many links in " + path.string());
    const fs::path target = fs::read_symlink(root + next);
    rest.insert(rest.begin(), target.begin(), target.end());
  }
  return resolved;
}

// The kernel writes a space as \040.
std::string unescapedMountPoint(const std::string& field) {
  std::string text;
  for (size_t at = 0; at < field.size(); at++) {
    const bool isEscape = field[at] == '\\' && at + 3 < field.size();
    text +=
        isEscape ? static_cast<char>(std::stoi(field.substr(at + 1, 3), nullptr, 8)) : field[at];
    if (isEscape) at += 3;
  }
  return text;
}

bool isAtOrBelow(const std::string& path, const std::string& directory) {
  return (path + "/").starts_with(directory + "/");
}

bool hasOnlyLostAndFound(const std::string& directory) {
  return std::ranges::all_of(readNames(openDirectory(directory).get()), [&](const auto& name) {
    return name == "lost+found" && fs::is_empty(directory + "/lost+found");
  });
}

}  // namespace

std::set<std::string> mountPointsBelow(const std::string& root) {
  std::set<std::string> points;
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    std::string skipped, point;
    std::istringstream(line) >> skipped >> skipped >> skipped >> skipped >> point;
    point = unescapedMountPoint(point);
    if (isAtOrBelow(point, root)) points.insert(point.substr(root.size()));
  }
  return points;
}

void locate(const Channel& channel, const std::string& root, const std::string& path) {
  const std::string real = withoutLinks(root, path);
  std::string holder, nested;
  for (const std::string& each : mountPointsBelow(root)) {
    if (isAtOrBelow(real, each)) {
      holder = each;
    } else if (isAtOrBelow(each, real)) {
      nested.append(each).push_back('\0');
    }
  }
  writeFully(channel.out,
             (real.empty() ? "/" : real) + '\0' + (holder.empty() ? "/" : holder) + '\0' + nested);
  const fs::file_status status = fs::status(root + real);
  const bool isDirectory = fs::is_directory(status);
  channel.report("located", {{"exists", fs::exists(status)},
                             {"directory", isDirectory},
                             {"empty", isDirectory && hasOnlyLostAndFound(root + real)},
                             {"identity", isDirectory ? identityOf(root + real).value_or(0) : 0}});
}

void createBelow(const std::string& root, const std::string& path) {
  base::Fd directory = openDirectory(root);
  for (const fs::path& name : fs::path(path).relative_path()) {
    if (::mkdirat(directory.get(), name.c_str(), 0755) != 0 && errno != EEXIST)
      throwErrno("create", path);
    directory = openBeneath(directory.get(), name.native(), O_RDONLY | O_DIRECTORY);
    if (!directory) throwErrno("open", path);
  }
}

}  // namespace replication
