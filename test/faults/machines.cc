#include "test/faults/machines.h"

#include <poll.h>
#include <uv.h>

#include <algorithm>
#include <stdexcept>

#include "test/faults/virtual_time.h"

namespace faults {
namespace {

using std::chrono::milliseconds;

// What one does may make work for another one, which its loop sees a turn later.
constexpr int quietRounds = 3;
// After so many in which somebody had something to do it is a millisecond later: who asks again and
// again until it is would else never see the end of it.
constexpr int busyRounds = 500;
// A loop that waits for nothing else looks again by then.
constexpr int longestWait = 100;

// A loop with nothing on it, of a host without power, never waits.
bool isReady(uv_loop_t* loop) {
  if (!uv_loop_alive(loop)) return false;
  pollfd events{uv_backend_fd(loop), POLLIN, 0};
  return ::poll(&events, 1, 0) > 0 || uv_backend_timeout(loop) == 0;
}

bool restartsAtBoot(const test::LivingContainers::One& container) {
  return container.asked.find(R"("RestartPolicy":{"Name":"always"})") != std::string::npos;
}

}  // namespace

Machines::Machines(int count, bool hasMesh) {
  for (int number = 1; number <= count; number++) {
    Machine& made = *all_.emplace_back(std::make_unique<Machine>());
    made.stage.turn = [this] { turn(); };
    made.address = test::loopback(number);
    Links::actAs(made.address);
    made.host.emplace(made.stage, number, cluster::StateOptions(), hasMesh);
    made.containers.emplace(made.host->engine);
  }
  test::Host& first = *all_[0]->host;
  base::HttpReply reply = first.init();
  std::string token = first.agent().workerToken();
  for (size_t i = 1; i < all_.size() && reply.status == 200; i++)
    reply = all_[i]->host->join(first.api(), token);
  if (reply.status != 200) throw std::runtime_error("no cluster: " + reply.body);
}

// Whether anybody had something to do.
bool Machines::runAll() {
  bool isBusy = false;
  for (const std::unique_ptr<Machine>& each : all_) {
    Links::actAs(each->address);
    skewDate(each->dateSkew);
    each->stage.turns(1);
  }
  for (const std::unique_ptr<Machine>& each : all_)
    isBusy = isBusy || isReady(each->stage.loop.uv());
  return isBusy;
}

// When nobody has anything to do it is later.
void Machines::turn() {
  for (int quiet = 0; quiet < quietRounds; quiet++) {
    if (!runAll()) continue;
    if (++busy_ % busyRounds == 0) letPass(milliseconds(1));
    return;
  }
  busy_ = 0;
  int wait = longestWait;
  for (const std::unique_ptr<Machine>& each : all_) {
    uv_loop_t* loop = each->stage.loop.uv();
    int next = uv_backend_timeout(loop);
    if (next >= 0 && uv_loop_alive(loop)) wait = std::min(wait, next);
  }
  letPass(milliseconds(std::max(wait, 1)));
}

void Machines::noteMajority() {
  for (const std::unique_ptr<Machine>& one : all_) {
    size_t reached = 0;
    for (const std::unique_ptr<Machine>& other : all_)
      reached += one->isUp() && other->isUp() && !links_.isCut(one->address, other->address);
    if (2 * reached <= all_.size()) {
      one->inMajoritySince.reset();
    } else if (!one->inMajoritySince) {
      one->inMajoritySince = passed();
    }
  }
}

bool Machines::until(const std::function<bool()>& holds, milliseconds within) {
  noteMajority();  // faults begin and end between two calls
  milliseconds end = passed() + within;
  while (!holds()) {
    if (passed() >= end) return false;
    turn();
  }
  return true;
}

void Machines::live(milliseconds time) {
  until([] { return false; }, time);
}

void Machines::powerOff(size_t number) {
  Machine& machine = *all_[number];
  if (!machine.hasPower) return;
  machine.hasPower = false;
  machine.host->kill();
  machine.host->docker.stopListening();
  machine.host->docker.hangUp();
  for (size_t other = 0; other < all_.size(); other++) {
    if (other != number) cut(number, other);
  }
}

void Machines::powerOn(size_t number) {
  Machine& machine = *all_[number];
  if (machine.hasPower) return;
  for (size_t other = 0; other < all_.size(); other++) {
    if (other != number && all_[other]->hasPower) mend(number, other);
  }
  for (test::LivingContainers::One& each : machine.containers->all) {
    if (each.state != "running" || restartsAtBoot(each)) continue;
    each.state = "exited";
    machine.endedByPowerLoss.push_back(each.name);
  }
  machine.hasPower = true;
  machine.host->docker.listen();
  startDroverd(number);
}

void Machines::killDroverd(size_t number) {
  if (all_[number]->isUp()) all_[number]->host->kill();
}

void Machines::startDroverd(size_t number) {
  Machine& machine = *all_[number];
  if (!machine.hasPower || machine.host->droverd) return;
  Links::actAs(machine.address);
  skewDate(machine.dateSkew);
  machine.host->start();
}

void Machines::cut(size_t one, size_t other) {
  links_.cut(all_[one]->address, all_[other]->address);
}

void Machines::mend(size_t one, size_t other) {
  links_.mend(all_[one]->address, all_[other]->address);
}

void Machines::restoreAll() {
  links_.mendAll();
  for (size_t each = 0; each < all_.size(); each++) {
    powerOn(each);
    startDroverd(each);
  }
}

}  // namespace faults
