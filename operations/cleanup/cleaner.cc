#include "operations/cleanup/cleaner.h"

#include <algorithm>
#include <fstream>
#include <sstream>

#include "base/fault.h"
#include "base/offload.h"
#include "base/private_file.h"
#include "base/url.h"
#include "base/wall_clock.h"
#include "docker/built_image.h"
#include "docker/image_content.h"
#include "operations/cleanup/image_removal.h"

namespace cleanup {
namespace {

constexpr std::chrono::seconds passDelay(2), passEvery(60);
constexpr std::chrono::seconds handOverEvery(20), copyAgainAfter(3'600);
constexpr int64_t lastUsePrecision = 1'800;  // seconds, in the file

std::string nameOfCopy(const Copy& copy) {
  return !copy.tags.empty()      ? *copy.tags.begin()
         : !copy.digests.empty() ? copy.digests.front()
                                 : "<none>";
}

bool differsMuch(const Ledger& one, const Ledger& other) {
  return !std::ranges::equal(one, other, [](const auto& a, const auto& b) {
    LedgerEntry entry = a.second;
    if (std::abs(entry.lastUsed - b.second.lastUsed) < lastUsePrecision)
      entry.lastUsed = b.second.lastUsed;
    return a.first == b.first && entry == b.second;
  });
}

}  // namespace

Cleaner::Cleaner(catalog::Context& c, const NeededImages& needed, DiskUse& disk,
                 apps::BuiltImages& built, const CleanupSettings& settings,
                 const std::string& stateDir)
    : c_(c),
      needed_(needed),
      disk_(disk),
      built_(built),
      settings_(settings),
      ledgerPath_(stateDir + "/images.json"),
      locks_(c.loop),
      controller_(c,
                  {.name = "cleanup", .delay = passDelay, .resync = passEvery, .grace = passDelay},
                  [this] { return reconcile(); }) {
  std::ostringstream text;
  text << std::ifstream(ledgerPath_).rdbuf();
  saved_ = ledger_ = decodeLedger(text.str());
  // A container may come and go between two passes.
  c.feed.on(catalog::containerKind, {[this](const auto& record) {
              const auto entry = ledger_.find(record.value.imageId);
              if (record.owner == c_.nodes.self() && entry != ledger_.end())
                entry->second.lastUsed = base::unixTime();
            }});
  c.metrics.counter("drover_cleanup_removed_total",
                    "Images that the cleanup has removed from this node.",
                    [this] { return static_cast<double>(removed_); });
}

void Cleaner::noteArrival(const std::string& image, bool isPulled) {
  // A create then pulls the digest, for the engine to learn it. The containerd store makes that a
  // second image, whose ID is the digest.
  if (const size_t at = image.find('@'); at != std::string::npos)
    ledger_.try_emplace(image.substr(at + 1),
                        LedgerEntry{.origin = Origin::pulled, .lastUsed = base::unixTime()});
  controller_.spawn(recordArrival(image, isPulled));
}

// An image that the engine has had before stays the user's.
base::Task<> Cleaner::recordArrival(std::string image, bool isPulled) {
  const catalog::NodeReply found = co_await c_.nodeClient.get(
      catalog::NodeClient::here(), "/images/" + base::encodeQueryValue(image) + "/json");
  std::string id(found.done ? base::text(base::parseJson(found.body), "Id") : "");
  // A copy does not have the digest by which it was asked for.
  std::vector<std::string> originals;
  if (id.empty()) originals = co_await c_.locator.imageIds(image);
  for (const std::string& original : originals) {
    if (id.empty()) id = c_.locator.imageIdOn(c_.nodes.self(), original);
  }
  if (id.empty()) co_return;
  const auto [entry, isNew] = ledger_.try_emplace(id);
  LedgerEntry& own = entry->second;
  const int64_t now = base::unixTime();
  if (isNew || own.origin != Origin::user || !saved_.contains(id)) {
    own.origin = std::max(own.origin, isPulled ? Origin::pulled : Origin::copied);
    const std::string name = docker::listedImageName(image);
    if (!std::ranges::contains(own.names, name)) own.names.push_back(name);
  }
  own.lastUsed = now;
  own.wasNeeded = false;
  controller_.wake();
}

std::string Cleaner::whyNotNow() const {
  if (!c_.leadership.hasQuorum()) return "the cluster has no quorum";
  for (const cluster::Node& each : c_.nodes.nodes()) {
    if (each.up && !each.complete) return "node " + each.name + " has not reported its images yet";
  }
  return {};
}

std::vector<Cleaner::Candidate> Cleaner::survey(const CleanupSettings& settings) {
  const int64_t now = base::unixTime();
  const Needs services = needed_.ofServices(), containers = needed_.ofContainers();
  const Inventory inventory = needed_.inventory();
  std::set<std::string_view> used;
  for (const auto& each : c_.index.of(c_.nodes.self())) used.insert(each.second->second.imageId);
  std::vector<Candidate> all;
  std::set<std::string> present;
  for (const auto& [content, copy] : inventory) {
    if (copy.node != c_.nodes.self()) continue;
    present.insert(copy.id);
    LedgerEntry& entry = ledger_.try_emplace(copy.id, LedgerEntry{.lastUsed = now}).first->second;
    if (used.contains(copy.id) || entry.lastUsed > now) entry.lastUsed = now;
    entry.wasNeeded = entry.wasNeeded || services.contains(content);
    Usage usage{entry, used.contains(copy.id)};
    for (const Needs* each : {&containers, &services}) {
      if (each->contains(content)) usage.neededBy = each->at(content);
    }
    Verdict verdict = judge(copy, usage, inventory, settings, now);
    all.push_back({copy, std::move(usage), std::move(verdict)});
  }
  // The record of an image that has just arrived may be missing.
  std::erase_if(ledger_, [&](const auto& each) {
    return !present.contains(each.first) && now - each.second.lastUsed > passEvery.count();
  });
  std::ranges::stable_sort(all, {},
                           [](const Candidate& each) { return each.usage.entry.lastUsed; });
  return all;
}

// Records can be late, so the engines of the copies that stay have to confirm them.
base::Task<base::Status> Cleaner::remove(Candidate candidate, const CleanupSettings& settings) {
  for (const Copy& each : candidate.verdict.reliesOn) {
    const std::optional<cluster::Node> node = c_.locator.node(each.node);
    catalog::NodeReply found;
    if (node) found = co_await c_.nodeClient.get(*node, "/images/" + each.id + "/json");
    if (!found.done || docker::isIncompleteImage(found.body))
      co_return base::Status(409, "another node's copy could not be confirmed");
  }
  const auto isStillRemovable = [&candidate](const Candidate& each) {
    return each.copy.id == candidate.copy.id && each.verdict.action != Verdict::Action::keep &&
           each.verdict.reliesOn.size() <= candidate.verdict.reliesOn.size();
  };
  if (!whyNotNow().empty() || std::ranges::none_of(survey(settings), isStillRemovable))
    co_return base::Status(409, "it has come into use");
  const cluster::Record* record =
      c_.records.find(c_.nodes.self(), std::string(catalog::imageKind.prefix) + candidate.copy.id);
  std::vector<std::string> names =
      catalog::imageFacts(record->value).value_or(catalog::ImageFacts()).names;
  const ImageRemoval removal = co_await removeImage(c_.nodeClient, catalog::NodeClient::here(),
                                                    candidate.copy.id, std::move(names));
  if (!removal.status.ok()) co_return removal.status;
  removed_++;
  ledger_.erase(candidate.copy.id);
  c_.log.info("image removed", {{"image", nameOfCopy(candidate.copy)},
                                {"id", candidate.copy.id},
                                {"reason", candidate.verdict.reason}});
  co_return base::Status();
}

base::Task<> Cleaner::trimBuildCache() {
  if (settings_.cleanupBuildCache == 0) co_return;
  // API 1.48 has renamed the parameter.
  const std::string size = std::to_string(settings_.cleanupBuildCache);
  base::HttpCall call = catalog::changeCall(
      "POST", "/build/prune?all=1&keep-storage=" + size + "&reserved-space=" + size);
  const catalog::NodeReply reply =
      co_await c_.nodeClient.call(catalog::NodeClient::here(), std::move(call));
  if (!reply.done && reply.status != 0)
    c_.log.warn("failed to trim the build cache", {{"reason", reply.why()}});
}

// A full disk must not keep a pass from making room.
base::Task<> Cleaner::saveLedger() {
  if (!differsMuch(ledger_, saved_)) co_return;
  Ledger written = ledger_;
  std::function<void()> write = [path = ledgerPath_, text = encodeLedger(written)] {
    base::writePrivateFile(path, text);
  };
  try {
    co_await base::runOffLoop(c_.loop, std::move(write));
    saved_ = std::move(written);
  } catch (const std::exception& error) {
    c_.log.debug("failed to store the origins of images", {{"reason", error.what()}});
  }
}

// Stacks with the same sources share an image, which outlives the names of the removed stacks.
base::Task<> Cleaner::removeUnusedNames() {
  const auto needed = needed_.namesOfServices();
  const Needs needs = needed_.ofServices();
  const base::Time now = c_.loop.now();
  std::map<std::string, base::Time> unused;
  std::vector<std::string> expired;
  for (const auto& [content, copy] : needed_.inventory()) {
    if (copy.node != c_.nodes.self() || !needs.contains(content)) continue;
    size_t left = copy.tags.size();  // the engine deletes an image with its last tag
    for (const std::string& tag : copy.tags) {
      if (!docker::isBuiltImage(tag) || needed.contains(tag) || isKeptName(tag, settings_))
        continue;
      unused[tag] = unusedNames_.contains(tag) ? unusedNames_.at(tag) : now;
      if (now - unused[tag] < graceOf(settings_) || left == 1) continue;
      expired.push_back(tag);
      left--;
    }
  }
  unusedNames_ = std::move(unused);
  for (const std::string& tag : expired) {
    if (needed_.namesOfServices().contains(tag)) continue;
    base::HttpCall call = catalog::changeCall("DELETE", "/images/" + base::encodeQueryValue(tag));
    const catalog::NodeReply reply = co_await c_.nodeClient.change(
        catalog::NodeClient::here(), std::move(call), docker::Effect::containers, "");
    if (reply.done) c_.log.info("unused name of an image removed", {{"image", tag}});
  }
}

// No registry has a built image, so one copy is too few. Tasks ask for it by its name, which a copy
// for another stack with the same sources does not have.
base::Task<> Cleaner::restoreCopies() {
  const auto needed = needed_.namesOfServices();
  const Inventory inventory = needed_.inventory();
  std::erase_if(postponedCopies_,
                [this](const auto& each) { return c_.loop.now() >= each.second; });
  std::map<std::string, size_t> copiesByTag;
  for (const auto& [content, copy] : inventory) {
    for (const std::string& tag : copy.tags) copiesByTag[tag]++;
  }
  for (const auto& [content, copy] : inventory) {
    if (copy.node != c_.nodes.self()) continue;
    for (const std::string& tag : copy.tags) {
      if (!docker::isBuiltImage(tag) || !needed.contains(tag) || copiesByTag[tag] > 1) continue;
      if (postponedCopies_.contains(tag)) continue;
      const base::Status copied = co_await base::statusOf(built_.restoreSecondCopy(tag));
      if (!copied.ok())
        c_.log.warn("a built image has only one copy", {{"image", tag}, {"reason", copied.why()}});
      if (base::reportsFullDisk(copied.why()))
        postponedCopies_[tag] = c_.loop.now() + copyAgainAfter;
    }
  }
}

// One image at a time, so that the other nodes can report their space before the next one.
base::Task<> Cleaner::handOverCopy() {
  if (c_.loop.now() < nextHandover_) co_return;
  const std::vector<Candidate> all = survey(settings_);
  for (const Candidate& each : all) {
    if (!each.verdict.awaitsCopies) continue;
    for (const std::string& tag : each.copy.tags) {
      try {
        const bool isCopied = co_await built_.copyToNodeWithRoom(tag);
        if (!isCopied) continue;
        nextHandover_ = c_.loop.now() + handOverEvery;
        controller_.wakeAt(nextHandover_);
      } catch (const std::exception& error) {
        nextHandover_ = c_.loop.now() + copyAgainAfter;
        c_.log.warn("failed to copy an image to a node with room",
                    {{"image", tag}, {"reason", error.what()}});
      }
      co_return;
    }
  }
}

base::Task<> Cleaner::reconcile() {
  const base::KeyedLock::Guard lock = co_await locks_.acquire("cleanup", "pass");
  if (!whyNotNow().empty()) co_return;
  bool needsRoom = co_await disk_.measure();
  if (needsRoom && !disk_.countsAsFull(c_.nodes.self())) controller_.wakeAfter(DiskUse::knownAfter);
  std::vector<Candidate> all = survey(settings_);
  std::erase_if(all,
                [](const Candidate& each) { return each.verdict.action == Verdict::Action::keep; });
  if (settings_.cleanupMode == Mode::off) all.clear();
  for (const Candidate& each : all) {
    if (each.verdict.action != Verdict::Action::remove && !needsRoom) continue;
    const base::Status removed = co_await remove(each, settings_);
    if (!removed.ok() && removed.code() != 409)
      c_.log.warn("failed to remove an image", {{"id", each.copy.id}, {"reason", removed.why()}});
    // Images share layers, so their sizes say little.
    if (needsRoom) needsRoom = co_await disk_.measure();
  }
  if (settings_.cleanupMode != Mode::off) {
    co_await removeUnusedNames();
    co_await trimBuildCache();
  }
  co_await saveLedger();
  co_await restoreCopies();
  if (needsRoom && settings_.cleanupMode != Mode::off) co_await handOverCopy();
}

base::Task<std::vector<api::CleanedImage>> Cleaner::runNow(bool isDryRun, bool takesAll) {
  const base::KeyedLock::Guard lock = co_await locks_.acquire("cleanup", "pass");
  co_await c_.publisher.published();
  if (const std::string why = whyNotNow(); !why.empty()) throw base::ApiError(503, why);
  CleanupSettings settings = settings_;
  if (takesAll) settings.cleanupMode = Mode::all;
  const std::vector<Candidate> all = survey(settings);
  std::vector<api::CleanedImage> report;
  for (const Candidate& each : all) {
    const catalog::NodeReply found = co_await c_.nodeClient.get(
        catalog::NodeClient::here(), "/images/" + each.copy.id + "/json");
    if (found.status == 404) continue;
    const bool stays = each.verdict.action == Verdict::Action::keep;
    api::CleanedImage line{"",
                           each.copy.id,
                           nameOfCopy(each.copy),
                           stays ? "keep" : "remove",
                           each.verdict.reason,
                           base::number(base::parseJson(found.body), "Size"),
                           each.usage.entry.lastUsed};
    if (!stays && !isDryRun) {
      const base::Status removed = co_await remove(each, settings);
      line.result = removed.ok() ? "removed" : removed.code() == 409 ? "keep" : "failed";
      if (!removed.ok()) line.reason = removed.why();
    }
    report.push_back(std::move(line));
  }
  if (!isDryRun) {
    co_await removeUnusedNames();
    co_await trimBuildCache();
  }
  co_return report;
}

}  // namespace cleanup
