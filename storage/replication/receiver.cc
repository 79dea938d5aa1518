#include "storage/replication/receiver.h"

#include "storage/replication/scan.h"

namespace replication {
namespace {

void answerGreeting(const Channel& channel, Replica& replica) {
  const std::string hello = expectFrame(channel.in, FrameType::hello);
  PayloadReader reader(hello);
  Index index;
  index.seed = reader.number();
  const uint64_t token = reader.number();
  if (token != 0 && token == replica.state().committed.token) {
    writeFrame(channel.out, FrameType::current);
    return;
  }
  replica.applyCommitted(true);
  index.token = replica.state().committed.token;
  BatchWriter unused([](std::string_view) {});
  Scan scan(index, unused, {.isCapture = true, .excluded = replica.excluded});
  scan.run(replica.tree());
  scan.markOutsideLinks();
  writeIndex(channel.out, index, false);
}

void storePasses(const Channel& channel, Replica& replica) {
  Frame frame = nextFrame(channel.in);
  for (; frame.type != FrameType::commit; frame = nextFrame(channel.in)) {
    if (frame.type == FrameType::operations) {
      replica.addBatch(frame.payload);
    } else if (frame.type == FrameType::end) {
      replica.endPass();
    } else {
      throwMalformed("unexpected frame");
    }
  }
  PayloadReader reader(frame.payload);
  Commit commit;
  commit.token = reader.number();
  commit.sequence = reader.number();
  commit.captured = Moment::ago(reader.number());
  replica.prepare(commit);
}

}  // namespace

void reportState(const Channel& channel, const ReplicaState& state) {
  channel.report("state", {{"sequence", state.committed.sequence},
                           {"epoch", state.committed.epoch},
                           {"age", state.committed.captured.age()},
                           {"preparedSequence", state.prepared.sequence},
                           {"preparedEpoch", state.prepared.epoch},
                           {"preparedAge", state.prepared.captured.age()}});
}

void receive(const Channel& channel, Replica& replica, uint64_t epoch) {
  replica.enterEpoch(epoch);
  reportState(channel, replica.state());
  const auto [word, sequence] = channel.nextCommand();
  if (word != "begin") throwMalformed("unknown command");
  replica.decide(sequence);
  answerGreeting(channel, replica);
  storePasses(channel, replica);
  channel.report("prepared");
  if (channel.nextCommand().first != "apply") throwMalformed("unknown command");
  replica.decide(UINT64_MAX);
  const Replica::Applied applied = replica.applyCommitted(false);
  channel.report("applied", {{"postponed", applied == Replica::Applied::postponed},
                             {"modified", applied == Replica::Applied::modified}});
}

}  // namespace replication
