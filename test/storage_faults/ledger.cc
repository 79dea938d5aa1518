#include "test/storage_faults/ledger.h"

#include <algorithm>
#include <ranges>

namespace storage_faults {
namespace {

std::string shownWrite(const std::string& volume, uint64_t write) {
  return "write " + std::to_string(write) + " of volume " + volume;
}

}  // namespace

void Ledger::fail(const std::string& what) {
  if (violation_.empty()) violation_ = what;
}

uint64_t Ledger::numberOn(const std::string& host, const std::string& volume) const {
  return disks_.contentOf(volumePath(host, volume)).files.write;
}

void Ledger::start(const Writer& writer) {
  for (const std::string& name : writer.volumes) checkStart(writer, name);

  const std::string& name = writer.volumes.front();
  const Volume& first = volumes_[name];
  const uint64_t found = numberOn(writer.host, name);
  if (first.last != 0 && first.host != writer.host) {
    counts_[found == first.last && !first.mayFailOver ? "moves" : "failovers"]++;
  } else if (found != first.last) {
    counts_[isRollback(name, found) ? "rollbacks" : first.isAccepted ? "accepts" : "failovers"]++;
  }
  resume(writer);
  for (const std::string& each : writer.volumes) volumes_[each].isAccepted = false;
}

void Ledger::checkStart(const Writer& writer, const std::string& name) {
  const Volume& volume = volumes_[name];
  const Files files = disks_.contentOf(volumePath(writer.host, name)).files;
  const std::string start = "a container starts on " + writer.host + " with ";
  const std::string found = shownWrite(name, files.write);
  const std::string& first = writer.volumes.front();
  if (files.isPartial) fail(start + "a partial copy of volume " + name);
  if (files.write != 0 && files.volume != name) fail(start + "foreign files in volume " + name);
  if (volume.isAccepted) return;

  if (files.write == 0 && volume.last != 0) fail(start + "an empty successor of volume " + name);
  if (files.write != numberOn(writer.host, first))
    fail(start + found + " and " + shownWrite(first, numberOn(writer.host, first)));
  if (files.write != volume.last && !volume.mayFailOver && !isRollback(name, files.write))
    fail(start + found + " instead of write " + std::to_string(volume.last));
}

bool Ledger::isRollback(const std::string& volume, uint64_t write) const {
  return std::ranges::any_of(snapshots_, [&](const auto& each) {
    return rollbacks_.contains(each.first) && each.second == Files{volume, write};
  });
}

void Ledger::resume(const Writer& writer) {
  for (const auto& [id, other] : running_) {
    if (other.volumes == writer.volumes)
      fail("volume " + writer.volumes.front() + " has running writers on " + other.host + " and " +
           writer.host);
  }
  running_[writer.container] = writer;
  if (violation_.empty()) writeFor(writer);
}

void Ledger::write() {
  for (const auto& [id, writer] : running_) {
    for (const std::string& name : writer.volumes) {
      const Files expected{name, volumes_[name].last};
      if (disks_.contentOf(volumePath(writer.host, name)).files != expected)
        return fail("volume " + name + " was changed under its running container");
    }
    writeFor(writer);
  }
}

void Ledger::writeFor(const Writer& writer) {
  lastWrite_++;
  for (const std::string& name : writer.volumes) {
    Volume& volume = volumes_[name];
    Files& files = disks_.open(volumePath(writer.host, name)).content.files;
    if (!volume.history.includes(files.write, volume.kept)) volume.replaced.insert(volume.kept);
    volume.history.add(lastWrite_, files.write);
    files = {name, lastWrite_};
    volume.host = writer.host;
    volume.last = volume.kept = lastWrite_;
    volume.mayFailOver = isOutage_;
  }
}

void Ledger::noteSnapshot(const SavedSnapshot& snapshot) {
  for (const std::string& tag : snapshot.tags) {
    if (!tag.starts_with("id=")) continue;
    snapshots_.emplace(tag.substr(3), snapshot.files);
    if (std::ranges::any_of(volumes_, [](const auto& each) { return each.second.isAccepted; }))
      accepted_.insert(tag.substr(3));
  }
}

void Ledger::setOutage(bool isActive) {
  isOutage_ = isActive;
  for (auto& [name, volume] : volumes_) volume.mayFailOver = volume.mayFailOver || isActive;
}

// If the last write is among the losses, the commit of the oldest replica takes its place.
void Ledger::destroy(const std::string& path) {
  for (auto& entry : volumes_) {
    const std::string& name = entry.first;
    Volume& volume = entry.second;
    auto isAffected = [&](uint64_t write) {
      return std::ranges::any_of(disks_.all(), [&](const auto& each) {
        return isWithin(each.first, path) && hasCopy(each.second, name, write);
      });
    };
    std::erase_if(volume.replaced, isAffected);
    if (!isAffected(volume.kept)) continue;

    std::set<uint64_t> replicated;
    for (const auto& [where, directory] : disks_.all()) {
      const Files& files = directory.replica.committed.content.files;
      if (!isWithin(where, path) && files.volume == name && where.ends_with("/_data"))
        replicated.insert(volume.history.commonAncestor(files.write, volume.kept));
    }
    volume.kept = replicated.empty() ? 0 : *replicated.begin();
  }
  disks_.remove(path);
}

bool Ledger::holds(const Files& files, const std::string& volume, uint64_t write) const {
  return files.volume == volume && !files.isPartial &&
         volumes_.at(volume).history.includes(files.write, write);
}

bool Ledger::hasSnapshot(const Directory& directory, const std::string& volume,
                         uint64_t write) const {
  return directory.content.repository &&
         std::ranges::any_of(*directory.content.repository, [&](const SavedSnapshot& each) {
           return holds(each.files, volume, write);
         });
}

bool Ledger::hasCopy(const Directory& directory, const std::string& volume, uint64_t write) const {
  return holds(directory.content.files, volume, write) ||
         holds(directory.replica.committed.content.files, volume, write) ||
         hasSnapshot(directory, volume, write);
}

void Ledger::checkCopies() {
  for (const auto& entry : volumes_) {
    const std::string& name = entry.first;
    auto check = [&](uint64_t write) {
      auto isCopy = [&](const auto& each) { return hasCopy(each.second, name, write); };
      if (write != 0 && std::ranges::none_of(disks_.all(), isCopy))
        fail("the last copy of " + shownWrite(name, write) + " was deleted");
    };
    check(entry.second.kept);
    std::ranges::for_each(entry.second.replaced, check);
  }
}

bool Ledger::continuesFrom(const std::string& volume, const std::string& snapshotId) const {
  const Files last{volume, volumes_.at(volume).last};
  return std::ranges::any_of(snapshots_, [&](const auto& each) {
    return each.first == snapshotId && each.second.volume == volume &&
           holds(last, volume, each.second.write);
  });
}

std::string Ledger::unsavedData() const {
  for (const auto& entry : volumes_) {
    for (const uint64_t write : entry.second.replaced) {
      auto isSaved = [&](const auto& each) { return hasSnapshot(each.second, entry.first, write); };
      if (std::ranges::none_of(disks_.all(), isSaved))
        return shownWrite(entry.first, write) + " was replaced, and is in no snapshot";
    }
  }
  return {};
}

bool Ledger::isWritten(const std::string& volume) const {
  return std::ranges::any_of(running_, [&](const auto& each) {
    return std::ranges::contains(each.second.volumes, volume);
  });
}

void Ledger::checkSnapshot(const std::string& id,
                           const std::vector<std::vector<std::string>>& writers,
                           bool mayBePartial) {
  std::multimap<std::string, uint64_t> copies;  // by volume
  for (auto [each, end] = snapshots_.equal_range(id); each != end; ++each) {
    if (each->second.isPartial) fail("snapshot " + id + " has a partial copy");
    copies.emplace(each->second.volume, each->second.write);
  }

  for (const std::vector<std::string>& volumes : writers) {
    for (const std::string& name : volumes) {
      if (!copies.contains(name) && mayBePartial) return;
      if (!copies.contains(name)) return fail(("snapshot " + id).append(" lacks volume " + name));
    }
    for (const auto& [name, write] : copies) {
      const auto& [first, firstWrite] = *copies.find(volumes.front());
      const bool isTorn = std::ranges::contains(volumes, name)
                              ? write != firstWrite
                              : writers.size() > 1 && isWritten(name) &&
                                    volumes_[name].history.isOverwrittenBefore(write, firstWrite);
      if (isTorn)
        fail("snapshot " + id + " has " + shownWrite(name, write) + " and " +
             shownWrite(first, firstWrite));
    }
  }
  counts_["checked snapshots"]++;
}

}  // namespace storage_faults
