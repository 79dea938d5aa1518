#include <criterion/criterion.h>

#include "operations/diagnosis/cluster_checks.h"
#include "operations/diagnosis/host_checks.h"
#include "operations/diagnosis/peer_checks.h"

namespace {

// Returns "CHECK:STATUS[@NODE] " for each check that did not pass. Each must have a remedy.
std::string problemsIn(const diagnosis::Findings& findings) {
  std::string text;
  for (const diagnosis::Finding& each : findings) {
    if (each.severity == diagnosis::Severity::ok) continue;
    cr_expect_neq(each.remedy, "", "%s", each.message.c_str());
    text.append(each.check).append(":").append(nameOf(each.severity));
    text.append(each.node.empty() ? "" : "@").append(each.node).append(" ");
  }
  return text;
}

std::string hostProblemsAfter(void (*change)(diagnosis::HostFacts&), const char* overlays = "on") {
  diagnosis::HostFacts facts;
  facts.engineVersion = "28.5.2";
  facts.programs = {"nft", "wg", "curl", "restic", "git", "ssh"};
  change(facts);
  return problemsIn(
      checkHost(facts, {{"overlay_networks", overlays}, {"network_encryption", "on"}}));
}

}  // namespace

Test(host_checks, each_fault_is_one_finding) {
  constexpr uint64_t gib = 1ULL << 30;
  const std::pair<void (*)(diagnosis::HostFacts&), const char*> cases[] = {
      {[](auto&) {}, ""},
      {[](auto& host) { host.engineVersion = "20.10.24+dfsg1"; }, ""},
      {[](auto& host) { host.engineVersion = "19.03.15"; }, "engine:failure "},
      {[](auto& host) { host.isEngineInSwarmMode = true; }, "engine:failure "},
      {[](auto& host) { host.programs.erase("wg"); }, "programs:failure "},
      {[](auto& host) { host.programs.erase("restic"); }, "programs:warning "},
      {[](auto& host) { host.hasIpv6 = false; }, "kernel:failure "},
      {[](auto& host) { host.hasWireguardModule = false; }, "kernel:warning "},
      {[](auto& host) {
         host.disks.push_back({"/", 50 * gib, 1000 * gib});
       },
       ""},
      {[](auto& host) {
         host.disks.push_back({"/", gib, 20 * gib});
       },
       "disk:warning "},
      {[](auto& host) {
         host.disks.push_back({"/", gib, gib, 3, 9000});
       },
       "disk:failure "}};
  for (const auto& [change, expected] : cases)
    cr_expect_eq(hostProblemsAfter(change), expected, "%s", expected);
  cr_expect_eq(hostProblemsAfter([](auto& host) { host.programs.erase("nft"); }, "off"), "");
}

Test(host_checks, certificates_warn_two_weeks_before_they_expire) {
  constexpr int64_t day = 86400, now = 1000 * day;
  using diagnosis::checkCertificates;
  cr_expect_eq(problemsIn(checkCertificates(now + 1, {{"a", now + 15 * day}}, now)), "");
  cr_expect_eq(problemsIn(checkCertificates(now + 1, {{"a", now + day}, {"b", now}}, now)),
               "certificates:warning certificates:failure ");
  cr_expect_eq(problemsIn(checkCertificates(now, {}, now)), "certificates:failure ");
}

Test(cluster_checks, the_quorum_is_a_majority) {
  const std::tuple<size_t, size_t, const char*> cases[] = {{1, 1, "quorum:warning "},
                                                           {2, 2, "quorum:warning "},
                                                           {1, 2, "quorum:failure "},
                                                           {3, 3, ""},
                                                           {2, 3, "quorum:warning "},
                                                           {2, 4, "quorum:failure "},
                                                           {4, 5, ""}};
  for (const auto& [up, all, expected] : cases) {
    std::vector<diagnosis::MemberFacts> members(all);
    for (size_t i = up; i < all; i++) members[i].isUp = false;
    cr_expect_eq(problemsIn(checkCluster(members, {})), expected, "%zu of %zu", up, all);
  }
}

Test(cluster_checks, a_wrong_clock_on_the_comparing_node_is_attributed_to_it) {
  using namespace std::chrono_literals;
  const std::vector<diagnosis::MemberFacts> members{
      {"a", true, "1", {}, 0s}, {"b", true, "1", {}, 1h}, {"c", true, "2", {}, 1h + 1s}};
  cr_expect_eq(problemsIn(checkCluster(members, {})), "versions:warning clock:failure@a ");
}

Test(peer_checks, the_mesh_is_checked_only_with_overlay_networks) {
  const diagnosis::PeerFacts peer{"b", "10.0.0.2", 2377,
                                  "",  true,       overlay::ProbeTable::Way::closed};
  cr_expect_eq(problemsIn(diagnosis::checkPeers({peer}, {7946, 7949})), "mesh:failure ");
  cr_expect_eq(problemsIn(diagnosis::checkPeers({peer}, {7946, 0})), "");
}

Test(finding, an_unknown_status_is_read_as_a_failure) {
  const diagnosis::Findings sent{diagnosis::ok("a", "\"b\""), diagnosis::warning("c", "d", "e")};
  base::JsonWriter json;
  json.object().raw("Checks", base::encodeJson(shownFindings(sent)));
  cr_expect(diagnosis::readFindings(base::parseJson(json.endObject().text()), "Checks") == sent);
  cr_expect(worstOf(diagnosis::readFindings(base::parseJson(R"({"C":[{"Status":"new"},1]})"),
                                            "C")) == diagnosis::Severity::failure);
}
