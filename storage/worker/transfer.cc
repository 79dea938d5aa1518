#include "storage/worker/transfer.h"

#include "storage/worker/waiting.h"

namespace storage {

ReplicaReport replicaReportOf(const Report& state) {
  auto age = [&](const char* name) { return milliseconds(state[name] & INT64_MAX >> 8); };
  return {{state["sequence"], state["epoch"], age("age")},
          {state["preparedSequence"], state["preparedEpoch"], age("preparedAge")}};
}

Transfer::Transfer(End sender, End receiver, Progress progress)
    : from_(std::move(sender)), to_(std::move(receiver)), progress_(std::move(progress)) {}

// Each may be waiting to write to the other.
Transfer::~Transfer() {
  if (sender_) sender_->stopReading();
  if (receiver_) receiver_->stopReading();
}

base::Task<> Transfer::startProcess(const End& end, std::string command,
                                    std::unique_ptr<Exec>& process) {
  Arguments arguments = end.arguments;
  arguments.insert(arguments.begin(), std::move(command));
  process = co_await startProgram(end.worker, std::move(arguments));
}

base::Task<> Transfer::open() {
  std::vector<base::Task<>> starts;
  starts.push_back(startProcess(from_, "send", sender_));
  starts.push_back(startProcess(to_, "receive", receiver_));
  co_await runAll(std::move(starts));
  sender_->onFailure([this](const std::string& why) { receiver_->fail(why); });
  receiver_->onFailure([this](const std::string& why) { sender_->fail(why); });
  receiver_->readInto([this](std::string bytes) { return sender_->write(std::move(bytes)); });
  const Report state = co_await receiver_->expect("state");
  replica = replicaReportOf(state);
}

base::Task<> Transfer::begin(uint64_t sequence) {
  co_await receiver_->command("begin " + std::to_string(sequence));
  sender_->readInto([this](std::string bytes) { return forward(std::move(bytes)); });
  ready = co_await sender_->expect("ready");
}

base::Task<> Transfer::forward(std::string bytes) {
  constexpr int reportShift = 26;  // every 64 MiB
  const uint64_t before = std::exchange(forwarded_, forwarded_ + bytes.size());
  if (progress_ && before >> reportShift != forwarded_ >> reportShift)
    progress_("Sent " + std::to_string(forwarded_ >> 20) + " MiB to node " + to_.worker.node.name);
  return receiver_->write(std::move(bytes));
}

base::Task<> Transfer::scan() {
  co_await sender_->command("scan");
  lastPass = co_await sender_->expect("scanned");
}

base::Task<> Transfer::capture() {
  co_await sender_->command("capture");
  lastPass = co_await sender_->expect("captured");
}

base::Task<> Transfer::prepare(uint64_t sequence) {
  co_await sender_->command("commit " + std::to_string(sequence));
  committed = co_await sender_->expect("committed");
  co_await receiver_->expect("prepared");
}

base::Task<> Transfer::apply() {
  co_await receiver_->command("apply");
  applied = co_await receiver_->expect("applied");
}

base::Task<> Transfer::copy() {
  co_await open();
  co_await begin(0);
  co_await scan();
  co_await prepare(1);
  co_await apply();
}

base::Task<uint64_t> Transfer::estimate() {
  from_.arguments.emplace_back("estimate=1");
  co_await open();
  co_await begin(0);
  co_await scan();
  co_return lastPass["sent"];
}

}  // namespace storage
