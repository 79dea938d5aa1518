#include "storage/replication/sender.h"

#include <fcntl.h>
#include <sys/random.h>

#include <cstdio>
#include <fstream>
#include <optional>
#include <stdexcept>

#include "storage/replication/home.h"
#include "storage/replication/replica_state.h"

namespace replication {
namespace {

uint64_t randomNumber() {
  uint64_t number = 0;
  require(::getrandom(&number, sizeof number, 0), "get a random number");
  return number | 1;
}

class Sender {
 public:
  Sender(const Channel& channel, const SendOptions& options)
      : channel_(channel),
        options_(options),
        tree_(openDirectory(options.tree)),
        work_(createDirectory(options.workDirectory)),
        out_([this](std::string_view batch) { output(batch); }) {}

  void run() {
    greet();
    for (;;) {
      const auto [word, number] = channel_.nextCommand();
      sendCapture();
      if (word == "commit") return commit(number);
      if (word != "scan" && word != "capture") throwMalformed("unknown command");
      runPass(word == "capture");
    }
  }

 private:
  void greet() {
    loadIndex();
    std::string hello;
    appendNumber(hello, index_.seed);
    appendNumber(hello, options_.verifies ? 0 : index_.token);
    writeFrame(channel_.out, FrameType::hello, hello);
    const Frame reply = nextFrame(channel_.in);
    uint64_t damaged = 0;
    if (reply.type != FrameType::current) {
      if (!options_.verifies) index_.root = {};
      Index actual = readIndex(channel_.in, reply.payload);
      if (options_.verifies && actual.token != 0 && actual.token == index_.token)
        damaged = countDifferences(index_.root, actual.root);
      index_ = std::move(actual);
      needsToken_ = true;
    }
    channel_.report("ready", {{"damaged", damaged}});
  }

  void loadIndex() {
    index_.seed = randomNumber();
    const base::Fd file(::openat(work_.get(), options_.indexName.c_str(), O_RDONLY | O_CLOEXEC));
    try {
      if (file) index_ = readIndex(file.get(), expectFrame(file.get(), FrameType::index));
    } catch (const std::runtime_error&) {
      index_.token = 0;  // the replica sends a new index
    }
  }

  // It is not synced to disk: an older or a damaged index only costs a comparison.
  void saveIndex() {
    const std::string temporary = options_.indexName + ".new";
    const base::Fd file(
        ::openat(work_.get(), temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (!file) throwErrno("write the index");
    writeIndex(file.get(), index_, true);
    require(::renameat(work_.get(), temporary.c_str(), work_.get(), options_.indexName.c_str()),
            "replace the index");
  }

  void runPass(bool isCapture) {
    ScanOptions options = options_.scan;
    options.isCapture = isCapture;
    if (isCapture) {
      options.cloneDirectory = work_.get();
      spool_ = base::Fd(::openat(work_.get(), ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
      if (!spool_) throwErrno("create a spool file");
    }
    captured_ = Moment::ago(0);
    const uint64_t operations = out_.count(), bytes = sentBytes_;
    const ScanResult result = scan_.emplace(index_, out_, options).run(tree_.get());
    if (!isCapture) endPass();
    const uint64_t changed = result.changed + result.skipped + out_.count() - operations;
    isIndexChanged_ = isIndexChanged_ || changed > 0 || result.examined > 0;
    channel_.report(isCapture ? "captured" : "scanned", {{"changed", changed},
                                                         {"suspects", result.suspects},
                                                         {"suspectBytes", result.suspectBytes},
                                                         {"readBytes", result.readBytes},
                                                         {"skipped", result.skipped},
                                                         {"clones", result.clones},
                                                         {"sent", sentBytes_ - bytes}});
  }

  void output(std::string_view batch) {
    if (options_.estimates) {
      sentBytes_ += batch.size();
    } else if (spool_) {
      requireFreeSpace(spool_.get(), options_.minFree, batch.size());
      writeFrame(spool_.get(), FrameType::operations, batch);
    } else {
      sentBytes_ += writeFrame(channel_.out, FrameType::operations, compress(batch));
    }
  }

  void sendCapture() {
    if (!spool_) return;
    const base::Fd spool = std::exchange(spool_, {});
    require(::lseek(spool.get(), 0, SEEK_SET), "rewind the spool file");
    while (const std::optional<Frame> frame = readFrame(spool.get())) output(frame->payload);
    endPass();
  }

  void endPass() {
    scan_->finish();
    scan_.reset();
    hasPass_ = true;
    writeFrame(channel_.out, FrameType::end);
  }

  void commit(uint64_t sequence) {
    if (!hasPass_) throwMalformed("a commit needs a pass");
    if (needsToken_ || out_.count() > 0) index_.token = randomNumber();
    std::string payload;
    for (uint64_t each : {index_.token, sequence, captured_.age()}) appendNumber(payload, each);
    writeFrame(channel_.out, FrameType::commit, payload);
    if (!options_.indexName.empty() && (needsToken_ || isIndexChanged_ || out_.count() > 0))
      saveIndex();
    if (!options_.indexName.empty())
      std::ofstream(options_.workDirectory + "/" + sequenceFileName) << sequence << "\n";
    channel_.report("committed", {{"sent", sentBytes_}});
  }

  const Channel& channel_;
  const SendOptions& options_;
  const base::Fd tree_, work_;
  Index index_;
  bool hasPass_ = false, needsToken_ = false, isIndexChanged_ = false;
  BatchWriter out_;
  std::optional<Scan> scan_;
  base::Fd spool_;  // open from a capture until it is sent
  Moment captured_;
  uint64_t sentBytes_ = 0;
};

}  // namespace

void send(const Channel& channel, const SendOptions& options) {
  Sender(channel, options).run();
}

}  // namespace replication
