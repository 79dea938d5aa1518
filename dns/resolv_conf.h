#pragma once

// The resolv.conf of a container that joined a cluster network after it was created.
//
// From Engine 28 on, the engine's embedded DNS server forwards such a container's queries from the
// host's network namespace, where they cannot be told from those of other containers. droverd then
// replaces the embedded server in the container's resolv.conf with the host's name servers. The
// container sends its queries itself again, and the rule of late_joiners.h matches them.

#include <functional>
#include <string>
#include <vector>

namespace dns {

// Returns the file with `servers` in place of the embedded server. The file is unchanged if the
// engine forwards from the container's namespace, or if the container has replaced the file. Pure.
std::string withHostServers(const std::string& file, const std::vector<std::string>& servers);
// Returns the file as the engine wrote it, so that the engine updates it again. Pure.
std::string withEmbeddedServer(const std::string& file);

// Edits the file in place, because it is bind-mounted into the container. A missing file is not an
// error. Blocks. Throws std::system_error.
void editResolvConf(const std::string& path,
                    const std::function<std::string(const std::string&)>& edit);

}  // namespace dns
