// Creates and erases objects in a cluster of three members, each with its own SQLite store, and
// prints memory and disk use as a Markdown table. Messages are delivered in memory and the clock is
// virtual: 100 objects are created and erased per second.
//
// usage: drover-bench-tombstones DIRECTORY [COUNT]

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/agent/store.h"
#include "cluster/ca/draw.h"
#include "cluster/objects/object_wire.h"
#include "cluster/objects/objects.h"
#include "cluster/wire.pb.h"

namespace {

using namespace cluster;

struct Letter {
  NodeId from, to;
  wire::Message message;
};

struct Site : Network, ObjectListener, ObjectStore {
  Site(const std::string& path, std::deque<Letter>& queue)
      : directory(path), store(path), letters(queue) {}
  void datagram(const Receiver& to, wire::Message message) override {
    stream(to.id, std::move(message));
  }
  void stream(const NodeId& to, wire::Message message) override {
    letters.push_back({id, to, std::move(message)});
  }
  void objectChanged(const std::string&, const ObjectVersion&) override {}
  bool keep(const Slots& slots) override {
    Store::Objects rows;
    for (const auto& [key, slot] : slots) rows[key] = slot.isEmpty() ? "" : encodeSlot(key, slot);
    store.saveObjects(rows);
    return true;
  }

  std::string directory;
  Store store;
  std::deque<Letter>& letters;
  NodeId id = drawNodeId();
  Objects objects{id, ObjectOptions(), drawSeed(), *this, *this};
};

class Cluster {
 public:
  explicit Cluster(const std::string& directory) {
    Objects::Members members;
    for (const char* name : {"/1", "/2", "/3"}) {
      sites_.push_back(std::make_unique<Site>(directory + name, letters_));
      members.counting.insert(sites_.back()->id);
      members.living[sites_.back()->id];
    }
    for (const auto& site : sites_) {
      site->objects.start(now_, {}, site.get());
      site->objects.setMembers(now_, members);
    }
    sites_[0]->objects.found();
    for (int i = 0; i < 1'000; i++) step();
  }

  // Returns false if the create or the erase fails.
  bool createAndErase(size_t number) {
    Objects& objects = sites_[number % sites_.size()]->objects;
    std::string key = "network/" + std::string(drawNodeId().text());
    std::optional<EditResult> result;
    auto succeeds = [&] {
      do step();
      while (!result);
      return std::exchange(result, std::nullopt)->verdict == EditResult::Verdict::done;
    };
    auto done = [&result](const EditResult& outcome) { result = outcome; };
    objects.create(now_, key, std::string(500, 'v'), false, done);
    if (!succeeds()) return false;
    objects.erase(now_, key, 1, done);
    return succeeds();
  }

  void print(size_t count) const {
    long pages = 0;
    std::ifstream("/proc/self/statm") >> pages >> pages;
    uintmax_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(sites_[0]->directory))
      bytes += file.file_size();
    std::printf("| %zu | %zu | %ld KiB | %ju KiB |\n", count,
                sites_[0]->objects.tombstones().stored, pages * sysconf(_SC_PAGESIZE) / 1024,
                bytes / 1024);
    std::fflush(stdout);
  }

 private:
  void step() {
    now_ += Time(5);
    for (const auto& site : sites_) {
      if (site->objects.nextTick() <= now_) site->objects.tick(now_);
    }
    for (; !letters_.empty(); letters_.pop_front()) {
      const Letter& letter = letters_.front();
      for (const auto& site : sites_) {
        if (site->id == letter.to) site->objects.receive(now_, letter.from, letter.message);
      }
    }
  }

  Time now_{0};
  std::deque<Letter> letters_;
  std::vector<std::unique_ptr<Site>> sites_;
};

}  // namespace

int main(int count, char** arguments) {
  if (count < 2) {
    std::fputs("usage: drover-bench-tombstones DIRECTORY [COUNT]\n", stderr);
    return 2;
  }
  size_t total = count > 2 ? std::strtoul(arguments[2], nullptr, 10) : 300'000;
  Cluster cluster(arguments[1]);
  std::puts("| Created and erased | Tombstones | Resident memory | State directory |");
  std::puts("|---|---|---|---|");
  for (size_t number = 1; number <= total; number++) {
    if (!cluster.createAndErase(number)) {
      std::fprintf(stderr, "object %zu could not be created and erased\n", number);
      return 1;
    }
    if (number == 10'000 || number % 50'000 == 0 || number == total) cluster.print(number);
  }
  return 0;
}
