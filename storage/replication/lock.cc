#include "storage/replication/lock.h"

#include <fcntl.h>

#include <cerrno>
#include <csignal>

#include "storage/replication/files.h"

namespace replication {

FileLock::FileLock(int directory, const std::string& name)
    : file_(::openat(directory, name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)) {
  if (!file_) throwErrno("open", name);
}

bool FileLock::set(int command, short type) {
  struct flock range {};
  range.l_type = type;
  while (::fcntl(file_.get(), command, &range) != 0) {
    if (errno == EAGAIN || errno == EACCES) return false;
    if (errno != EINTR) throwErrno("lock a file");
  }
  return true;
}

bool FileLock::tryLock() {
  return set(F_SETLK, F_WRLCK);
}

void FileLock::lock() {
  set(F_SETLKW, F_WRLCK);
}

void FileLock::lockShared() {
  set(F_SETLKW, F_RDLCK);
}

void FileLock::seize() {
  while (!tryLock()) {
    struct flock holder {};
    holder.l_type = F_WRLCK;
    require(::fcntl(file_.get(), F_GETLK, &holder), "find the holder of a lock");
    if (holder.l_type != F_UNLCK && holder.l_pid > 1) ::kill(holder.l_pid, SIGKILL);
    ::usleep(10'000);
  }
}

}  // namespace replication
