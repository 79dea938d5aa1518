// Who is let in, what he gets, and how both are said.

#include "cluster/agent/admission.h"

#include <criterion/criterion.h>

#include <string>

#include "base/api_error.h"
#include "base/json.h"
#include "cluster/ca/certificates.h"
#include "cluster/wire_version.h"
#include "test/cluster/certificate_time.h"
#include "test/node_id.h"

using namespace cluster;
using test::certificateTime;
using test::node;

namespace {

struct Cluster {
  Cluster() {
    Credentials authority = makeAuthority(certificateTime);
    config.id = node('c').text();
    config.serial = 1;
    config.authorities = {authority.certificate};
    config.authorityKey = authority.key.reveal();
    config.gossipKeys = {std::string(32, 'k')};
    config.workerSecret = "worker";
    config.managerSecret = "manager";
  }

  // The status of the refusal; 200 if he is let in.
  int statusFor(const std::string& request, const std::set<NodeId>& removed = {}) {
    try {
      certify(request, joinerOf(request, config, removed), config, certificateTime);
    } catch (const base::ApiError& refused) {
      return refused.status();
    }
    return 200;
  }

  ClusterConfig config;
};

JoinRequest requestOf(const char* secret = "worker") {
  JoinRequest request;
  request.secret = Secret(secret);
  request.certificateRequest = makeRequest(makeKey(), node('j'), std::string(node('c').text()));
  request.joiner.id = node('j');
  request.joiner.name = "host-j";
  request.joiner.gossip = *Endpoint::parse("10.0.0.9", 7946);
  request.joiner.apiPort = 2377;
  return request;
}

std::string without(const std::string& text, const std::string& part, const std::string& instead) {
  size_t at = text.find(part);
  cr_assert_neq(at, std::string::npos, "%s", part.c_str());
  return std::string(text).replace(at, part.size(), instead);
}

}  // namespace

Test(admission, either_token_lets_in_as_an_equal) {
  Cluster cluster;
  for (const char* secret : {"worker", "manager"}) {
    std::string request = encode(requestOf(secret));
    Member joiner = joinerOf(request, cluster.config, {});
    cr_expect(joiner.id == node('j'));
    cr_expect_eq(joiner.name, "host-j");
    cr_expect_eq(joiner.gossip.text(), "10.0.0.9:7946");
    cr_expect_eq(joiner.apiPort, 2377);
    std::string certificate = certify(request, joiner, cluster.config, certificateTime);
    VerifiedCertificate verified =
        verifyCertificate(certificate, cluster.config.authorities.front(), certificateTime);
    cr_assert(verified.identity);
    cr_expect(verified.identity->node == node('j'));
  }
}

Test(admission, who_cannot_come_in_is_told_why) {
  Cluster cluster;
  std::string good = encode(requestOf());
  cr_expect_eq(cluster.statusFor(good), 200);
  cr_expect_eq(cluster.statusFor(good, {node('j')}), 403, "removed");
  const struct {
    std::string request;
    int status;
  } cases[] = {
      {"", 403},
      {"[]", 403},
      {"{\"secret\":7}", 403},
      {encode(requestOf("")), 403},
      {encode(requestOf("workers")), 403},
      {without(good, "10.0.0.9", "example.org"), 400},
      {without(good, "7946", "0"), 400},
      {without(good, "2377", "65536"), 400},
      {without(good, "\"wireVersion\":" + std::to_string(wireVersion), "\"wireVersion\":0"), 400},
      {without(good, "\"oldestReader\":3", "\"oldestReader\":5"), 400},
      {without(good, "host-j", "host j"), 400},
      {without(good, "BEGIN CERTIFICATE REQUEST", "BEGIN NOTHING"), 400},
      {without(good, std::string(node('j').text()), std::string(node('i').text())), 400},
  };
  for (const auto& each : cases)
    cr_expect_eq(cluster.statusFor(each.request), each.status, "%s", each.request.c_str());
}

Test(admission, who_would_not_be_understood_is_told_which_side_to_update) {
  Cluster cluster;
  auto refusal = [&cluster](const std::string& request) -> std::string {
    try {
      joinerOf(request, cluster.config, {});
    } catch (const base::ApiError& refused) {
      return refused.what();
    }
    return "";
  };
  std::string good = encode(requestOf());
  cr_expect_eq(refusal(good), "");
  std::string why = refusal(without(good, "\"wireVersion\":4", "\"wireVersion\":2"));
  cr_expect_eq(why,
               "the cluster's droverd is too new for the joining node (wire format version 2 on "
               "the remote node, 4 on this node); install the same release on the joining node",
               "%s", why.c_str());
  cr_expect_eq(refusal(without(good, "\"wireVersion\":4", "\"wireVersion\":3")), "");
  std::string newer = without(good, "\"wireVersion\":4", "\"wireVersion\":5");
  cr_expect_eq(refusal(newer), "", "what it writes can be read");
  why = refusal(without(newer, "\"oldestReader\":3", "\"oldestReader\":5"));
  cr_expect_eq(why,
               "the cluster's droverd is too old for the joining node (wire format version 5 on "
               "the remote node, 4 on this node); upgrade the cluster's nodes first",
               "%s", why.c_str());
}

Test(admission, who_joins_sees_first_whether_it_would_be_understood) {
  const std::string id(node('c').text());
  auto decoded = [](const std::string& json) -> std::string {
    try {
      return decodeCluster(json, "10.0.0.1:2377");
    } catch (const base::ApiError& refused) {
      return refused.what();
    }
  };
  cr_expect_eq(decoded(encodeCluster(id)), id);
  auto of = [&id](const std::string& versions) {
    return "{\"id\":\"" + id + "\"" + versions + "}";
  };
  cr_expect_eq(decoded(of(",\"wireVersion\":5,\"oldestReader\":4")), id);
  std::string why = decoded(of(",\"wireVersion\":5,\"oldestReader\":5"));
  cr_expect_eq(why,
               "10.0.0.1:2377 runs a newer, incompatible droverd (wire format version 5 on the "
               "remote node, 4 on this node); install the same release on this node",
               "%s", why.c_str());
  why = decoded(of(""));
  cr_expect_eq(why,
               "10.0.0.1:2377 runs an older, incompatible droverd (wire format version 0 on the "
               "remote node, 4 on this node); upgrade the cluster's nodes first",
               "%s", why.c_str());
  for (const char* wrong : {"", "[]", "{\"id\":\"x\",\"wireVersion\":1}"})
    cr_expect_eq(decoded(wrong),
                 "10.0.0.1:2377 did not respond like droverd; check the address and port");
}

Test(admission, what_the_joiner_gets_goes_there_and_back) {
  Cluster cluster;
  Admission admission;
  admission.certificate = "certificate";
  admission.config = cluster.config;
  admission.members = {requestOf().joiner};
  admission.removed = {node('x'), node('y')};
  std::string text = encode(admission);
  std::optional<Admission> back = decodeAdmission(text, cluster.config.id);
  cr_assert(back);
  cr_expect_eq(back->certificate, "certificate");
  cr_expect(back->config == cluster.config);
  cr_assert_eq(back->members.size(), 1);
  cr_expect(back->members[0].id == node('j'));
  cr_expect_eq(back->members[0].wireVersion, wireVersion);
  cr_expect(back->removed == admission.removed);

  cr_expect_not(decodeAdmission(text, std::string(node('d').text())), "of another cluster");
  cr_expect_not(decodeAdmission("{}", cluster.config.id));
  cr_expect_not(decodeAdmission(text.substr(0, text.size() / 2), cluster.config.id));
  // A member that is none is left out, the others remain.
  back = decodeAdmission(without(text, "10.0.0.9", "10.0.0"), cluster.config.id);
  cr_assert(back);
  cr_expect(back->members.empty());
}
