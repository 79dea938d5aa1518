#pragma once

// What a restore of a cluster knows about the settings for the whole cluster.

#include <map>
#include <string>

namespace storage {

struct SettingsRestore {
  std::map<std::string, std::string> saved;
  bool takesOver = false;
  bool keepsOwnUsers = false;  // the backup's users and sign-in providers were not restored
  bool hasWorkloads = false;   // this cluster has services or published ports of its own
};

}  // namespace storage
