#pragma once

// [::1], at which processes of this host ask for ports of others: `localhost` means that first. The
// kernel passes on nothing that comes from there, so the rules have these connections come to us
// (port_rules.h), and we ask for the same port by IPv4. While droverd is away nobody answers
// there, and clients go on to 127.0.0.1 by themselves. TCP alone.
//
// It also stands in for the engine's userland proxy: it takes the IPv6 connections, from anywhere,
// for a container that has joined a port (docker/joined_ports.h) and has only an IPv4 address.

#include <cstdint>

#include "base/fd.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "cluster/catalog/record_feed.h"

namespace ingress {

constexpr uint16_t loopbackRelayPort = 7952;

class LoopbackRelay {
 public:
  // Both must outlive it.
  LoopbackRelay(base::Loop& loop, base::Log& log);
  LoopbackRelay(const LoopbackRelay&) = delete;
  LoopbackRelay& operator=(const LoopbackRelay&) = delete;

  // Answers while this node is in a cluster. The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);
  // Answers from now on. On a host without IPv6 it does not, and nobody asks.
  void start();

 private:
  base::Task<> listen(base::Fd listener);
  void accept(base::Fd client);
  base::Task<> pass(base::Fd accepted);

  base::Loop& loop_;
  base::Log& log_;
  size_t open_ = 0;  // connections
  base::Scope tasks_;
};

}  // namespace ingress
