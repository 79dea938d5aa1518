#include "test/storage_faults/disks.h"

#include "base/wall_clock.h"

namespace storage_faults {

Directory* Disks::find(const std::string& path) {
  const auto found = all_.find(path);
  return found == all_.end() ? nullptr : &found->second;
}

Directory& Disks::open(const std::string& path) {
  const auto [found, isNew] = all_.try_emplace(path);
  if (isNew) {
    found->second.identity = ++lastIdentity_;
    found->second.createdAt = base::unixTime();
  }
  return found->second;
}

Content Disks::contentOf(const std::string& path) const {
  const auto found = all_.find(path);
  return found == all_.end() ? Content() : found->second.content;
}

void Disks::remove(const std::string& path) {
  std::erase_if(all_, [&](const auto& each) { return isWithin(each.first, path); });
}

void Disks::rename(const std::string& from, const std::string& to) {
  std::map<std::string, Directory> moved;
  for (const auto& [path, directory] : all_) {
    if (isWithin(path, from)) moved[to + path.substr(from.size())] = directory;
  }
  remove(from);
  remove(to);
  all_.merge(moved);
}

}  // namespace storage_faults
