#pragma once

// An application that changes a volume at random. It uses few names, so that changes collide, and
// ignores failures.

#include <sys/mman.h>

#include <deque>
#include <random>
#include <vector>

#include "base/fd.h"
#include "storage/replication/index.h"
#include "test/storage/replication/trees.h"

namespace test {

class RandomWriter {
 public:
  RandomWriter(std::string root, uint64_t seed) : root_(std::move(root)), random_(seed) {}

  void change(uint64_t count) {
    for (; count > 0; count--) {
      const uint64_t kind = below(10);
      if (kind < 3) {
        changeContent(kind == 0 ? anyPath() : anyFile());
      } else if (kind < 5) {
        writeThroughMapping();
      } else if (kind < 9) {
        changeName(anyPath());
      } else {
        changeAttributes(below(8) == 0 ? root_ : anyPath());
      }
    }
  }

 private:
  static constexpr size_t span = 4 * replication::blockSize;
  struct Unmap {
    void operator()(char* memory) const { ::munmap(memory, span); }
  };
  struct Mapping {
    base::Fd file;
    std::unique_ptr<char, Unmap> memory;
    size_t offset;  // always the same, so that the page is usually dirty already
  };

  uint64_t below(uint64_t limit) { return random_() % limit; }

  // It has no symbolic link as a parent.
  std::string anyPath() {
    static const std::array<std::string, 5> names{"a", "b", "a b\n\xff", "..-",
                                                  std::string(255, 'z')};
    std::string path = root_;
    do {
      path.append("/").append(names[below(names.size())]);
    } while (typeOf(path) == S_IFDIR && below(4) > 0);
    return path;
  }

  std::string anyFile() {
    std::string path = anyPath();
    for (int i = 0; i < 8 && typeOf(path) != S_IFREG; i++) path = anyPath();
    return path;
  }

  static mode_t typeOf(const std::string& path) {
    struct stat status {};
    return ::lstat(path.c_str(), &status) == 0 ? status.st_mode & S_IFMT : 0;
  }

  // Often near the border of a block, and sometimes beyond the sender's buffer.
  off_t anyOffset() {
    if (below(30) == 0) return static_cast<off_t>(below(10 * span));
    return static_cast<off_t>(below(2) ? below(span)
                                       : below(4) * replication::blockSize + below(2));
  }

  static base::Fd openFile(const std::string& path) {
    if (typeOf(path) != S_IFREG) removeAll(path);
    return base::Fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  }

  static void removeAll(const std::string& path) { std::filesystem::remove_all(path); }

  void changeContent(const std::string& path) {
    const base::Fd file = openFile(path);
    struct stat before {};
    ::fstat(file.get(), &before);
    const uint64_t kind = below(6);
    const off_t offset = anyOffset();
    const size_t size = 1 + below(span / 2);
    if (kind == 0) {
      std::ignore = ::ftruncate(file.get(), offset);
    } else if (kind == 1) {
      ::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset,
                  static_cast<off_t>(size));
    } else {
      const std::string bytes(size, kind == 2 ? '\0' : static_cast<char>(random_()));
      std::ignore = ::pwrite(file.get(), bytes.data(), bytes.size(), offset);
    }
    const std::array<timespec, 2> times{before.st_atim, before.st_mtim};
    if (below(3) == 0) ::futimens(file.get(), times.data());
  }

  void writeThroughMapping() {
    if (mappings_.empty() || below(4) == 0) {
      base::Fd file = openFile(anyFile());
      void* memory = ::mmap(nullptr, span, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
      cr_assert_neq(memory, MAP_FAILED);
      mappings_.push_back({std::move(file), {static_cast<char*>(memory), {}}, below(span / 4)});
      if (mappings_.size() > 3) mappings_.pop_front();
    }
    const Mapping& mapping = mappings_[below(mappings_.size())];
    if (static_cast<off_t>(mapping.offset) < ::lseek(mapping.file.get(), 0, SEEK_END))
      mapping.memory.get()[mapping.offset] = static_cast<char>(random_());
  }

  void changeName(const std::string& path) {
    const uint64_t kind = below(12);
    const std::string other = kind < 3 ? anyPath() : anyFile();
    if (kind < 3) {
      ::renameat2(AT_FDCWD, other.c_str(), AT_FDCWD, path.c_str(), kind == 0 ? RENAME_EXCHANGE : 0);
      return;
    }
    removeAll(path);
    if (kind < 6) {
      if (typeOf(other) == S_IFREG) std::ignore = ::link(other.c_str(), path.c_str());
    } else if (kind < 9) {
      ::mkdir(path.c_str(), 0755);
    } else if (kind == 9) {
      std::ignore = ::symlink(below(2) ? "../a" : "missing\xfe", path.c_str());
    } else if (kind == 10) {
      ::mknod(path.c_str(), (below(2) ? S_IFIFO : S_IFSOCK) | 0640, 0);
    }
  }

  void changeAttributes(const std::string& path) {
    const uint64_t kind = below(5);
    const auto number = static_cast<uint32_t>(below(010000));
    const std::string name = "user." + std::to_string(number % 2), value(number % 5, 'v');
    const std::array<timespec, 2> times{timespec{0, UTIME_OMIT}, {time_t{number} - 100, number}};
    if (kind == 0) std::ignore = ::lchown(path.c_str(), number % 3, number % 5);
    if (kind == 1 && typeOf(path) != S_IFLNK) ::chmod(path.c_str(), number | S_IRWXU);
    if (kind == 2) ::lsetxattr(path.c_str(), name.c_str(), value.data(), value.size(), 0);
    if (kind == 3) ::lremovexattr(path.c_str(), name.c_str());
    if (kind == 4) ::utimensat(AT_FDCWD, path.c_str(), times.data(), AT_SYMLINK_NOFOLLOW);
  }

  const std::string root_;
  std::mt19937_64 random_;
  std::deque<Mapping> mappings_;
};

}  // namespace test
