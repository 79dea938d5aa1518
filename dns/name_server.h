#pragma once

// The sockets on which containers ask for names, by UDP and TCP (RFC 7766): takes messages in, and
// sends what somebody else makes of them.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "base/fd.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/poll.h"
#include "base/tally.h"
#include "base/task.h"
#include "overlay/model/address.h"

namespace dns {

class NameServer {
 public:
  // Sends an answer, if whoever asked still waits for it. May be called once, or never.
  using Send = std::function<void(std::string answer)>;
  // The answer to a message; empty: `later` gets it, or nobody does. It may have as many bytes as
  // it needs by TCP, which `overTcp` says.
  using Answer = std::function<std::string(std::string_view message, const overlay::Address& from,
                                           bool overTcp, Send later)>;

  // `loop` and `log` must outlive it.
  NameServer(base::Loop& loop, base::Log& log, uint16_t port, Answer answer);
  NameServer(const NameServer&) = delete;
  NameServer& operator=(const NameServer&) = delete;
  ~NameServer();

  // Listens on these addresses, which this host may get later, and on no others. What cannot be
  // listened on is logged, and tried again the next time. Whoever asks waits until it is called
  // with `answers`; also who asks after this process has ended, for the next one
  // (base/kept_sockets.h).
  void listen(const std::set<overlay::Address>& addresses, bool answers = true);
  bool listens(const overlay::Address& address) const { return sockets_.contains(address); }

 private:
  struct Socket;
  std::shared_ptr<Socket> open(const std::string& host);
  void answer(Socket& socket);
  base::Task<> receiveAll(Socket& socket);
  base::Task<> serve(base::Fd fd);

  base::Loop& loop_;
  base::Log& log_;
  const uint16_t port_;
  Answer answer_;
  base::Tally<overlay::Address> connections_;  // by who asks
  std::set<overlay::Address> refused_;         // on which we could not listen
  std::map<overlay::Address, std::shared_ptr<Socket>> sockets_;
  base::Scope serving_;
};

}  // namespace dns
