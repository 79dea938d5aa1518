#pragma once

// Services and tasks as Docker's API shows them, JSON; and which of them the filters of a list
// mean. Pure.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "docker/filtered_query.h"
#include "overlay/model/network_directory.h"
#include "workloads/services/plan/plan.h"
#include "workloads/services/spec/service.h"
#include "workloads/services/spec/task.h"

namespace services {

struct ShownService {
  bool withDefaults = false;                            // insertDefaults
  const Progress* progress = nullptr;                   // shown if it is given (status)
  const overlay::NetworkDirectory* networks = nullptr;  // where it has virtual addresses
};
std::string shown(const Service& service, const ShownService& how);

// A network that a task is on, and its addresses there with the length of the prefix.
struct Attachment {
  std::string id, name;
  std::vector<std::string> addresses;
};
// `service`: nullptr for one that is gone. `pid`: of its first process, on its host; 0 if unknown.
std::string shown(const Task& task, const Service* service,
                  const std::vector<Attachment>& attachments, uint64_t pid = 0);

// Throw base::ApiError for a filter that there is not.
void checkFilters(const docker::FilteredQuery& query,
                  std::initializer_list<std::string_view> known);
bool passes(const docker::FilteredQuery& query, const Service& service);
// `idOf`: of a service or a node that is given by name or id; empty if there is none.
using IdOf = std::function<std::string(std::string_view kind, const std::string& reference)>;
bool passes(const docker::FilteredQuery& query, const Task& task, const Service* service,
            const IdOf& idOf);
// For secrets and configs.
bool passes(const docker::FilteredQuery& query, std::string_view id, std::string_view name,
            const std::map<std::string, std::string>& labels);

}  // namespace services
