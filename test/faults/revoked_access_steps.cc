// The requests and the invariants of the scenario in revoked_access.h.

#include <algorithm>
#include <stdexcept>

#include "test/faults/revoked_access.h"
#include "test/faults/virtual_time.h"

namespace faults {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds agreeWithin(5'000);
// A node that has restarted grants no claims for ten seconds.
constexpr milliseconds claimsWorkAfter(12'000);

std::string describe(const Holder& holder) {
  return holder.name + " (" + holder.revocation.method + " " + holder.revocation.target + ")";
}

const auth::Directory& directoryOf(Machine& machine) {
  return machine.host->droverd->auth.site.directory();
}

}  // namespace

std::string RevokedAccess::readmission(size_t number) const {
  Machine& machine = *machines_.all()[number];
  for (const Holder& holder : holders_) {
    if (!holder.isRevocationSent) break;
    const auth::Decision decision = holder.decisionOf(machine);
    if (decision.status == 0 && holder.refusedBy.contains(number))
      return "admits " + describe(holder) + ", which it has refused before";
    // A crash can lose a revocation, and an expiry ends when the clock jumps back.
    const bool isOnlyExpired = decision.refusal.contains(" expired at ");
    if (decision.status == 403 && !isOnlyExpired) holder.refusedBy.insert(number);
  }
  return {};
}

// Looks for the effects of tryToAddRights().
std::string RevokedAccess::addedRights(size_t number) const {
  Machine& machine = *machines_.all()[number];
  const auth::Directory& directory = directoryOf(machine);
  const auth::Decision decision = bystander_.decisionOf(machine);
  if (decision.status == 403) return "refuses a valid token: " + decision.refusal;
  if (decision.role > auth::Role::viewer) return "has a role binding from a minority";
  if (directory.findUser("minority")) return "has a user from a minority";
  if (!directory.environment("default")->exceptions.empty())
    return "has an exception from a minority";
  const auth::User* user = directory.user(disabled_.credential.user);
  if (user && !directory.isDisabled(*user)) return "has a user that a minority has enabled";
  for (const auto& [id, each] : directory.credentials()) {
    if (each.user == bystander_.credential.user && id != bystander_.credential.id)
      return "has a token from a minority";
  }
  return {};
}

std::string RevokedAccess::harm() const {
  for (size_t i = 0; isPrepared_ && i < machines_.size(); i++) {
    if (!machines_.all()[i]->isUp()) continue;
    std::string found = readmission(i);
    if (found.empty()) found = addedRights(i);
    if (!found.empty()) return found.insert(0, machines_.all()[i]->host->name() + " ");
  }
  return {};
}

bool RevokedAccess::isWhole() {
  return std::ranges::all_of(holders_, [this](const Holder& each) {
    return each.refusedBy.empty() || each.refusedBy.size() == machines_.size();
  });
}

std::string RevokedAccess::state() {
  std::string text;
  for (const Holder& each : holders_) {
    if (each.refusedBy.empty() || each.refusedBy.size() == machines_.size()) continue;
    text.append("  ").append(describe(each)).append(" is refused only by hosts");
    for (const size_t machine : each.refusedBy)
      text.append(" ").append(std::to_string(machine + 1));
    text += '\n';
  }
  return text + Scenario::state();
}

Holder& RevokedAccess::nextHolder() {
  return holders_.at(revoked_++);
}

void RevokedAccess::revoke(Holder& holder, size_t machine) {
  tell("host " + std::to_string(machine + 1) + " revokes " + describe(holder));
  holder.isRevocationSent = true;
  const base::HttpReply reply = await(sendAsAdmin(machines_[machine], holder.revocation));
  if (reply.status != 200)
    throw std::runtime_error("cannot revoke " + describe(holder) + ": " + reply.body);
  const std::vector<std::string> unreachable =
      base::texts(base::parseJson(reply.body), "Unreachable");
  for (const std::unique_ptr<Machine>& each : machines_.all()) {
    if (std::ranges::contains(unreachable, each->host->name())) continue;
    if (!each->isUp() || holder.decisionOf(*each).status == 0)
      throw std::runtime_error(each->host->name() + " is not reported as unreachable, but lacks " +
                               "the revocation of " + describe(holder));
  }
}

// The revocation may get lost, unless a node has acted on it.
void RevokedAccess::revokeAndCrash(size_t machine) {
  Holder& holder = nextHolder();
  tell("host " + std::to_string(machine + 1) + " crashes while it revokes " + describe(holder));
  holder.isRevocationSent = true;
  sendAsAdmin(machines_[machine], holder.revocation);
  runTurns(draw(12));
  machines_.killDroverd(machine);
  live(milliseconds(draw(3'000)));
  machines_.startDroverd(machine);
}

void RevokedAccess::revokeEachKind() {
  for (size_t i = 0; i < Holder::kinds; i++) revoke(nextHolder(), anyUp());
}

void RevokedAccess::tryToAddRights(size_t number) {
  const std::string& viewer = bystander_.name;
  const std::vector<Request> requests{
      {"POST", "/drover/access/users", R"({"Name":"minority","Admin":true})"},
      {"POST", "/drover/access/accounts", R"({"Name":"minority","Role":"member"})"},
      {"POST", "/drover/access/members", R"({"Role":"member","Subject":"user:)" + viewer + R"("})"},
      {"POST", "/drover/access/credentials", R"({"Token":true,"Account":")" + viewer + R"("})"},
      {"POST", "/drover/access/invitations", R"({"Role":"owner"})"},
      {"POST", "/drover/access/environments/default/update", R"({"Allow":["build"]})"},
      {"POST", "/drover/access/users/" + disabled_.name + "/update", R"({"Disabled":false})"}};
  std::vector<Response> responses{accept(spareInvitation_, "spare", number)};
  responses.reserve(requests.size() + 1);
  for (const Request& each : requests) responses.push_back(sendAsAdmin(machines_[number], each));
  for (const Response& each : responses) {
    const base::HttpReply reply = await(each);
    if (reply.status != 503)
      throw std::runtime_error("a minority responds to a request for more rights with " +
                               std::to_string(reply.status) + " " + reply.body);
  }
}

std::string RevokedAccess::invite() {
  const std::string link =
      create(machines_[anyUp()], "invitations", R"({"Role":"viewer"})", "Link");
  const size_t start = link.find("token=") + 6;
  return link.substr(start, link.find('&') - start);
}

Response RevokedAccess::accept(const std::string& invitation, const std::string& group,
                               size_t machine) {
  base::JsonWriter json;
  json.object().member("Invitation", invitation).member("Password", "twelve or more characters");
  json.member("User", group + "-" + std::to_string(random_()));
  return sendWith({}, machines_[machine],
                  {"POST", "/drover/login/invitation", json.endObject().text()});
}

size_t RevokedAccess::countUses(const std::vector<Response>& responses, const std::string& group) {
  size_t uses = 0;
  for (const Response& each : responses) uses += await(each).status == 200;
  live(agreeWithin);
  // A request can have created its user although it failed.
  std::set<std::string> users;
  for (const std::unique_ptr<Machine>& machine : machines_.all()) {
    for (const auto& [id, user] : directoryOf(*machine).users()) {
      if (user.name.substr(0, user.name.find('-')) == group) users.insert(id);
    }
  }
  const std::string outcome = "an invitation has signed in " + std::to_string(uses) +
                              " and created " + std::to_string(users.size()) + " users";
  if (users.size() > 1 || uses > users.size()) throw std::runtime_error(outcome);
  tell(outcome);
  return uses;
}

void RevokedAccess::heal() {
  const milliseconds start = passed();
  repair();
  runTurns(1);  // a node that was down may be the only one with a revocation
  while (!isWhole()) {
    if (passed() - start > agreeWithin)
      throw std::runtime_error("5 s after the repair, not all nodes refuse the same credentials");
    live(milliseconds(10));
  }
  tell("all nodes agree after " + std::to_string((passed() - start).count()) + " ms");
  live(claimsWorkAfter);
}

void RevokedAccess::confirmOverTls() {
  const auto confirm = [this](const Holder& holder) {
    Machine& machine = machines_[anyUp()];
    const base::HttpReply reply =
        await(sendWith(holder.proof, machine, {"GET", "/containers/json"}));
    const bool hasExpired =
        holder.kind == Holder::Kind::shortCertificate && machine.dateSkew >= std::chrono::hours(12);
    if (reply.status != (holder.refusedBy.empty() && !hasExpired ? 200 : 403))
      throw std::runtime_error(machine.host->name() + " responds to " + describe(holder) +
                               " with " + std::to_string(reply.status) + " " + reply.body);
  };
  confirm(bystander_);
  for (const Holder& each : holders_) confirm(each);
}

base::HttpReply RevokedAccess::await(const Response& response) {
  while (!*response) live(milliseconds(10));
  return **response;
}

// Time stands still while the nodes are busy, so only turns can interrupt an exchange.
void RevokedAccess::runTurns(size_t count) {
  std::string found;
  machines_.until([&] { return !(found = harm()).empty() || count-- == 0; }, agreeWithin);
  if (!found.empty()) throw std::runtime_error(found);
}

size_t RevokedAccess::anyUp() {
  for (;;) {
    const size_t machine = draw(machines_.size());
    if (machines_[machine].isUp()) return machine;
  }
}

}  // namespace faults
