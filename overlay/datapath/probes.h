#pragma once

// Asks the other hosts through the mesh whether they are reached: by ICMPv6 echo, which their
// kernels answer whatever their droverds do.

#include <cstdint>
#include <functional>
#include <set>

#include "base/fd.h"
#include "catalog/controller.h"
#include "overlay/datapath/probe_table.h"

namespace overlay {

class Probes {
 public:
  // `looked` is called after each round of questions.
  Probes(const catalog::Runtime& runtime, std::function<void()> looked);

  // Asks these from now on, with packets of up to `mtu` bytes; nobody if there are none. Without
  // the right to send such packets (CAP_NET_RAW) nothing is known of anybody.
  void ask(const std::set<Address>& peers, uint32_t mtu);
  const ProbeTable& table() const { return table_; }

 private:
  void askAll();
  base::Task<> hear();

  base::Loop& loop_;
  base::Log& log_;
  std::function<void()> looked_;
  ProbeTable table_;
  uint32_t mtu_ = 0;
  uint16_t number_ = 0;
  base::Fd socket_;
  catalog::Controller controller_;
};

}  // namespace overlay
