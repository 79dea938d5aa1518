#pragma once

// Asks the other hosts through the mesh whether they are reached: by ICMPv6 echo, which their
// kernels answer whatever their droverds do.

#include <cstdint>
#include <functional>
#include <set>

#include "base/fd.h"
#include "cluster/catalog/controller.h"
#include "overlay/datapath/probe_table.h"

namespace overlay {

class Probes {
 public:
  // `looked` is called after each round of questions, and `cutOffChanged` when the table's
  // cutOff() has changed.
  Probes(const catalog::Runtime& runtime, std::function<void()> looked,
         std::function<void()> cutOffChanged);

  // Asks these from now on, with packets of up to `mtu` bytes; nobody if there are none. Without
  // the right to send such packets (CAP_NET_RAW) nothing is known of anybody.
  // `down` are the hosts whose node is down.
  void ask(const std::set<Address>& peers, const std::set<Address>& down, uint32_t mtu);
  const ProbeTable& table() const { return table_; }

 private:
  void askAll();
  void askDown();
  void send(const Address& peer, uint32_t size);
  void compareCutOff();
  base::Task<> hear();

  base::Loop& loop_;
  base::Log& log_;
  std::function<void()> looked_, cutOffChanged_;
  std::set<Address> cutOff_;  // as last reported
  ProbeTable table_;
  uint16_t number_ = 0;
  base::Fd socket_;
  catalog::Controller controller_, downProbes_;
};

}  // namespace overlay
