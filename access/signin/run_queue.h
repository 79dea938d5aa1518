#pragma once

// Decides when a call of drover-signin may ask for one of the sandbox's three slots. Providers get
// two slots at most, one each, so that those that hang do not block local passwords. Local
// passwords also get two at most.

#include <list>
#include <map>
#include <optional>
#include <string>

#include "base/semaphore.h"

namespace signin {

class RunQueue {
 public:
  // The caller may run the program for as long as it has this.
  struct Ticket {
    base::ScopeGuard place;
    std::optional<base::Semaphore::Permit> ofProvider, ofKind;
  };

  // `provider` is empty for local passwords. Throws TooManyAttempts if the provider or the client
  // has too many calls, or after a wait of 15 seconds.
  base::Task<Ticket> enter(base::Loop& loop, std::string provider, std::string client);

  static constexpr int slotsPerKind = 2, maxPerProvider = 32, maxPerClient = 8;

 private:
  struct Entry {
    std::string provider, client;
  };
  void leave(std::list<Entry>::iterator entry);

  std::list<Entry> entries_;
  std::map<std::string, base::Semaphore> ofProvider_;
  base::Semaphore ofProviders_{slotsPerKind}, ofPasswords_{slotsPerKind};
};

}  // namespace signin
