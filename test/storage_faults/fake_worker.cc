#include "test/storage_faults/fake_worker.h"

#include <sstream>
#include <stdexcept>

#include "base/wall_clock.h"
#include "test/storage_faults/fake_replica.h"
#include "test/storage_faults/fake_restic.h"

namespace storage_faults {
namespace {

using base::milliseconds;
using replication::Frame;
using replication::FrameType;

uint64_t numberAfterWord(const std::string& command) {
  return std::stoull(command.substr(command.find(' ')));
}

std::string payloadOf(World& world, const Content& content) {
  world.streamed.push_back(content);
  return std::to_string(world.streamed.size() - 1);
}

std::string stateLine(const ReplicaState& state) {
  const int64_t now = base::unixTime<milliseconds>();
  return "state" + field("sequence", state.committed.sequence) +
         field("epoch", state.committed.epoch) + field("age", now - state.committed.capturedAtMs) +
         field("preparedSequence", state.prepared.sequence) +
         field("preparedEpoch", state.prepared.epoch) +
         field("preparedAge", now - state.prepared.capturedAtMs);
}

// The token of an index is the sequence number of its last commit.
base::Task<> sendChanges(Process& process) {
  Disks& disks = process.world.disks;
  const std::string tree = treeOf(process), work = process.resolve(process.text("work"));
  const std::string index = work + "/" + process.text("index");
  const bool keepsIndex = !process.text("index").empty();
  if (!disks.find(tree)) throw std::runtime_error("cannot open " + tree);

  const uint64_t token = keepsIndex ? disks.open(index).sequence : 0;
  co_await process.sendFrame(FrameType::hello, std::to_string(token));
  const std::string reply = co_await process.expectFrame(FrameType::index);
  Content sent = process.world.streamed.at(std::stoul(reply));
  co_await process.report("ready damaged=0");

  int64_t capturedAt = 0;
  for (bool isSpooled = false;;) {
    const std::string command = co_await process.expectFrame(FrameType::command);
    if (std::exchange(isSpooled, command == "capture"))
      co_await process.sendFrame(FrameType::operations, payloadOf(process.world, sent));
    if (command.starts_with("commit ")) {
      const uint64_t sequence = numberAfterWord(command);
      const std::string commit = std::to_string(sequence) + " " + std::to_string(capturedAt);
      co_await process.sendFrame(FrameType::commit, commit);
      if (keepsIndex) disks.open(index).sequence = disks.open(work).sequence = sequence;
      co_return co_await process.report("committed sent=1");
    }

    co_await process.step(std::string(command).append(" ").append(tree));
    capturedAt = base::unixTime<milliseconds>();
    const bool isChanged = std::exchange(sent, disks.contentOf(tree)) != disks.contentOf(tree);
    if (!isSpooled && process.number("estimate") == 0)
      co_await process.sendFrame(FrameType::operations, payloadOf(process.world, sent));
    const std::string word = isSpooled ? "captured" : "scanned";
    co_await process.report(word + field("changed", isChanged));
  }
}

base::Task<> receiveChanges(Process& process) {
  FakeReplica replica(process);
  replica.enterEpoch(process.number("epoch"));
  co_await process.report(stateLine(replica.state()));
  const std::string begin = co_await process.expectFrame(FrameType::command);
  replica.decide(numberAfterWord(begin));

  const std::string hello = co_await process.expectFrame(FrameType::hello);
  Commit commit = replica.state().committed;
  if (commit.sequence == 0 || commit.sequence != std::stoull(hello)) {
    co_await replica.applyCommitted(true);
    commit.content = replica.tree();
  }
  co_await process.sendFrame(FrameType::index, payloadOf(process.world, commit.content));

  Frame frame = co_await process.nextFrame();
  while (frame.type == FrameType::operations) {
    commit.content = process.world.streamed.at(std::stoul(frame.payload));
    co_await replica.addPass(commit.content);
    frame = co_await process.nextFrame();
  }
  std::istringstream(frame.payload) >> commit.sequence >> commit.capturedAtMs;
  co_await process.step("prepare");
  replica.prepare(std::move(commit));
  co_await process.report("prepared");

  co_await process.expectFrame(FrameType::command);
  co_await process.step("accept");
  replica.decide(UINT64_MAX);
  const FakeReplica::Applied applied = co_await replica.applyCommitted(false);
  co_await process.report("applied" +
                          field("postponed", applied == FakeReplica::Applied::postponed) +
                          field("modified", applied == FakeReplica::Applied::modified));
}

std::string describedLine(Disks& disks, const std::string& path) {
  const std::string config = "/config";
  if (path.ends_with(config)) {
    const Content parent = disks.contentOf(path.substr(0, path.size() - config.size()));
    return "described" + field("exists", parent.repository.has_value());
  }
  const Directory* found = disks.find(path);
  return "described" + field("exists", found != nullptr) +
         field("empty", disks.contentOf(path).isEmpty()) +
         field("identity", found ? found->identity : 0);
}

std::string examinedLine(Disks& disks, const std::string& path, const std::string& store) {
  const Directory* tree = disks.find(path);
  if (!tree) return "examined exists=0";
  return "examined exists=1 stable=1" + field("empty", tree->content.isEmpty()) +
         field("identity", tree->identity) + field("changed", tree->createdAt) +
         field("marked", disks.open(store).markedTree == tree->identity) +
         field("sequence", disks.open(store + "/index").sequence);
}

// Runs a command that needs no waiting, and returns its status line, if it has one.
std::string runSimpleCommand(Process& process) {
  Disks& disks = process.world.disks;
  const std::string &verb = process.verb, tree = treeOf(process);
  const std::string store = process.resolve(process.text("store"));
  const std::string path = process.resolve(process.text("path"));
  if (verb == "describe") return describedLine(disks, path);
  if (verb == "examine") return examinedLine(disks, tree, store);
  if (verb == "inspect") {
    const ReplicaState& state = disks.open(store).replica;
    return stateLine(isModified(disks, tree, state) ? ReplicaState() : state);
  }
  if (verb == "fence") {
    FakeReplica replica(process);
    replica.enterEpoch(process.number("epoch"));
    return stateLine(replica.state());
  }

  if (verb == "mark") {
    disks.open(store).markedTree = disks.find(tree) ? disks.find(tree)->identity : 0;
  } else if (verb == "clear") {
    const uint64_t identity = disks.open(path).identity;
    disks.remove(path);
    disks.open(path).identity = identity;
  } else if (verb == "rename") {
    const std::string from = process.resolve(process.text("from"));
    const std::string to = process.resolve(process.text("to"));
    if (!disks.find(from) || !disks.contentOf(to).isEmpty())
      throw std::runtime_error("cannot rename " + from);
    disks.rename(from, to);
  } else if (verb == "room" || verb == "sync") {
    if (!disks.find(path)) throw std::runtime_error("cannot open " + path);
  } else {
    throw std::logic_error("the fake worker lacks the command " + verb);
  }
  return {};
}

base::Task<uint64_t> runWorkerCommand(Process& process) {
  const std::string &verb = process.verb, volume = process.resolve(process.text("volume"));
  const uint64_t epoch = process.number("epoch");
  co_await process.step("begin");
  if (verb == "run") co_return co_await runFakeRestic(process);

  if (verb == "send") {
    co_await sendChanges(process);
  } else if (verb == "receive") {
    co_await receiveChanges(process);
  } else if (verb == "seal") {
    FakeReplica replica(process);
    const bool isUsable = co_await replica.seal(epoch, process.number("sequence"));
    co_await process.report("sealed" + field("usable", isUsable));
  } else if (verb == "promote") {
    FakeReplica replica(process);
    const bool hasFiles = co_await replica.promote(epoch, volume);
    co_await process.report("promoted" + field("lost", !hasFiles));
  } else if (verb == "adopt") {
    FakeReplica replica(process);
    replica.enterEpoch(std::max(epoch, replica.state().epoch));
    Commit commit;
    commit.sequence = process.number("sequence");
    commit.capturedAtMs =
        base::unixTime<milliseconds>() - static_cast<int64_t>(process.number("age"));
    co_await replica.adopt(volume, std::move(commit));
  } else if (verb == "discard") {
    FakeReplica replica(process);
    co_await replica.discard();
  } else if (const std::string line = runSimpleCommand(process); !line.empty()) {
    co_await process.report(line);
  }
  co_return 0;
}

}  // namespace

base::Task<> runFakeWorker(Process& process) {
  std::string error;
  try {
    const uint64_t status = co_await runWorkerCommand(process);
    co_await process.report("exit" + field("status", status));
  } catch (const Killed&) {
    process.world.trace(process.host + ":   " + process.verb + " is killed");
  } catch (const std::runtime_error& failure) {
    error = failure.what();
  }
  if (error.empty()) co_return;
  process.world.trace(process.host + ":   " + process.verb + ": @error " + error);
  co_await process.printError("@error " + error);
}

}  // namespace storage_faults
