#include "proxy/mounted_sockets.h"

#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <map>
#include <utility>

#include "base/acceptor.h"
#include "base/json.h"
#include "docker/merge_json.h"
#include "docker/socket_mounts.h"
#include "proxy/socket_holder.h"

namespace proxy {
namespace {

constexpr std::array<const char*, 2> socketViews = {"cluster", "node"};
constexpr base::milliseconds askEngineAgainAfter(1'000);

labels::SocketView socketViewOf(const labels::Policy& policy) {
  const bool isOnEachNode = policy.global || policy.labels.contains("io.drover.global.of");
  return policy.socket.value_or(policy.isTask || isOnEachNode ? labels::SocketView::node
                                                              : labels::SocketView::cluster);
}

// The kernel marks a bind mount whose source was unlinked; see proc_pid_mountinfo(5).
bool hasDeletedSocket(uint64_t pid) {
  std::ifstream mounts("/proc/" + std::to_string(pid) + "/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    for (const std::string view : socketViews) {
      if (line.contains("/" + view + ".sock//deleted")) return true;
    }
  }
  return false;
}

}  // namespace

MountedSockets::MountedSockets(Parts parts) : parts_(std::move(parts)) {
  parts_.stateDir = std::filesystem::weakly_canonical(std::filesystem::absolute(parts_.stateDir));
}

std::string MountedSockets::pathOf(const std::string& name) const {
  return parts_.stateDir + "/" + name + ".sock";
}

// Files name the usual paths, wherever the engine's socket is.
bool MountedSockets::isEngineSocket(const std::string& path) const {
  if (path == "/var/run/docker.sock" || path == "/run/docker.sock" || path == parts_.enginePath)
    return true;
  // Any other path may be on a file system that hangs, so only a likely one is looked up.
  const std::filesystem::path given(path), engine(parts_.enginePath);
  struct stat ours {
  }, its{};
  return given.filename() == engine.filename() && ::stat(path.c_str(), &its) == 0 &&
         ::stat(engine.c_str(), &ours) == 0 && ours.st_dev == its.st_dev &&
         ours.st_ino == its.st_ino;
}

bool MountedSockets::substitute(docker::CreateRequest& request, const labels::Policy& policy) {
  const labels::SocketView wanted = socketViewOf(policy);
  if (wanted == labels::SocketView::engine) return false;
  const std::string view = wanted == labels::SocketView::node ? "node" : "cluster";
  std::map<std::string, std::string> sources;
  for (const std::string& given : policy.binds) {
    const std::string normal = std::filesystem::path(given).lexically_normal();
    if (!normal.starts_with('/') || !isEngineSocket(normal)) continue;
    open();
    const std::filesystem::path link = docker::socketMountPath(parts_.stateDir, view, normal);
    std::filesystem::create_directories(link.parent_path());
    if (!std::filesystem::is_symlink(link)) std::filesystem::create_symlink(pathOf(view), link);
    sources[given] = link;
  }
  if (!sources.empty()) request.replaceBindSources(sources);
  return !sources.empty();
}

void MountedSockets::open() {
  if (isOpen_) return;
  const std::string control = pathOf("holder");
  std::vector<base::Fd> sockets = takeHeldSockets(control);
  auto exists = [this](const char* view) { return std::filesystem::exists(pathOf(view)); };
  if (sockets.size() != socketViews.size() || !std::ranges::all_of(socketViews, exists)) {
    // Containers that do not run as root get access through the group of the engine's socket.
    base::SocketOwner owner;
    struct stat status {};
    if (::stat(parts_.enginePath.c_str(), &status) == 0 ||
        ::stat(pathOf("node").c_str(), &status) == 0)
      owner = {status.st_uid, status.st_gid, status.st_mode & ACCESSPERMS};
    sockets.clear();
    for (const char* view : socketViews) sockets.push_back(base::listenUnix(pathOf(view), owner));
    holdSockets(control, sockets);
  }
  parts_.server.serveMounted(std::move(sockets[0]), pathOf(socketViews[0]), false);
  parts_.server.serveMounted(std::move(sockets[1]), pathOf(socketViews[1]), true);
  isOpen_ = true;
}

base::Task<> MountedSockets::resume() {
  if (!std::filesystem::exists(pathOf(socketViews[0]))) co_return;
  try {
    open();
  } catch (const std::exception& failed) {
    parts_.log.error("cannot open the sockets that containers mount", {{"reason", failed.what()}});
    co_return;
  }
  catalog::NodeReply list;
  for (;;) {
    // The cached list hides the paths, so this asks the engine.
    base::HttpCall call =
        base::httpGet("/containers/json", catalog::listTimeout, catalog::maxAnswer);
    list = co_await parts_.nodeClient.call(catalog::NodeClient::here(), std::move(call));
    if (list.status == 200) break;
    co_await base::sleepFor(parts_.loop, askEngineAgainAfter);
  }
  const auto entries = docker::jsonElements(list.body).value_or(std::vector<std::string_view>());
  for (std::string_view each : entries) {
    if (!each.contains(docker::socketMountMarker)) continue;
    std::string id(base::text(base::parseJson(each), "Id"));
    co_await restartIfDisconnected(std::move(id));
  }
}

base::Task<> MountedSockets::restartIfDisconnected(std::string container) {
  const cluster::Node here = catalog::NodeClient::here();
  catalog::NodeReply reply = co_await parts_.nodeClient.inspect(here, container);
  const rapidjson::Document json = base::parseJson(reply.body);
  const rapidjson::Value* state = base::member(json, "State");
  if (!state || !hasDeletedSocket(base::number(*state, "Pid"))) co_return;
  parts_.log.info("restarting a container that mounted the Docker socket before droverd opened it",
                  {{"container", container}});
  base::HttpCall call = catalog::changeCall("POST", "/containers/" + container + "/restart");
  reply = co_await parts_.nodeClient.change(here, std::move(call), docker::Effect::stop, container);
  if (!reply.done)
    parts_.log.warn("container has no working Docker socket; restart it",
                    {{"container", container}, {"reason", reply.why()}});
}

}  // namespace proxy
