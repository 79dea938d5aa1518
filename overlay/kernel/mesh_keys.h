#pragma once

// This node's keys of the mesh, and when they change: by age, and when the cluster's authority does
// (`docker swarm ca --rotate`). The next key is told first, and used when the others know it, so
// that who is in the middle of something goes on. Kept in a file of its own, for its owner alone.

#include <chrono>
#include <optional>
#include <string>

#include "base/time.h"
#include "cluster/secret.h"

namespace overlay {

// A key is used for so long, and the next one is told so long before.
constexpr std::chrono::hours meshKeyAge(30 * 24);
constexpr base::milliseconds meshKeyNotice(5'000);

class MeshKeys {
 public:
  // Reads the file, or makes it. Throws std::runtime_error if it cannot be written. `issuer` stands
  // for the cluster's authority.
  MeshKeys(std::string path, const std::string& issuer, std::chrono::sys_seconds now);

  const cluster::Secret& current() const { return current_; }
  // The public keys; the next one is empty while there is none.
  const std::string& publicKey() const { return publicKey_; }
  const std::string& nextPublicKey() const { return nextPublicKey_; }

  // Does what is due. Whether anything changed that others have to know.
  bool rotate(const std::string& issuer, std::chrono::sys_seconds now, base::Time tick);

 private:
  void save();

  std::string path_;
  std::string issuer_;  // when the current one was made
  std::chrono::sys_seconds madeAt_;
  cluster::Secret current_, next_;
  std::string publicKey_, nextPublicKey_;
  base::Time toldAt_;
};

}  // namespace overlay
