#pragma once

// A stopped service has no tasks. Its spec says how to start it again, so that stopping needs no
// revision and no other state. Pure.

#include <string>

namespace apps {

bool isStopped(const std::string& spec);
// Returns false for a service that is stopped or has no replicas.
bool wantsTasks(const std::string& spec);
// Both return the spec unchanged if there is nothing to do. A job is not stopped.
std::string stoppedSpec(const std::string& spec);
std::string startedSpec(const std::string& spec);

// The error of a revision that `docker stack rm` has ended.
inline constexpr const char* servicesRemovedError = "its services were removed";

}  // namespace apps
