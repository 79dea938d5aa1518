#include <criterion/criterion.h>

#include <map>
#include <string>

#include "base/keyed_lock.h"
#include "base/semaphore.h"

namespace {

// Each holder is a letter. `order` has it when it gets its turn, and in upper case if it gives up.
struct Holders {
  base::Loop loop;
  base::Semaphore semaphore{1};
  base::KeyedLock locks{loop};
  std::string order;
  std::map<char, base::Event> ends;
  std::map<char, base::Scope> scopes;

  base::Task<> hold(char name, base::Time deadline) {
    const auto permit = co_await semaphore.acquireBy(loop, deadline);
    order += permit ? name : static_cast<char>(name - 'a' + 'A');
    if (permit) co_await ends[name].wait();
  }
  base::Task<> lock(char name, std::vector<std::string> keys) {
    const base::KeyedLock::Guard guard = co_await locks.acquire("kind", std::move(keys));
    order += name;
    co_await ends[name].wait();
  }
  void start(char name, base::Task<> task) {
    auto fail = [](const std::exception_ptr&) { cr_assert_fail("unexpected exception"); };
    scopes.try_emplace(name, fail).first->second.spawn(std::move(task));
  }
  void start(char name) { start(name, hold(name, base::Time::max())); }
  void end(char name) {
    ends[name].fire();
    loop.runOnce();
  }
};

}  // namespace

Test(semaphore, a_newcomer_cannot_take_the_permit_of_a_waiting_task) {
  Holders all;
  for (const char name : {'a', 'b', 'c'}) all.start(name);
  all.ends['a'].fire();
  all.start('d');
  cr_expect_eq(all.order, "a", "b continues in a later turn");
  all.loop.runOnce();
  for (const char name : {'b', 'c'}) all.end(name);
  cr_expect_eq(all.order, "abcd");
}

Test(semaphore, a_task_gives_up_at_its_deadline) {
  Holders all;
  all.start('a');
  all.start('b', all.hold('b', all.loop.now()));
  all.start('c');
  all.loop.runOnce();
  all.end('a');
  cr_expect_eq(all.order, "aBc");
}

Test(semaphore, no_permit_is_lost_when_a_task_is_cancelled) {
  Holders all;
  for (const char name : {'a', 'b', 'c', 'd'}) all.start(name);
  all.scopes.erase('b');  // while it waits
  all.scopes.erase('a');  // while it has the permit
  all.scopes.erase('c');  // after it was given the permit, and before it has continued
  all.loop.runOnce();
  cr_expect_eq(all.order, "ad");
}

Test(keyed_lock, a_task_takes_all_of_its_keys_together) {
  Holders all;
  all.start('a', all.lock('a', {"x"}));
  all.start('b', all.lock('b', {"x", "y"}));
  all.start('c', all.lock('c', {"y"}));
  all.end('a');
  cr_expect_eq(all.order, "ac");
  all.end('c');
  cr_expect_eq(all.order, "acb");
  cr_expect(all.locks.isHeld("kind", "x") && !all.locks.isHeld("other", "x"));
}

Test(scope_guard, it_runs_once_unless_it_is_dismissed) {
  int calls = 0;
  {
    base::ScopeGuard first([&calls] { calls += 1; });
    const base::ScopeGuard moved(std::move(first));
    base::ScopeGuard early([&calls] { calls += 10; }), dismissed([&calls] { calls += 100; });
    early.now();
    dismissed.dismiss();
    cr_expect_eq(calls, 10);
  }
  cr_expect_eq(calls, 11);
}
