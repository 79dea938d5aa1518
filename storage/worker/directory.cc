#include "storage/worker/directory.h"

namespace storage {

Directory::Directory(catalog::ObjectStore& store, catalog::RecordFeed& feed) : store_(store) {
  store.watch(storedVolumeKind, [this](const std::string& id, std::optional<Volume> volume) {
    if (!volume || !volume->handover) promoted_.erase(id);
    if (volume) {
      volumes_[id] = std::move(*volume);
    } else {
      volumes_.erase(id);
    }
    notify();
  });
  feed.onMembership({nullptr, [this] {
                       volumes_.clear();
                       byName_.clear();
                       directories_.clear();
                       leads_.clear();
                     }});
}

void Directory::notify() {
  byName_.clear();
  directories_.clear();
  leads_.clear();
  for (const auto& [id, volume] : volumes_) {
    if (!volume.removed) byName_.emplace(volume.name, &volume);
    if (!volume.removed && volume.isDirectory()) directories_.push_back(&volume);
    if (!volume.handover) continue;
    for (const std::string& each : volume.handover->volumes) {
      const bool isCommitted = volume.handover->phase == Handover::Phase::committed;
      if (isCommitted || !leads_.contains(each)) leads_[each] = &volume;
    }
  }
  for (const std::function<void()>& listener : listeners_) listener();
  changed_.fire();
}

const Volume* Directory::find(const std::string& id) const {
  const auto found = volumes_.find(id);
  return found == volumes_.end() ? nullptr : &found->second;
}

std::vector<const Volume*> Directory::directoriesOn(std::string_view node) const {
  std::vector<const Volume*> all = directories_;
  std::erase_if(all, [node](const Volume* each) { return each->home != node; });
  return all;
}

const Volume& Directory::get(const std::string& id) const {
  const Volume* volume = find(id);
  if (!volume) throw base::ApiError(404, "the volume no longer exists");
  return *volume;
}

const Volume* Directory::named(std::string_view name) const {
  const auto found = byName_.find(name);
  return found == byName_.end() ? nullptr : found->second;
}

const Volume* Directory::findNamedOrRemoved(const std::string& name) const {
  // An ID comes first, because anyone can give a volume that name.
  constexpr size_t shortId = 12;
  const auto byId = volumes_.lower_bound(name);
  if (name.size() >= shortId && byId != volumes_.end() && byId->first.starts_with(name))
    return &byId->second;
  if (const Volume* current = named(name)) return current;
  const Volume* last = nullptr;
  for (const auto& [id, volume] : volumes_) {
    if (volume.name == name && (!last || volume.removed > last->removed)) last = &volume;
  }
  return last;
}

const Volume& Directory::namedOrRemoved(const std::string& name) const {
  const Volume* last = findNamedOrRemoved(name);
  if (!last)
    throw base::ApiError(404, "volume " + name + " does not exist, or has no storage policy");
  return *last;
}

const Handover* Directory::handoverOf(const Volume& volume) const {
  const auto lead = leads_.find(volume.id);
  return lead == leads_.end() ? nullptr : &*lead->second->handover;
}

bool Directory::isHeld(const Volume& volume) const {
  if (const auto lead = leads_.find(volume.id); lead != leads_.end()) {
    const auto promoted = promoted_.find(lead->second->id);
    const bool isPromoted = promoted != promoted_.end() && promoted->second == lead->second->epoch;
    if (!isPromoted && lead->second->handover->phase != Handover::Phase::aborted) return true;
  }
  return volume.restore && !volume.restore->isNew && volume.restore->phase != Restore::Phase::done;
}

void Directory::markPromoted(const Volume& lead) {
  promoted_[lead.id] = lead.epoch;
  notify();
}

base::Task<bool> Directory::update(std::string id, Change change, catalog::Wait wait) {
  const std::string name = get(id).name;
  // A write whose first attempt had an unknown outcome is decided again, against its own result.
  bool isChanged = false;
  std::string attempted;
  auto edit = [&](std::optional<Volume>& volume) {
    if (volume && isChanged && encodeVolume(*volume) == attempted) return false;
    isChanged = volume && change(*volume);
    if (isChanged) attempted = encodeVolume(*volume);
    return isChanged;
  };
  co_await store_.update(storedVolumeKind, id, edit, wait, name);
  co_return isChanged;
}

}  // namespace storage
