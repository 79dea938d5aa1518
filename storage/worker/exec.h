#pragma once

// A process that runs by exec in a container on any node. Destroying it closes the process's stdin,
// which ends a drover-volume. Failures throw std::runtime_error with the node's name.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/catalog/node_client.h"
#include "storage/worker/exec_output.h"

namespace storage {

using Arguments = std::vector<std::string>;

// A container in which processes can run.
struct Worker {
  catalog::NodeClient client;
  cluster::Node node;
  std::string container;
};

class Exec {
 public:
  static base::Task<std::unique_ptr<Exec>> start(Worker worker, Arguments command);
  Exec(Worker worker, std::string id, std::unique_ptr<base::HttpConnection> connection);

  // Starts to read the output. `sink` gets stdout, which is dropped without one.
  using Sink = std::function<base::Task<>(std::string bytes)>;
  void readInto(Sink sink);
  // The same for another program than drover-volume, whose stderr has no status lines.
  void readForeign(Sink sink);
  void ignoreOutput() { readForeign(nullptr); }
  // Stops that. The sink is no longer used afterwards.
  void stopReading() { reader_.cancelAll(); }

  base::Task<> write(std::string bytes);
  base::Task<> command(const std::string& text);

  // Waits for the next status line, which must be `word`.
  base::Task<Report> expect(std::string word);
  // Waits for the end of the output, and leaves stdin open.
  base::Task<> outputEnded();
  // For other programs than drover-volume: waits for the end, and returns the exit status.
  base::Task<uint64_t> exitStatus();

  // Makes every wait fail, now or after `limit`.
  void fail(const std::string& why);
  void failAfter(base::milliseconds limit, std::string why);
  void failAfterRetries(size_t count) { maxRetries_ = count; }
  // Calls `listener` as soon as a drover-volume fails, also while nothing waits for it.
  void onFailure(std::function<void(const std::string&)> listener) {
    onFailure_ = std::move(listener);
  }
  const std::string& messages() const { return output_.messages; }
  const std::string& stderrEnd() const { return output_.stderrEnd; }
  const std::set<std::string>& corruptPacks() const { return output_.corruptPacks; }

 private:
  base::Task<> read(Sink sink);
  base::Task<> pump(const Sink& sink);
  std::string whyEnded() const;
  void failHere(const std::string& why) { fail("node " + worker_.node.name + ": " + why); }

  Worker worker_;
  base::Loop& loop_;
  std::string id_;
  std::unique_ptr<base::HttpConnection> connection_;
  ExecOutput output_;
  std::string failure_;
  bool hasEnded_ = false;
  size_t maxRetries_ = SIZE_MAX;
  std::function<void(const std::string&)> onFailure_;
  base::Event changed_;
  base::Timer deadline_;
  base::Scope reader_;
};

// Starts `drover-volume ARGUMENTS`.
base::Task<std::unique_ptr<Exec>> startProgram(Worker worker, Arguments arguments);
// Runs it to its end, and returns the status line `word` unless that is empty.
base::Task<Report> runProgram(Worker worker, Arguments arguments, std::string word = {});

// Returns its arguments as a list. An awaited call cannot have a braced list.
template <class... Texts>
Arguments words(Texts... texts) {
  return {std::string(std::move(texts))...};
}

// Throws unless the request succeeded. `action` completes "cannot ...".
void requireDone(const catalog::NodeReply& reply, const std::string& action);

}  // namespace storage
