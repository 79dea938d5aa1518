#pragma once

// Objects of the cluster as a whole, as those see them who make and edit them: networks, services,
// secrets, configs. Every node has all of them; they outlive the node that made them.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/task.h"
#include "cluster/types.h"

namespace cluster {

struct ObjectVersion {
  uint64_t index = 0;  // 1 of a new object, and one more with each edit
  std::string value;
  bool deleted = false;       // a tombstone, without a value
  bool confidential = false;  // never goes into a datagram
  uint64_t edit = 0;          // drawn for this edit, so that who made it knows it again
  // The node that created the object and its serial number there, the same in all versions. Unset
  // if the object was created before the cluster's first collection of tombstones.
  NodeId creator = {};
  uint64_t serial = 0;
  bool operator==(const ObjectVersion&) const = default;
};

struct EditResult {
  enum class Verdict {
    done,         // and `index` is the new one
    conflict,     // it is at another index, `index`, or there is none (0)
    unreachable,  // nothing was changed: no majority of the nodes answered
    unknown,      // it may have been changed, or may still be
    refused,      // a limit
  };
  Verdict verdict = Verdict::unreachable;
  uint64_t index = 0;
  // Voters that did not respond. If a create is refused because there are too many objects: the
  // nodes that block the collection of tombstones, because they are down or need an upgrade.
  std::vector<NodeId> silent;
};

class ObjectService {
 public:
  virtual ~ObjectService() = default;

  // ---- throw ApiError while this node is in no cluster
  // A new object under a key that is used for no other, ever. Without a majority it is made all the
  // same, and told to the others as they come back; the result then names the silent ones.
  virtual base::Task<EditResult> createObject(std::string key, std::string value,
                                              bool confidential) = 0;
  // In place of the version of this index; a conflict if it has another one by now. With index 0 it
  // is made if there is none: of several who do that at once one succeeds. An erased key is a
  // conflict until its tombstone is collected; after that, it starts again at index 1.
  virtual base::Task<EditResult> editObject(std::string key, uint64_t index, std::string value) = 0;
  virtual base::Task<EditResult> eraseObject(std::string key, uint64_t index) = 0;

  // ---- what is known here; nothing while this node is in no cluster
  // Nothing if there is no such object, or no more. Valid until the next change of any object.
  virtual const ObjectVersion* findObject(const std::string& key) const = 0;
  // For each whose key begins with `prefix`, by key.
  using TakeObject = std::function<void(const std::string& key, const ObjectVersion& version)>;
  virtual void eachObject(std::string_view prefix, const TakeObject& take) const = 0;
};

}  // namespace cluster
