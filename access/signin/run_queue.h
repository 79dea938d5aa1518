#pragma once

// Decides when a call of drover-signin may run: three at a time, in the order of arrival. Providers
// get two slots at most, one each, so that those that hang do not block local passwords. Local
// passwords also get two at most.

#include <list>
#include <string>

namespace signin {

class RunQueue {
  struct Entry {
    std::string provider, client;
    bool isRunning = false;
  };

 public:
  // A place in the queue, and later a slot.
  class Ticket {
   public:
    // `provider` is empty for local passwords. Throws TooManyAttempts if the provider or the client
    // has too many tickets.
    Ticket(RunQueue& queue, std::string provider, std::string client);
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;
    ~Ticket();

    bool mayRun() const { return entry_->isRunning; }

   private:
    RunQueue& queue_;
    std::list<Entry>::iterator entry_;
  };

  static constexpr int slots = 3, slotsPerKind = 2, maxPerProvider = 32, maxPerClient = 8;

 private:
  void fillSlots();

  std::list<Entry> entries_;
};

}  // namespace signin
