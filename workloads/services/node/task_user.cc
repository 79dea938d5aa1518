#include "workloads/services/node/task_user.h"

#include <utility>

#include "labels/text.h"
#include "workloads/services/spec/image_user.h"

namespace services {
namespace {

base::Task<bool> lacksEntry(catalog::NodeClient client, cluster::Node node, std::string container,
                            std::string file, std::string name) {
  if (name.find_first_not_of("0123456789") == std::string::npos) co_return false;
  const std::string archive = "/containers/" + container + "/archive?path=";
  const catalog::NodeReply reply = co_await client.get(node, archive + file);
  if (reply.done) {
    const std::string_view text = firstFileOfArchive(reply.body);  // empty for a link
    co_return !text.empty() && !hasEntryNamed(name, text);
  }
  if (reply.status != 404) co_return false;
  // The engine also responds with 404 if it cannot mount a volume. It gives each container this
  // file.
  const catalog::NodeReply other = co_await client.get(node, archive + "/.dockerenv");
  co_return other.done;
}

}  // namespace

base::Task<base::Status> checkUser(catalog::NodeClient client, cluster::Node node,
                                   std::string container, std::string user) {
  const size_t colon = user.find(':');
  const std::string name = user.substr(0, colon);
  const std::string group = colon == std::string::npos ? "" : user.substr(colon + 1);
  const bool lacksUser = co_await lacksEntry(client, node, container, "/etc/passwd", name);
  if (lacksUser)
    co_return base::Status::failed("user " + labels::shown(name) +
                                   " is not in the container's /etc/passwd");
  const bool lacksGroup = co_await lacksEntry(client, node, container, "/etc/group", group);
  if (lacksGroup)
    co_return base::Status::failed("group " + labels::shown(group) +
                                   " is not in the container's /etc/group");
  co_return base::Status();
}

}  // namespace services
