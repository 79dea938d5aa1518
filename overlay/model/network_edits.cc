#include "overlay/model/network_edits.h"

#include <algorithm>
#include <utility>

namespace overlay {
namespace {

using Verdict = cluster::EditResult::Verdict;

constexpr base::milliseconds retryAfter(5);
// As long as others keep coming first.
constexpr base::milliseconds patience(5'000);

}  // namespace

base::Task<base::Status> NetworkEdits::edit(std::string id, std::function<bool(Network&)> change) {
  std::string key = std::string(networkObjects) + id;
  for (base::Time until = loop_.now() + patience;;) {
    const Network* known = directory_.find(id);
    if (!known || known->id != id) co_return base::Status::failed("network " + id + " not found");
    Network network = *known;
    if (!change(network)) co_return base::Status();
    uint64_t index = directory_.versionOf(id);
    cluster::EditResult result = co_await objects_.editObject(key, index, encode(network));
    if (result.verdict == Verdict::done) {
      // Whoever asked goes by what the directory tells.
      while (directory_.versionOf(id) < result.index && directory_.find(id))
        co_await base::sleepFor(loop_, retryAfter);
      co_return base::Status();
    }
    bool isOver = loop_.now() >= until;
    if (result.verdict == Verdict::refused)
      co_return base::Status::failed("network " + network.name + " has become too large");
    if (result.verdict == Verdict::unreachable || isOver)
      co_return tooFew("update network " + network.name, result);
    co_await base::sleepFor(loop_, retryAfter);
  }
}

base::Status NetworkEdits::tooFew(const std::string& what,
                                  const cluster::EditResult& result) const {
  std::string names;
  for (const cluster::Node& each : nodes_.nodes()) {
    bool isSilent =
        std::find(result.silent.begin(), result.silent.end(), each.id) != result.silent.end();
    if (isSilent) names.append(names.empty() ? "" : ", ").append(each.name);
  }
  std::string why = "cannot " + what + ": no quorum";
  if (!names.empty()) why += " (" + names + " unreachable)";
  return base::Status::failed(why + "; see \"docker node ls\"");
}

}  // namespace overlay
