#pragma once

// Containers that joined a network of the cluster after they were created. Engines ask the host's
// name servers for them and not us, and cannot be told otherwise. So a rule brings these questions
// to us. While droverd is away they go where they went before: the kernel forgets by itself whom
// the rule is for, unless it is told again.
// resolv_conf.h describes the additional step that Engine 28 needs.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/controller.h"
#include "overlay/kernel/rule_table.h"
#include "overlay/model/address.h"

namespace dns {

class LateJoiners {
 public:
  // Ids by address, of IPv4 and on whichever network: by which one they ask is for their routes.
  using Containers = std::map<overlay::Address, std::string>;

  // `servers`: the host's, which may change. `putTable`: see overlay::Kernel; another thread calls
  // it. All must outlive it.
  LateJoiners(const catalog::Runtime& runtime, std::function<std::vector<std::string>()> servers,
              std::function<void(const overlay::RuleTable&)> putTable);

  // Those that there are from now on; none removes the rule.
  // `files` holds the paths of those resolv.conf files that droverd may edit.
  void set(Containers containers, std::set<std::string> files);
  // The one with this address; empty if there is none.
  std::string at(const overlay::Address& address) const;

  // The rule, which holds for half a minute. Pure.
  static overlay::RuleTable rules(const Containers& containers,
                                  const std::vector<std::string>& servers);

 private:
  base::Task<> reconcile();

  base::Loop& loop_;
  base::Log& log_;
  std::function<std::vector<std::string>()> servers_;
  std::function<void(const overlay::RuleTable&)> putTable_;
  bool isSet_ = false;
  Containers containers_;
  std::set<std::string> files_, editedFiles_;
  std::string fault_;  // the last one that was logged
  catalog::Controller controller_;
};

}  // namespace dns
