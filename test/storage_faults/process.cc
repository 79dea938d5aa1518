#include "test/storage_faults/process.h"

#include <algorithm>
#include <array>
#include <stdexcept>

namespace storage_faults {

using replication::Frame;
using replication::FrameType;

Process::Process(World& world, std::vector<Process*>& table, base::Stream& stream, std::string host,
                 std::string container, Mounts mounts, const std::vector<std::string>& command)
    : world(world),
      host(std::move(host)),
      container(std::move(container)),
      verb(command.at(1)),
      table_(table),
      stream_(stream),
      mounts_(std::move(mounts)) {
  const auto separator = std::ranges::find(command, "--");
  if (separator != command.end()) program.assign(separator + 1, command.end());
  for (auto word = command.begin() + 2; word != separator; ++word)
    arguments_[word->substr(0, word->find('='))] = word->substr(word->find('=') + 1);
  table_.push_back(this);
}

std::string Process::text(const std::string& argument) const {
  return arguments_.contains(argument) ? arguments_.at(argument) : "";
}

uint64_t Process::number(const std::string& argument) const {
  return std::strtoull(text(argument).c_str(), nullptr, 10);
}

std::string Process::resolve(const std::string& path) const {
  for (const auto& [target, source] : mounts_) {
    if (isWithin(path, target)) return source + path.substr(target.size());
  }
  return host + "/containers/" + container + path;
}

base::Task<> Process::step(std::string what) {
  const std::string name = program.empty() ? verb : "restic " + program.at(1);
  const Fault fault = co_await world.step(host, "  " + name + ": " + what);
  if (isKilled_ || fault == Fault::lostResponse) throw Killed();
  if (fault == Fault::error) throw std::runtime_error("injected I/O error");
}

void Process::kill() {
  isKilled_ = true;
  locks_.clear();
  stream_.cancel("killed");
}

bool Process::tryLock(const std::string& name) {
  if (isKilled_) throw Killed();
  for (const Process* other : table_) {
    if (other != this && other->locks_.contains(name)) return false;
  }
  locks_.insert(name);
  return true;
}

base::Task<> Process::lock(std::string name) {
  while (!tryLock(name)) co_await base::sleepFor(world.loop, base::milliseconds(50));
}

void Process::seize(const std::string& name) {
  for (Process* other : table_) {
    if (other != this && other->locks_.contains(name)) other->kill();
  }
  tryLock(name);
}

base::Task<Frame> Process::nextFrame() {
  constexpr size_t headSize = 5;
  for (;;) {
    size_t size = 0;
    for (size_t i = headSize - 1; i > 0 && input_.size() >= headSize; i--)
      size = size << 8 | static_cast<uint8_t>(input_[i]);
    if (input_.size() >= headSize + size) {
      Frame frame{static_cast<FrameType>(input_[0]), input_.substr(headSize, size)};
      input_.erase(0, headSize + size);
      co_return frame;
    }

    std::array<char, 4096> buffer{};
    const size_t got = co_await stream_.read(buffer);
    if (isKilled_) throw Killed();
    if (got == 0) throw std::runtime_error("the change stream ended early");
    input_.append(buffer.data(), got);
  }
}

base::Task<std::string> Process::expectFrame(FrameType type) {
  Frame frame = co_await nextFrame();
  if (frame.type != type) throw std::logic_error(verb + " has received an unexpected frame");
  co_return std::move(frame.payload);
}

bool Process::hasInputEnded() {
  std::array<char, 1> buffer{};
  return stream_.tryRead(buffer) == 0U;
}

base::Task<> Process::sendFrame(FrameType type, std::string payload) {
  return print(replication::encodeFrame(type, payload));
}

base::Task<> Process::report(std::string line) {
  co_await step("@" + line);
  co_await printError("@" + line);
}

base::Task<> Process::write(char descriptor, std::string bytes) {
  std::string frame{descriptor, 0, 0, 0};
  for (int shift = 24; shift >= 0; shift -= 8) frame += static_cast<char>(bytes.size() >> shift);
  frame += bytes;
  co_await stream_.write(frame);
}

}  // namespace storage_faults
