#pragma once

// Keeps non-admins from the data of protected volumes, and from operations that would pause, stop
// or move a protected container.

#include <string>

#include "storage/worker/site.h"

namespace storage {

// Judges a volume by the request that would create it again, because no engine has one that is
// lost or removed.
allowlist::Verdict judgeDefinition(const Volume& volume, const allowlist::Rules& rules);

// A directory needs the exception bind=PATH, also for the path that its links lead to.
// Throws base::ApiError with status 403. Does nothing for other kinds.
void requireGrantedDirectory(const Site& site, const Volume& volume, bool writes);
bool mayMembersWrite(const Site& site, const Volume& directory);
// Whether the labels set nothing but a schedule and a target. That is all that a member who may
// only read a directory can set, because other labels lose files or stop containers.
bool onlyStartsProtection(const labels::Labels& given);
// Returns the containers that a snapshot of the directory pauses, or that have the dump's database.
std::vector<allowlist::Reference> containersAt(const Site& site, const Volume& volume);

// Throws base::ApiError with status 403 if the volume is protected, or a container that uses it.
// `reference` is a name or an ID, and may mean a removed volume that still has snapshots.
base::Task<> requireUnprotectedVolume(Site& site, std::string reference);
// Whether the environment has members, and the container is not protected from them.
base::Task<bool> mayBeOfMember(Site& site, std::string container);

}  // namespace storage
