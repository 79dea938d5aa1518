#pragma once

// A lock between the processes of the workers. It ends with its process.

#include <string>

#include "base/fd.h"

namespace replication {

class FileLock {
 public:
  FileLock(int directory, const std::string& name);

  bool tryLock();
  void lock();
  // Also turns an exclusive lock into a shared one.
  void lockShared();
  // Kills the holder, which must run in the same container.
  void seize();

 private:
  bool set(int command, short type);

  base::Fd file_;
};

}  // namespace replication
