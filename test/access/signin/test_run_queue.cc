#include <criterion/criterion.h>

#include "access/signin/run_queue.h"
#include "access/signin/throttle.h"

namespace {

// Sign-ins that run until the test ends them.
struct SignIns {
  base::Loop loop;
  signin::RunQueue queue;
  std::map<std::string, std::string> states;  // by name
  std::map<std::string, base::Event> ends;
  base::Scope scope{[](const std::exception_ptr&) { cr_assert_fail("unexpected exception"); }};

  base::Task<> signIn(std::string name, std::string provider, std::string client) {
    states[name] = "waiting";
    try {
      const signin::RunQueue::Ticket ticket = co_await queue.enter(loop, provider, client);
      states[name] = "running";
      co_await ends[name].wait();
      states[name] = "done";
    } catch (const signin::TooManyAttempts&) {
      states[name] = "refused";
    }
  }
  std::string start(const std::string& name, const std::string& provider,
                    const std::string& client) {
    scope.spawn(signIn(name, provider, client));
    return states[name];
  }
  void end(const std::string& name) {
    ends[name].fire();
    loop.runOnce();
  }
};

}  // namespace

Test(run_queue, a_provider_gets_one_slot_and_local_passwords_get_two) {
  SignIns all;
  cr_expect_eq(all.start("hung", "corp", "a"), "running");
  cr_expect_eq(all.start("next", "corp", "b"), "waiting");
  cr_expect_eq(all.start("local", "", "c"), "running");
  cr_expect_eq(all.start("second", "", "d"), "running");
  cr_expect_eq(all.start("last", "", "e"), "waiting");
  all.end("local");
  cr_expect(all.states["next"] == "waiting" && all.states["last"] == "running");
  all.end("hung");
  cr_expect_eq(all.states["next"], "running");
}

Test(run_queue, providers_that_hang_leave_a_slot_for_local_passwords) {
  SignIns all;
  cr_expect_eq(all.start("first", "corp", "a"), "running");
  cr_expect_eq(all.start("second", "partner", "b"), "running");
  cr_expect_eq(all.start("third", "lab", "c"), "waiting");
  cr_expect_eq(all.start("local", "", "d"), "running");
}

Test(run_queue, neither_a_client_nor_a_provider_can_fill_it) {
  SignIns all;
  for (int i = 0; i < 8; i++) all.start(std::to_string(i), "corp", "a");
  cr_expect_eq(all.start("same client", "", "a"), "refused");
  for (int i = 8; i < 32; i++) all.start(std::to_string(i), "corp", std::to_string(i));
  cr_expect_eq(all.start("same provider", "corp", "b"), "refused");
  cr_expect_eq(all.start("other", "", "b"), "running");
}
