#pragma once

// What goes wrong with the state directory.

#include <stdexcept>

namespace cluster {

// Names the file and says what can be done.
class StoreError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};
// The file is not a valid database.
class StoreDamaged : public StoreError {
 public:
  using StoreError::StoreError;
};
// The disk is full, read-only or ill: what is there is as it was, and the same may be tried again.
class StoreUnwritable : public StoreError {
 public:
  using StoreError::StoreError;
};

// What is there cannot be read without the unlock key.
class StoreLocked : public StoreUnwritable {
 public:
  StoreLocked()
      : StoreUnwritable(
            "Swarm is encrypted and needs to be unlocked before it can be used. Please use "
            "\"docker swarm unlock\" to unlock it.") {}
};

}  // namespace cluster
