#include "dns/metadata/metadata_service.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "base/acceptor.h"
#include "base/json.h"
#include "base/wall_clock.h"
#include "docker/query.h"

namespace metadata {
namespace {

using base::AnswerServer;

// Changes come in groups.
constexpr base::milliseconds together(100);
constexpr base::milliseconds listenEvery(5'000);
// How long a client waits for a change, unless it says, and at most.
constexpr base::milliseconds defaultWait(60'000), maxWait(120'000);
// By then the record of a container that has just started is known.
constexpr base::milliseconds recordKnown(2'000);

std::string typeOf(Form form) {
  return form == Form::json ? "application/json" : "text/plain; charset=utf-8";
}

AnswerServer::Answer refusal(int status, std::string_view why, Form form) {
  if (form == Form::text) return {status, typeOf(form), std::string(why) + "\n"};
  base::JsonWriter json;
  json.object().member("type", "error").member("code", status).member("message", why).endObject();
  return {status, typeOf(form), json.text()};
}

// Each with where it is found.
std::string versionList() {
  base::JsonWriter json;
  json.object();
  for (std::string_view each : versionNames) json.member(each, "/" + std::string(each));
  return json.member("latest", "/latest").endObject().text();
}

// Zero for who does not wait.
base::milliseconds waitOf(const docker::Query& query) {
  if (query.value("wait") != "true" || !query.has("value")) return {};
  int64_t seconds = query.number("maxWait").value_or(0);
  if (seconds <= 0) return defaultWait;
  return base::milliseconds(1'000 * std::min<int64_t>(seconds, maxWait.count() / 1'000));
}

}  // namespace

MetadataService::MetadataService(Parts parts)
    : parts_(std::move(parts)),
      life_(std::to_string(base::unixTime())),
      soon_(parts_.loop),
      again_(parts_.loop) {}

void MetadataService::follow(catalog::RecordFeed& feed) {
  if (!parts_.isOn) return;
  feed.on(catalog::containerKind,
          {[this](const auto&) { changed(); },
           [this](const cluster::NodeId&, const std::string&) { changed(); }});
  feed.onMembership({[this](const cluster::Endpoint&) { listen(); },
                     [this] {
                       again_.stop();
                       server_.reset();
                     }});
}

void MetadataService::listen() {
  try {
    server_.emplace(
        parts_.loop, base::listenTcp(overlay::serviceAddress.text(), parts_.port, true),
        AnswerServer::Limits{.askers = 1'000, .ofOne = 50}, "metadata",
        [this](AnswerServer::Question question) { return answer(std::move(question)); },
        parts_.log);
    wasRefused_ = false;
  } catch (const std::exception& failed) {
    if (!std::exchange(wasRefused_, true))
      parts_.log.error("failed to start the metadata service", {{"reason", failed.what()}});
    again_.start(listenEvery, [this] { listen(); });
  }
}

void MetadataService::changed() {
  if (std::exchange(isSoon_, true)) return;
  soon_.start(together, [this] {
    isSoon_ = false;
    changes_++;
    changed_.fire();
  });
}

base::Task<AnswerServer::Answer> MetadataService::answer(AnswerServer::Question question) {
  Form form = formOf(question.accept);
  std::string_view target = question.target;
  std::string_view pathText = target.substr(0, target.find('?'));
  target.remove_prefix(std::min(pathText.size() + 1, target.size()));
  docker::Query query = docker::parseQuery(target);
  std::optional<std::vector<std::string>> path = pathIn(pathText);
  if (question.method != "GET" && question.method != "HEAD")
    co_return refusal(405, "Method not allowed", form);
  if (!path) co_return refusal(400, "Invalid path", form);
  if (path->empty())
    co_return AnswerServer::Answer{200, typeOf(form),
                                   valueAt(versionList(), {}, form).value_or("")};
  std::optional<Version> version = versionOf(path->front());
  if (!version) co_return refusal(404, "Invalid version", form);
  path->erase(path->begin());

  std::optional<overlay::Address> from = overlay::Address::parse(question.from);
  dns::NameDirectory::Asker asker;
  if (from) asker = parts_.names.whoAsks(*from);
  if (asker.networks.empty()) co_return refusal(404, "Not found", form);
  base::milliseconds wait = waitOf(query);
  std::optional<std::string> former;
  if (wait.count()) former = query.value("value");
  if (!asker.container) wait = std::max(wait, recordKnown);
  base::Time deadline = parts_.loop.now() + wait;
  base::Timer timer(parts_.loop);
  timer.start(wait, [this] { changed_.fire(); });
  for (;;) {
    std::optional<std::string> found = find(*from, *version, *path, form);
    bool isFormer = found && former && find(*from, *version, *path, Form::text) == former;
    if (found && !isFormer) co_return AnswerServer::Answer{200, typeOf(form), std::move(*found)};
    bool mayCome = former || !parts_.names.whoAsks(*from).container;
    if (!mayCome || parts_.loop.now() >= deadline) {
      if (found) co_return AnswerServer::Answer{200, typeOf(form), std::move(*found)};
      co_return refusal(404, "Not found", form);
    }
    co_await changed_.wait();
  }
}

std::optional<std::string> MetadataService::find(const overlay::Address& from, Version version,
                                                 const std::vector<std::string>& path,
                                                 Form form) const {
  std::string branch = path.empty() ? "" : path.front();
  View view;
  view.version = life_ + "-" + std::to_string(changes_);
  view.clusterId = parts_.nodes.clusterId();
  if (branch != "version") {
    dns::NameDirectory::Asker asker = parts_.names.whoAsks(from);
    view.self = asker.container;
    view.networks = asker.networks;
    std::set<std::string_view> networks;
    for (const overlay::Network* each : asker.networks) networks.insert(each->name);
    auto isSeen = [&](const catalog::Endpoint& each) { return networks.contains(each.network); };
    for (cluster::NodeView& node : parts_.nodes.nodeViews()) {
      size_t before = view.containers.size();
      for (const auto& [id, entry] : parts_.index.of(node.id)) {
        const std::vector<catalog::Endpoint>& endpoints = entry->second.endpoints;
        if (std::any_of(endpoints.begin(), endpoints.end(), isSeen))
          view.containers.push_back(entry);
      }
      if (view.containers.size() > before) view.hosts.push_back(std::move(node));
    }
  }
  std::optional<std::string> json = branchOf(view, version, branch);
  if (!json) return std::nullopt;
  return valueAt(*json, path.empty() ? path : std::vector(path.begin() + 1, path.end()), form);
}

}  // namespace metadata
