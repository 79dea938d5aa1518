#include "access/audit/repeats.h"

#include "base/digest.h"

namespace audit {
namespace {

std::string repeatKey(const Entry& entry) {
  std::string key = std::to_string(static_cast<int>(entry.decision) * 1000 + entry.status);
  for (const std::string* each : {&entry.user, &entry.credential, &entry.client, &entry.environment,
                                  &entry.route, &entry.action, &entry.target, &entry.reason})
    key.append(1, '\0').append(*each);
  for (const auto& [name, value] : entry.details)
    key.append(1, '\0').append(name).append(1, '\0').append(value);
  return base::sha256(key);
}

}  // namespace

bool Repeats::absorbs(const Entry& entry) {
  const bool isRefusal = entry.decision == Entry::Decision::denied;
  if (!isRefusal && entry.action != "audit.read") return false;
  std::string key = repeatKey(entry);
  if (const auto seen = seen_.find(key); seen != seen_.end()) {
    seen->second = {entry, seen->second.count + 1};
    return true;
  }

  // Anyone can fail to sign in under any name.
  const std::string user = entry.action.starts_with("login.") ? "" : entry.user;
  const auto known = perUser_.find(user);
  const size_t used = known == perUser_.end() ? 0 : known->second;
  if (user.empty() ? used < maxAnonymous : used < maxPerUser && ofUsers_ < maxOfUsers) {
    seen_.emplace(std::move(key), Summary());
    perUser_[user]++;
    ofUsers_ += !user.empty();
    return false;
  }
  if (isRefusal) countExcess(entry, user);
  return isRefusal;
}

void Repeats::countExcess(const Entry& entry, const std::string& user) {
  const std::string name = excess_.size() < maxOfUsers || excess_.contains(user) ? user : "";
  Summary& summary = excess_[name];
  if (summary.count++ == 0) {
    summary.entry = {.decision = Entry::Decision::denied,
                     .user = name,
                     .client = entry.client,
                     .environment = entry.environment,
                     .action = "audit.overflow",
                     .reason = "too many different refusals; these were only counted"};
  }
  if (summary.entry.client != entry.client) summary.entry.client.clear();
  if (summary.entry.environment != entry.environment) summary.entry.environment.clear();
}

std::vector<Repeats::Summary> Repeats::take() {
  std::vector<Summary> summaries;
  for (auto* group : {&seen_, &excess_}) {
    for (auto& [key, summary] : *group) {
      if (summary.count > 0) summaries.push_back(std::move(summary));
    }
  }
  *this = Repeats();
  return summaries;
}

}  // namespace audit
