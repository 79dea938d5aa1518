#pragma once

// The volumes that have a storage policy, as this node knows them. Pointers are valid until the
// next change.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/object_store.h"
#include "storage/model/volume.h"

namespace storage {

class Directory {
 public:
  Directory(catalog::ObjectStore& store, catalog::RecordFeed& feed);

  // By ID, including removed volumes.
  const std::map<std::string, Volume>& all() const { return volumes_; }
  const Volume* find(const std::string& id) const;
  // Returns the protected directories of that node.
  std::vector<const Volume*> directoriesOn(std::string_view node) const;
  // Throws base::ApiError.
  const Volume& get(const std::string& id) const;
  // Returns the volume that has this name now.
  const Volume* named(std::string_view name) const;
  // The same, or else the last one that had the name. Also accepts an ID. Throws base::ApiError.
  const Volume& namedOrRemoved(const std::string& name) const;
  // The same, but nullptr if there is none.
  const Volume* findNamedOrRemoved(const std::string& name) const;
  // Returns the handover that the volume is part of, or nullptr.
  const Handover* handoverOf(const Volume& volume) const;
  // Whether containers must stay away from it: its data is being moved or replaced.
  bool isHeld(const Volume& volume) const;
  // The volumes of this handover are in place on this node, although it has not ended yet.
  void markPromoted(const Volume& lead);

  // Edits the object with a quorum, and returns whether `change` returned true.
  using Change = std::function<bool(Volume&)>;
  base::Task<bool> update(std::string id, Change change,
                          catalog::Wait wait = catalog::Wait::quorum);

  void onChange(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }
  base::Event& changed() { return changed_; }

 private:
  void notify();

  catalog::ObjectStore& store_;
  std::map<std::string, Volume> volumes_;
  std::map<std::string, const Volume*, std::less<>> byName_;
  std::vector<const Volume*> directories_;
  std::map<std::string, const Volume*> leads_;  // by the ID of each volume in a handover
  std::map<std::string, uint64_t> promoted_;    // epochs, by the lead's ID
  std::vector<std::function<void()>> listeners_;
  base::Event changed_;
};

}  // namespace storage
