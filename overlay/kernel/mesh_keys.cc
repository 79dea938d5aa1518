#include "overlay/kernel/mesh_keys.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <stdexcept>
#include <utility>

#include "base/fd.h"
#include "overlay/kernel/mesh.h"

namespace overlay {

// The file has the key, when it was made (seconds since 1970) and the authority of that time.
MeshKeys::MeshKeys(std::string path, const std::string& issuer, std::chrono::sys_seconds now)
    : path_(std::move(path)), issuer_(issuer), madeAt_(now) {
  std::ifstream file(path_);
  std::string kept;
  int64_t seconds = 0;
  file >> kept >> seconds >> issuer_;
  current_ = cluster::Secret(kept);
  std::fill(kept.begin(), kept.end(), '\0');
  if (current_.empty()) {
    issuer_ = issuer;
    current_ = makeMeshKey();
    save();
  } else {
    madeAt_ = std::chrono::sys_seconds(std::chrono::seconds(seconds));
  }
  publicKey_ = publicKeyOf(current_);
}

// In the place of the former file, whole or not at all.
void MeshKeys::save() {
  std::string temporary = path_ + ".new";
  base::Fd file(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  std::string rest =
      " " + std::to_string(madeAt_.time_since_epoch().count()) + " " + issuer_ + "\n";
  std::string_view key = current_.reveal();
  bool isWritten = file && ::write(file.get(), key.data(), key.size()) == ssize_t(key.size()) &&
                   ::write(file.get(), rest.data(), rest.size()) == ssize_t(rest.size()) &&
                   ::rename(temporary.c_str(), path_.c_str()) == 0;
  if (!isWritten) throw std::runtime_error("cannot write " + path_);
}

bool MeshKeys::rotate(const std::string& issuer, std::chrono::sys_seconds now, base::Time tick) {
  if (!next_.empty()) {
    if (tick < toldAt_ + meshKeyNotice) return false;
    current_ = std::exchange(next_, {});
    publicKey_ = std::exchange(nextPublicKey_, {});
    madeAt_ = now;
    issuer_ = issuer;
    save();
    return true;
  }
  bool isDue = issuer != issuer_ || now >= madeAt_ + meshKeyAge;
  if (!isDue) return false;
  next_ = makeMeshKey();
  nextPublicKey_ = publicKeyOf(next_);
  toldAt_ = tick;
  return true;
}

}  // namespace overlay
