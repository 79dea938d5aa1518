#include "cluster/objects/voters.h"

namespace cluster {

std::optional<Voters> Voters::parse(std::string_view text) {
  Voters voters;
  while (!text.empty()) {
    std::optional<NodeId> id = NodeId::parse(text.substr(0, NodeId::length));
    const size_t before = voters.members_.size();
    if (id) voters.members_.insert(voters.members_.end(), *id);  // text() writes them in order
    if (voters.members_.size() == before) return std::nullopt;
    text.remove_prefix(NodeId::length);
    if (text.empty()) break;
    if (text.front() != ' ' || text.size() == 1) return std::nullopt;
    text.remove_prefix(1);
  }
  if (voters.members_.empty()) return std::nullopt;
  return voters;
}

std::string Voters::text() const {
  std::string text;
  for (const NodeId& id : members_) {
    if (!text.empty()) text += ' ';
    text += id.text();
  }
  return text;
}

bool Voters::isMajority(const std::set<NodeId>& said, const std::set<NodeId>& gone) const {
  size_t count = 0, positive = 0;
  for (const NodeId& id : members_) {
    if (gone.contains(id)) continue;
    count++;
    if (said.contains(id)) positive++;
  }
  return positive > count / 2;
}

Slot firstVoters(const NodeId& self, const Voters& voters, uint64_t edit) {
  ObjectVersion first;
  first.index = 1;
  first.value = voters.text();
  first.edit = edit;
  Accepted own{{1, self}, std::make_shared<const ObjectVersion>(std::move(first))};
  return {own.ballot, own, own};
}

}  // namespace cluster
