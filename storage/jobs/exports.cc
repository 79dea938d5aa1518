#include "storage/jobs/exports.h"

#include <filesystem>

#include "storage/worker/worker_image.h"

namespace storage {
namespace {

// Returns it without "." and "..", and without a slash at either end.
std::string plainPath(const std::string& path) {
  std::string plain = std::filesystem::path("/" + path).lexically_normal().relative_path();
  if (plain.ends_with('/')) plain.pop_back();
  return plain;
}

base::Task<> requireTarAndRoom(Site& site, Worker worker, uint64_t bytes) {
  const Report tar =
      co_await runProgram(worker, words("describe", std::string("path=") + tarPath), "described");
  if (!tar["exists"]) throw std::runtime_error("node " + worker.node.name + " has no GNU tar");
  co_await runProgram(worker, words("room", std::string("path=") + livePath,
                                    "bytes=" + std::to_string(bytes), site.workers.minFree()));
}

base::Task<> runTar(Worker worker, std::string path, Exec::Sink sink) {
  // The members are named as restic names them, without "./".
  Arguments command =
      words("run", std::string("directory=") + livePath, "--", tarPath, "--create", "--file=-",
            "--format=posix", "--numeric-owner", "--xattrs", "--xattrs-include=*", "--no-unquote",
            R"(--transform=s,^\./\(.\),\1,S)", "--", path.empty() ? "." : path);
  const std::unique_ptr<Exec> exec = co_await startProgram(std::move(worker), std::move(command));
  exec->readInto(std::move(sink));
  co_await exec->command("start");
  co_await exec->expect("started");
  const Report exit = co_await exec->expect("exit");
  if (exit["status"] != 0) throw std::runtime_error("tar failed: " + exec->messages());
}

// The worker has a scratch volume at livePath.
base::Task<OpenSource> openWithScratch(Site& site, RestoreSource source) {
  JobNeeds needs{.store = newScratchId(), .volume = workerName(newScratchId())};
  if (source.snapshot.onNodes.empty())
    co_return co_await openSource(site, std::move(source), needs);
  auto place = source.snapshot.onNodes.find(site.peers.self());
  if (place == source.snapshot.onNodes.end()) place = source.snapshot.onNodes.begin();
  needs.store = source.volume.id;
  Repository repository = co_await Repository::inJob(site.workers, place->first, needs);
  co_return OpenSource{std::move(repository), place->second};
}

}  // namespace

// restic's own archive lacks the root's owner and mode, hard links and FIFOs, so the files are
// restored first. On a full disk, that archive is still better than none.
base::Task<> exportSnapshot(Site& site, RestoreSource source, std::string path, Exec::Sink sink) {
  path = plainPath(path);
  if (source.volume.isDump()) {
    if (!path.empty()) throw base::ApiError(400, "a dump has no paths");
    const JobNeeds needs;
    OpenSource dump = co_await openSource(site, std::move(source), needs);
    co_return co_await dump.repository.readDump(dump.resticId, std::move(sink));
  }
  OpenSource open = co_await openWithScratch(site, source);
  bool isDirectory = path.empty();
  if (!isDirectory) isDirectory = co_await open.repository.hasDirectory(open.resticId, path);
  std::string obstacle;
  if (isDirectory)
    obstacle =
        co_await errorOf(requireTarAndRoom(site, open.repository.worker(), source.snapshot.size));
  if (!obstacle.empty())
    site.context.log.warn(
        "exporting a snapshot without hard links, FIFOs and the owner of its root",
        {{"volume", source.volume.name}, {"reason", obstacle}});
  if (!isDirectory || !obstacle.empty())
    co_return co_await open.repository.dump(open.resticId, path, std::move(sink));
  co_await open.repository.restore(open.resticId, "/data", nullptr, path);
  co_await runTar(open.repository.worker(), path, std::move(sink));
}

}  // namespace storage
