#include "workloads/apps/merge/merge.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <stdexcept>

#include "base/digest.h"
#include "workloads/apps/merge/volume_directory.h"

namespace apps {
namespace {

using docker::FileTree;
using docker::TreeEntry;

std::optional<FileTree> loadTree(const std::string& objects, const std::string& name) {
  if (!docker::isTreeName(name)) return std::nullopt;
  std::ostringstream text;
  text << std::ifstream(objects + "/" + name, std::ios::binary).rdbuf();
  return docker::isNameOf(name, text.str()) ? docker::decodeTree(text.str()) : std::nullopt;
}

const TreeEntry* entryAt(const FileTree& tree, const std::string& path) {
  const auto found = tree.find(path);
  return found == tree.end() ? nullptr : &found->second;
}

bool isBelowAny(const std::string& path, const std::vector<std::string>& directories) {
  return std::ranges::any_of(directories, [&](const std::string& each) {
    return docker::pathBelow(path, each).has_value();
  });
}

// Returns the length of the longest of the directories that has the path, or nothing.
std::optional<size_t> closestOf(const std::vector<std::string>& directories,
                                const std::string& path) {
  std::optional<size_t> length;
  for (const std::string& each : directories) {
    if (docker::pathBelow(path, each)) length = std::max(length, {each.size()});
  }
  return length;
}

// Returns the files that would form one database with this one, the main file first. SQLite and
// DuckDB apply a journal to whichever file has its name.
std::vector<std::string> databaseFilesOf(const std::string& path) {
  constexpr std::array<std::string_view, 4> suffixes{"-wal", "-shm", "-journal", ".wal"};
  std::vector<std::string> files{path};
  for (const std::string_view each : suffixes) {
    const std::string main = path.substr(0, path.size() - std::min(path.size(), each.size()));
    if (path.ends_with(each) && !main.empty() && !main.ends_with('/')) files.front() = main;
  }
  for (const std::string_view each : suffixes) files.push_back(files.front() + std::string(each));
  return files;
}

// Returns whether the file is in every checkout, or is left by a file manager or an editor.
bool isIncidental(const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  return name == ".gitignore" || name == ".DS_Store" || name == "Thumbs.db" ||
         name.ends_with(".swp");
}

constexpr const char* skippedMark = "!";  // starts the mark of a file that a rollback has kept

// A file's mark lists local versions: with "+" those that have the application's changes, and with
// "-" those from before them.
std::string markFor(char sign, const TreeEntry* version) {
  constexpr size_t digits = 15;
  if (!version) return {};
  std::string chunks;
  for (const std::string& each : version->chunks) chunks += each;
  return sign + base::sha256(chunks).substr(0, digits);
}

// Returns the number of files at any depth in each directory.
std::map<std::string, size_t> fileCounts(const FileTree& tree) {
  std::map<std::string, size_t> counts;
  for (const auto& [path, entry] : tree) {
    if (isIncidental(path)) continue;
    for (std::string above = path; entry.isFile() && !above.empty();)
      counts[above = docker::parentPath(above)]++;
  }
  return counts;
}

class VolumeMerge {
 public:
  explicit VolumeMerge(const MergeJob& job)
      : job_(job),
        volume_(job.volume),
        lastName_(volume_.mergedTree()),
        last_(loadTree(job.objects, lastName_).value_or(FileTree())) {}

  MergeReport run() {
    for (const std::string& each : job_.probes) {
      if (hasData(each)) report_.withData.push_back(each);
    }
    if (job_.tree.empty()) return report_;
    std::optional<FileTree> wanted = loadTree(job_.objects, job_.tree);
    // A volume that is up to date does not depend on the tree, whose nodes may be down.
    if (job_.tree != lastName_ && (!wanted || !wanted->contains("")))
      throw std::runtime_error("no available node has the list of its local files");
    wanted_ = std::move(wanted).value_or(FileTree());
    report_.isDeferred = job_.isEarly && job_.tree != lastName_ && !volume_.list("").empty();
    if (report_.isDeferred) return report_;
    if (job_.tree != lastName_) mergeTree();
    if (!job_.writes) return report_;
    if (!job_.useLocal.empty()) writeSkippedFiles();
    for (const std::string& each : job_.mounted) createDirectories(each, true);
    for (const std::string& each : job_.writable) letUserWrite(each);
    return report_;
  }

 private:
  // Earlier releases mounted each local file over the volume, for which the engine created an empty
  // file in it.
  bool isMountPoint(const TreeEntry& present) const {
    return lastName_.empty() && present.isFile() && present.size == 0;
  }

  bool hasData(const std::string& path) const {
    const std::optional<TreeEntry> present = volume_.find(path);
    if (!present || isMountPoint(*present)) return false;
    if (present->isDirectory())
      return std::ranges::any_of(volume_.list(path), [this](auto& each) { return hasData(each); });
    const TreeEntry* last = entryAt(last_, path);
    return !last || !volume_.matches(path, *last);
  }

  // Returns whether the application has changed a database that the path is a file of.
  bool isOfLiveDatabase(const std::string& path) const {
    const std::vector<std::string> files = databaseFilesOf(path);
    const std::optional<TreeEntry> main = volume_.find(files.front());
    return main && main->isFile() && std::ranges::any_of(files, [&](const std::string& each) {
             const std::optional<TreeEntry> present = volume_.find(each);
             return present && present->isFile() && present->size > 0 && !each.ends_with("-shm") &&
                    hasData(each);
           });
  }

  // Returns whether `chosen` is more specific than `other` about the path or its database.
  static bool isChosen(const std::string& path, const std::vector<std::string>& chosen,
                       const std::vector<std::string>& other) {
    std::optional<size_t> chosenLength, otherLength;
    for (const std::string& each : databaseFilesOf(path)) {
      chosenLength = std::max(chosenLength, closestOf(chosen, each));
      otherLength = std::max(otherLength, closestOf(other, each));
    }
    return chosenLength > otherLength;
  }
  bool isKept(const std::string& path) const {
    return isChosen(path, job_.keepLive, job_.useLocal);
  }
  bool usesLocal(const std::string& path) const {
    return isChosen(path, job_.useLocal, job_.keepLive);
  }

  // Returns whether `useLocal` names the path, or a directory above it that is gone as a whole.
  bool isRemovedOnRequest(const std::string& path) const {
    return std::ranges::any_of(job_.useLocal, [&](const std::string& each) {
      return docker::pathBelow(path, each) && !wanted_.contains(each);
    });
  }

  // Returns whether the merge removes a file or a directory that is no longer local.
  bool isObsolete(const std::string& path, const TreeEntry& last) const {
    return !wanted_.contains(path) && !isKept(path) && !isBelowAny(path, report_.emptied) &&
           volume_.matches(path, last) && !isOfLiveDatabase(path) &&
           (isRemovedOnRequest(path) || !last.isFile() || volume_.markOf(path).empty());
  }

  // A deploy from another checkout lacks the data that an earlier one copied into the volume.
  void findEmptiedDirectories() {
    FileTree gone;
    for (const auto& [path, entry] : last_) {
      if (!isBelowAny(path, job_.removes) && !isRemovedOnRequest(path) && isObsolete(path, entry))
        gone.emplace(path, entry);
    }
    std::map<std::string, size_t> remaining = fileCounts(wanted_), removed = fileCounts(gone);
    for (const auto& [directory, count] : fileCounts(last_)) {
      if (removed[directory] == 0 || 2 * remaining[directory] >= count) continue;
      // A directory that goes away with its one file is an ordinary edit.
      const TreeEntry* local = entryAt(wanted_, directory);
      const bool isEdit = job_.isRollback || (count == 1 && !(local && local->isDirectory()));
      if (!isBelowAny(directory, report_.emptied) && (!isEdit || hasData(directory)))
        report_.emptied.push_back(directory);
    }
  }

  void mergeTree() {
    const bool isNew = lastName_.empty() && volume_.list("").empty();
    isUnmergedData_ = !job_.writes && lastName_.empty() && hasData("");
    // A copy of the application's files that is deployed must not take them along when it goes.
    for (const auto& [path, entry] : wanted_) {
      const TreeEntry* last = entryAt(last_, path);
      if (job_.writes && entry.isFile() && !last_.empty() &&
          !(last && last->hasSameContent(entry)) && volume_.matches(path, entry))
        volume_.setMark(path, markFor('+', &entry) + formerVersionsOf(path));
    }
    findEmptiedDirectories();
    if (job_.writes && isNew) {
      volume_.setOwner("", wanted_.at("").owner, wanted_.at("").group);
      volume_.setMode("", wanted_.at("").mode);
    }
    for (auto each = last_.rbegin(); each != last_.rend(); ++each) {
      if (!isObsolete(each->first, each->second)) continue;
      if (!each->second.isDirectory()) report_.removed.push_back(each->first);
      if (job_.writes && volume_.list(each->first).empty()) volume_.remove(each->first);
    }
    // Decided beforehand, because a file that the merge has written looks like the application's.
    for (const auto& [path, entry] : wanted_) {
      const TreeEntry* last = entryAt(last_, path);
      if (entry.isFile() && !(last && last->hasSameContent(entry)) && isOfLiveDatabase(path))
        liveDatabases_.insert(databaseFilesOf(path).front());
    }
    for (const auto& [path, entry] : wanted_) {
      if (!isBelowAny(path, report_.conflicts) && (isNew || !isKept(path))) mergeEntry(path, entry);
    }
    if (job_.writes) volume_.setMergedTree(job_.tree);
  }

  void mergeEntry(const std::string& path, const TreeEntry& wanted) {
    const TreeEntry* last = entryAt(last_, path);
    if (last && *last == wanted) return;
    if (volume_.matches(path, wanted)) return updateAttributes(path, wanted, last);
    if (last && last->hasSameContent(wanted)) return;
    const std::vector<std::string> database = databaseFilesOf(path);
    const bool isLive = wanted.isFile() && liveDatabases_.contains(database.front());
    const std::string obstacle = isLive ? database.front() : obstacleTo(path, last);
    if (!obstacle.empty() && !usesLocal(obstacle)) {
      if (!isBelowAny(obstacle, report_.conflicts)) report_.conflicts.push_back(obstacle);
      const std::optional<TreeEntry> present = volume_.find(path);
      if (job_.writes && job_.isRollback && obstacle == path && present && present->isFile())
        volume_.setMark(path, skippedMark + volume_.markOf(path));
      return;
    }
    if (!job_.writes) return;
    createDirectories(docker::parentPath(path), false);
    if (isLive && wanted_.contains(database.front())) return replaceDatabase(database);
    overwrite(path, wanted);
  }

  // An automatic rollback cannot ask, and its tree counts as merged although it has kept files.
  // The plan does not list them, so each has to be named.
  void writeSkippedFiles() const {
    for (const std::string& path : job_.useLocal) {
      const TreeEntry* entry = entryAt(wanted_, path);
      const std::optional<TreeEntry> present = entry ? volume_.find(path) : std::nullopt;
      if (present && present->isFile() && entry->isFile() &&
          databaseFilesOf(path).front() == path && volume_.markOf(path).starts_with(skippedMark))
        replaceDatabase(databaseFilesOf(path));
    }
  }

  // Returns the mark of a file that the application has changed since all its local versions.
  std::string formerVersionsOf(const std::string& path) const {
    std::string mark = volume_.markOf(path);
    std::ranges::replace(mark, '+', '-');
    return " " + markFor('-', entryAt(last_, path)) + mark;
  }

  // A local file that replaces the application's is often an edited copy of it, so it is marked
  // too.
  void overwrite(const std::string& path, const TreeEntry& wanted) const {
    const std::optional<TreeEntry> present = volume_.find(path);
    std::string mark;
    if (present && present->isFile() && wanted.isFile() && !isStepBack(path))
      mark = hasData(path) ? formerVersionsOf(path) : volume_.markOf(path);
    volume_.write(path, withOwnerInVolume(path, wanted), job_.objects);
    if (!mark.empty()) volume_.setMark(path, markFor('+', &wanted) + mark);
  }

  // The journals go first, so that an interrupted merge leaves none beside another main file.
  void replaceDatabase(const std::vector<std::string>& files) const {
    for (const std::string& each : files) {
      const std::optional<TreeEntry> present = volume_.find(each);
      if (each != files.front() && present && present->isFile()) volume_.remove(each);
    }
    for (const std::string& each : files) {
      const TreeEntry* wanted = entryAt(wanted_, each);
      if (wanted && (wanted->isFile() || each == files.front())) overwrite(each, *wanted);
    }
  }

  // A rollback, or an outdated checkout, must not undo a change that was copied from the volume.
  bool isStepBack(const std::string& path) const {
    const std::string mark = volume_.markOf(path);
    const auto lists = [&](char sign) { return mark.contains(markFor(sign, &wanted_.at(path))); };
    return !mark.empty() && !lists('+') && (job_.isRollback || lists('-'));
  }

  // Returns the path of the application's change that writing `path` would undo, if there is one.
  std::string obstacleTo(const std::string& path, const TreeEntry* last) const {
    if (const std::optional<TreeEntry> present = volume_.find(path))
      return hasData(path) || (present->isFile() && isStepBack(path)) ? path : "";
    for (std::string above = path; !(above = docker::parentPath(above)).empty();) {
      const std::optional<TreeEntry> present = volume_.find(above);
      if (present && !present->isDirectory() && hasData(above)) return above;
    }
    if (isUnmergedData_ && !wanted_.at(path).isDirectory()) return path;
    return last && !last->isDirectory() ? path : "";  // the application has removed it
  }

  // Returns whether the entry has the owner of the local directory.
  bool hasCheckoutOwner(const TreeEntry& wanted) const {
    return wanted.owner == wanted_.at("").owner;
  }

  // The owner of a checkout differs between machines, so only the first merge uses it.
  TreeEntry withOwnerInVolume(const std::string& path, TreeEntry wanted) const {
    std::optional<TreeEntry> owner = volume_.find(path);
    if (!owner || isMountPoint(*owner)) owner = volume_.find(docker::parentPath(path));
    if (owner && !lastName_.empty() && hasCheckoutOwner(wanted)) {
      wanted.owner = owner->owner;
      wanted.group = owner->group;
    }
    return wanted;
  }

  void updateAttributes(const std::string& path, const TreeEntry& wanted,
                        const TreeEntry* last) const {
    if (!job_.writes || !last || last->kind != wanted.kind) return;
    const TreeEntry present = volume_.find(path).value_or(TreeEntry());
    if (present.owner == last->owner && present.group == last->group && !hasCheckoutOwner(wanted))
      volume_.setOwner(path, wanted.owner, wanted.group);
    // Git keeps no write permissions, so those who may still read may still write.
    if (present.mode == last->mode && wanted.kind != TreeEntry::Kind::link)
      volume_.setMode(path, wanted.mode | (present.mode & 022U & (wanted.mode >> 1U)));
  }

  // Returns false if it has left a file or a link in place of a directory.
  bool createDirectories(const std::string& path, bool keepsFiles) const {
    if (path.empty()) return true;
    if (!createDirectories(docker::parentPath(path), keepsFiles)) return false;
    const std::optional<TreeEntry> present = volume_.find(path);
    if (present && (present->isDirectory() || keepsFiles)) return present->isDirectory();
    const TreeEntry* wanted = entryAt(wanted_, path);
    // A new directory is for whichever user writes the one above it.
    const TreeEntry above = volume_.find(docker::parentPath(path)).value_or(TreeEntry());
    volume_.write(path, wanted ? withOwnerInVolume(path, *wanted) : above, job_.objects);
    return !wanted || wanted->isDirectory();
  }

  bool userCanWrite(const TreeEntry& present) const {
    const uint32_t bit = present.owner == job_.user ? 0200 : present.group == job_.group ? 020 : 02;
    return (present.mode & bit) != 0;
  }

  // Gives the user the mounted path and the local files in it, unless the application or another
  // service has given them an owner. If another service writes them, their owner may be its user.
  void letUserWrite(const std::string& mounted) const {
    if (job_.user == 0) return;
    FileTree local = docker::subtree(wanted_, mounted);
    // Local files of a third user, such as those of a database, keep their owner.
    const uint32_t localOwner = local.try_emplace("").first->second.owner;
    for (const auto& each : local) {
      const std::string& below = each.first;
      const std::string path = docker::childPath(mounted, below);
      const std::optional<TreeEntry> present = volume_.find(path);
      if (!present || present->kind == TreeEntry::Kind::link || userCanWrite(*present)) continue;
      if (present->owner == 0 || (present->owner == localOwner && !job_.hasOtherWriters)) {
        volume_.setOwner(path, job_.user, job_.group);
      } else if ((below.empty() || job_.hasOtherWriters) && (present->mode & 04U) != 0) {
        // A private directory, such as that of a database, stays private.
        volume_.setMode(path, present->mode | 0222U);
      }
    }
  }

  const MergeJob& job_;
  const VolumeDirectory volume_;
  const std::string lastName_;
  const FileTree last_;
  FileTree wanted_;
  std::set<std::string> liveDatabases_;  // their main files, if a local file of them has changed
  // Earlier releases left out large directories, whose files may be those of a local test run.
  // Only a plan asks about them, because an interrupted first merge looks the same.
  bool isUnmergedData_ = false;
  MergeReport report_;
};

}  // namespace

MergeReport runMerge(const MergeJob& job) {
  return VolumeMerge(job).run();
}

}  // namespace apps
