#include "test/faults/checked_container.h"

#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <stdexcept>

#include "base/acceptor.h"
#include "ingress/health/check.h"
#include "test/faults/virtual_time.h"

namespace faults {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint16_t port = 8080;
constexpr seconds settlesWithin(60);
constexpr milliseconds allKnowWithin(500);

}  // namespace

void CheckedContainer::run() {
  start();
  settle(settlesWithin);
  strike(2 + draw(4), true);
  repair();
  settle(settlesWithin);
  fallIll();
}

void CheckedContainer::start() {
  Machine& home = machines_[home_];
  server_ = base::listenTcp(home.address, port);
  Links::forwardTo(home.address, port);
  const std::string labels = R"({"io.drover.health.tcp":"80"})";
  const std::string host = R"("HostConfig":{"RestartPolicy":{"Name":"always"}})";
  id_ = home.containers->run("web", R"({"Image":"app","Labels":)" + labels + "," + host + "}").id;
  const std::string inspection =
      R"({"Id":")" + id_ + R"(","Name":"/web","Config":{"Image":"app","Labels":)" + labels + "}," +
      host +
      R"(,"State":{"Status":"running","Running":true,"StartedAt":"2027-01-15T08:00:00Z"},)"
      R"("NetworkSettings":{"Networks":{"bridge":{"IPAddress":"172.17.0.2"}}}})";
  home.containers->before = [id = id_, inspection](const std::string& asked) {
    return asked.ends_with(id + "/json") ? test::answerOf(inspection) : std::string();
  };
  home.host->docker.emit(R"({"Type":"container","Action":"start","Actor":{"ID":")" + id_ +
                         R"(","Attributes":)" + labels + "}}");
  tell("it runs on host " + std::to_string(home_ + 1));
}

void CheckedContainer::fallIll() {
  std::vector<size_t> others = observing(true);
  std::erase(others, home_);
  if (draw(2) == 0) {
    machines_.powerOff(others.front());
    tell("an observer has no power");
    live(seconds(10));
  }
  server_ = {};
  if (!machines_.until([this] { return observing(false).size() >= 2; }, settlesWithin))
    throw std::runtime_error("its observers do not find it ill");
  const milliseconds found = passed();
  if (!machines_.until([this] { return showing("healthy") == 0; }, allKnowWithin))
    throw std::runtime_error("the verdict is not known to all in time");
  tell("all know the verdict " + std::to_string((passed() - found).count()) +
       " ms after its last probe");
}

size_t CheckedContainer::showing(std::string_view health) const {
  return std::count_if(machines_.all().begin(), machines_.all().end(), [&](const auto& each) {
    const auto* entry = each->isUp() ? each->host->droverd->context.index.find(id_).entry : nullptr;
    return entry && entry->second.health == health;
  });
}

std::vector<size_t> CheckedContainer::observing(bool isWell) const {
  std::vector<size_t> hosts;
  for (size_t i = 0; i < machines_.size(); i++) {
    Machine& machine = *machines_.all()[i];
    if (!machine.isUp()) continue;
    const health::Observations::ByNode& told = machine.host->droverd->health.observations.of(id_);
    auto own = told.find(machine.host->agent().self());
    if (own != told.end() && own->second.isWell == isWell) hosts.push_back(i);
  }
  return hosts;
}

// It is asked all the time, so it also takes the probes' connections.
std::string CheckedContainer::harm() const {
  base::Fd probe(::accept(server_.get(), nullptr, nullptr));
  return showing("unhealthy") > 0 ? "it is unhealthy though it serves" : "";
}

bool CheckedContainer::isWhole() {
  return showing("healthy") == machines_.size() && observing(true).size() == 3;
}

}  // namespace faults
