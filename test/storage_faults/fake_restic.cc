#include "test/storage_faults/fake_restic.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <stdexcept>

#include "base/json.h"
#include "test/storage_faults/fake_replica.h"

namespace storage_faults {
namespace {

using SavedSnapshots = std::vector<SavedSnapshot>;
constexpr uint64_t resticFailed = 1, resticFoundNoRepository = 10;
constexpr std::array<std::string_view, 5> withoutEffect{"cat", "check", "list", "prune", "unlock"};

// Returns the value of "--NAME=VALUE" or "--NAME VALUE".
std::string resticOption(const Process& process, const std::string& name) {
  for (auto word = process.program.begin(); word != process.program.end(); ++word) {
    if (*word == name) return *(word + 1);
    if (word->starts_with(name + "=")) return word->substr(name.size() + 1);
  }
  return {};
}

bool isArgument(const Process& process, const SavedSnapshot& snapshot) {
  return std::ranges::contains(process.program, snapshot.resticId);
}

std::string newResticId(World& world) {
  return "r" + std::to_string(world.draw(UINT64_MAX));
}

std::string listedSnapshots(const SavedSnapshots& snapshots) {
  base::JsonWriter json;
  json.list();
  for (const SavedSnapshot& each : snapshots)
    json.object().member("id", each.resticId).members("tags", each.tags).endObject();
  return json.endList().text();
}

uint64_t resticBackup(Process& process, SavedSnapshots& snapshots) {
  SavedSnapshot snapshot{newResticId(process.world), {}, {}};
  if (process.program.at(2) == "volume") {
    const Directory* tree =
        process.world.disks.find(process.resolve(process.text("directory") + "/volume"));
    if (!tree) return resticFailed;
    snapshot.files = tree->content.files;
  }
  std::istringstream tags(resticOption(process, "--tag"));
  for (std::string tag; std::getline(tags, tag, ',');) snapshot.tags.push_back(tag);

  process.world.trace(process.host + ":   saved write " + std::to_string(snapshot.files.write) +
                      " as " + tags.str());
  process.world.ledger.noteSnapshot(snapshot);
  snapshots.push_back(std::move(snapshot));
  return 0;
}

// Like restic, it skips a snapshot that the source lacks or the destination has.
uint64_t resticCopy(Process& process, SavedSnapshots& snapshots) {
  const Content source =
      process.world.disks.contentOf(process.resolve(resticOption(process, "--from-repo")));
  if (!source.repository) return resticFoundNoRepository;
  for (const SavedSnapshot& each : *source.repository) {
    if (isArgument(process, each) &&
        !std::ranges::contains(snapshots, each.tags, &SavedSnapshot::tags))
      snapshots.push_back({newResticId(process.world), each.tags, each.files});
  }
  return 0;
}

base::Task<uint64_t> resticRestore(Process& process, SavedSnapshots snapshots) {
  const auto found = std::ranges::find(snapshots, process.program.at(2), &SavedSnapshot::resticId);
  if (found == snapshots.end()) co_return resticFailed;
  const std::string path = process.resolve(resticOption(process, "--target") + "/volume");
  process.world.disks.open(path).content.files.isPartial = true;
  co_await process.step("write to " + path);
  process.world.disks.open(path).content.files = found->files;
  co_return 0;
}

base::Task<uint64_t> runResticCommand(Process& process, std::string path) {
  const std::string& command = process.program.at(1);
  const bool exists = process.world.disks.contentOf(path).repository.has_value();
  if (command == "init") {
    if (exists) co_return resticFailed;
    process.world.disks.open(path).content.repository.emplace();
    co_return 0;
  }
  if (!exists) co_return resticFoundNoRepository;

  SavedSnapshots& snapshots = *process.world.disks.open(path).content.repository;
  if (command == "backup") co_return resticBackup(process, snapshots);
  if (command == "copy") co_return resticCopy(process, snapshots);
  if (command == "restore") co_return co_await resticRestore(process, snapshots);
  if (command == "snapshots") {
    co_await process.print(listedSnapshots(snapshots));
  } else if (command == "forget") {
    std::erase_if(snapshots, [&](const SavedSnapshot& each) { return isArgument(process, each); });
  } else if (!std::ranges::contains(withoutEffect, command)) {
    throw std::logic_error("the fake restic lacks the command " + command);
  }
  co_return 0;
}

}  // namespace

base::Task<uint64_t> runFakeRestic(Process& process) {
  const std::string variable = "RESTIC_REPOSITORY=";
  std::string repository;
  for (std::string text; text != "start";) {
    text = co_await process.expectFrame(replication::FrameType::command);
    if (text.starts_with(variable)) repository = process.resolve(text.substr(variable.size()));
  }
  if (const std::string given = resticOption(process, "--repo"); !given.empty())
    repository = process.resolve(given);

  const bool readsTree = process.number("readsTree") != 0;
  if (readsTree) co_await process.lock(treeLockOf(process));
  if (readsTree &&
      process.world.disks.open(process.resolve(process.text("store"))).replica.isApplying)
    throw std::runtime_error("the replica is partly updated; the next sync completes it");
  co_await process.report("started");

  // Some backups take long enough for a sync or a move to overtake them.
  if (readsTree && process.world.draw(4) == 0)
    co_await base::sleepFor(process.world.loop, base::milliseconds(process.world.draw(4000)));
  co_await process.step(repository);
  if (process.hasInputEnded()) throw std::runtime_error("the job was canceled");
  co_return co_await runResticCommand(process, repository);
}

}  // namespace storage_faults
