// drover-volume, the program in the storage workers. droverd runs it with
//
//   drover-volume COMMAND [NAME=VALUE]... [-- PROGRAM ARGUMENT...]
//
// Its last status line is "@exit status=N" or "@error MESSAGE".

#include <fcntl.h>
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>

#include "storage/replication/home.h"
#include "storage/replication/locate.h"
#include "storage/replication/receiver.h"
#include "storage/replication/sender.h"
#include "storage/replication/supervisor.h"

namespace replication {
namespace {

struct Arguments {
  std::map<std::string, std::string> values;
  std::vector<std::string> program;

  std::string text(const std::string& name) const {
    return values.contains(name) ? values.at(name) : "";
  }
  uint64_t number(const std::string& name) const {
    return std::strtoull(text(name).c_str(), nullptr, 10);
  }
  std::string tree() const {
    return values.contains("tree") ? text("tree") : text("store") + "/volume";
  }
  Replica replica() const { return {text("store"), tree(), number("minFree")}; }
};

Arguments parseArguments(std::span<char*> words) {
  Arguments arguments;
  for (auto word = words.begin(); word != words.end(); ++word) {
    const std::string text = *word;
    if (text == "--") {
      arguments.program.assign(word + 1, words.end());
      break;
    }
    const size_t equals = text.find('=');
    arguments.values[text.substr(0, equals)] = text.substr(equals + 1);
  }
  return arguments;
}

// Process 1 of a worker. With a limit, it exits after that many seconds without another process.
void idle(uint64_t limit) {
  std::signal(SIGTERM, [](int) { ::_exit(0); });
  std::signal(SIGCHLD, SIG_IGN);
  if (limit == 0) {
    for (;;) ::pause();
  }
  for (uint64_t unused = 0; unused < limit * 10; unused++) {
    ::usleep(100'000);
    const std::vector<std::string> names = listDirectory(openDirectory("/proc").get());
    auto isProcess = [](const std::string& name) { return name[0] >= '0' && name[0] <= '9'; };
    if (std::count_if(names.begin(), names.end(), isProcess) > 1) unused = 0;
  }
}

// A replica that was changed from outside has no usable commit.
void inspect(const Channel& channel, const Arguments& arguments) {
  const base::Fd store = openDirectory(arguments.text("store"));
  ReplicaState state = loadReplicaState(store.get());
  while (isModified(arguments.tree(), state)) {
    // A receiver can have changed the tree since the state was read.
    const ReplicaState later = loadReplicaState(store.get());
    if (later.appliedAt == state.appliedAt && later.isApplying == state.isApplying)
      return reportState(channel, {});
    state = later;
  }
  reportState(channel, state);
}

// It fails only if another attempt can succeed.
void seal(const Channel& channel, const Arguments& arguments) {
  const uint64_t sequence = arguments.number("sequence");
  Replica replica = arguments.replica();
  try {
    replica.seal(arguments.number("epoch"), sequence);
  } catch (const std::runtime_error&) {
    if (replica.state().committed.sequence >= std::max<uint64_t>(sequence, 1)) throw;
    return channel.report("sealed", {{"usable", 0}});
  }
  channel.report("sealed", {{"usable", 1}});
}

void clear(const std::string& path) {
  const base::Fd directory = createDirectory(path);
  for (const std::string& each : listDirectory(directory.get())) removeEntry(directory.get(), each);
}

int run(const Channel& channel, const std::string& command, const Arguments& arguments) {
  const uint64_t epoch = arguments.number("epoch");
  if (command == "idle") {
    rememberMount(arguments.tree());
    idle(arguments.number("limit"));
  } else if (command == "send") {
    send(channel, {arguments.tree(),
                   arguments.text("work"),
                   arguments.text("index"),
                   arguments.number("verify") != 0,
                   arguments.number("minFree"),
                   {.excluded = Exclusions(arguments.text("exclude"))},
                   arguments.number("estimate") != 0});
  } else if (command == "receive") {
    Replica replica = arguments.replica();
    replica.excluded = Exclusions(arguments.text("exclude"));
    receive(channel, replica, epoch);
  } else if (command == "inspect") {
    inspect(channel, arguments);
  } else if (command == "seal") {
    seal(channel, arguments);
  } else if (command == "fence") {
    Replica replica = arguments.replica();
    replica.enterEpoch(epoch);
    reportState(channel, replica.state());
  } else if (command == "promote") {
    const bool hasFiles = arguments.replica().promote(epoch, arguments.text("volume"));
    channel.report("promoted", {{"lost", !hasFiles}});
  } else if (command == "adopt") {
    Replica replica = arguments.replica();
    replica.enterEpoch(std::max(epoch, replica.state().epoch));
    replica.adopt(arguments.text("volume"), {.sequence = arguments.number("sequence"),
                                             .captured = Moment::ago(arguments.number("age"))});
  } else if (command == "discard") {
    arguments.replica().discard();
  } else if (command == "describe") {
    describe(channel, arguments.text("path"));
  } else if (command == "examine") {
    examineHome(channel, arguments.tree(), arguments.text("store"));
  } else if (command == "locate") {
    locate(channel, arguments.text("root"), arguments.text("path"));
  } else if (command == "create") {
    createBelow(arguments.text("root"), arguments.text("path"));
  } else if (command == "mark") {
    markHome(arguments.tree(), arguments.text("store"));
  } else if (command == "room") {
    requireFreeSpace(openDirectory(arguments.text("path")).get(), arguments.number("minFree"),
                     arguments.number("bytes"));
  } else if (command == "clear") {
    clear(arguments.text("path"));
  } else if (command == "rename") {
    std::filesystem::rename(arguments.text("from"), arguments.text("to"));
  } else if (command == "sync") {
    require(::syncfs(openDirectory(arguments.text("path")).get()), "sync the disk");
  } else if (command == "run") {
    return supervise(channel, {arguments.text("store"), arguments.text("directory"),
                               arguments.number("exclusive") != 0,
                               arguments.number("readsTree") != 0, arguments.number("minFree"),
                               arguments.program, arguments.number("passesInput") != 0});
  } else {
    throw std::runtime_error("unknown command " + command + "; upgrade droverd on this node");
  }
  return 0;
}

void raiseFileLimit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace
}  // namespace replication

int main(int argc, char** argv) {
  using namespace replication;
  const Channel channel;
  try {
    if (argc < 2) throw std::runtime_error("this program is run by droverd");
    raiseFileLimit();
    // A write then fails with an error. Unlike SIG_IGN, a handler is not inherited by restic.
    std::signal(SIGPIPE, [](int) {});
    // Its parent is restic, which passes stderr on, so it writes no status line.
    if (argv[1] == std::string_view("feed")) {
      feed();
      return 0;
    }
    const int status = run(channel, argv[1], parseArguments({argv + 2, argv + argc}));
    channel.report("exit", {{"status", static_cast<uint64_t>(status)}});
    return status;
  } catch (const std::exception& error) {
    // A file name can hold any byte.
    std::string message = error.what();
    std::replace_if(
        message.begin(), message.end(), [](char each) { return each < ' ' || each > '~'; }, '?');
    std::fprintf(stderr, "\n@error %s\n", message.c_str());
    return 1;
  }
}
