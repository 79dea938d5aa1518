#pragma once

// What a host that joins and the node that lets it in say to each other (POST /drover/v1/join), and
// what is decided about it. JSON in and out; pure.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/ca/cluster_config.h"
#include "cluster/membership/membership.h"
#include "cluster/secret.h"
#include "cluster/types.h"
#include "cluster/wall_clock.h"

namespace cluster {

// What a node tells those who want to join: GET /drover/v1/cluster.
std::string encodeCluster(const std::string& id);
// The id of the cluster of the node at `remote` that tells this. Throws ApiError if it is no such
// answer, or if its droverd and ours would not understand each other.
std::string decodeCluster(std::string_view json, const std::string& remote);

// What the joiner says. Its certificate's request is PEM.
struct JoinRequest {
  Secret secret;  // of the join token
  std::string certificateRequest;
  Member joiner;
  bool answersCallback = false;  // see join_callback.h
};
std::string encode(const JoinRequest& request);

// What it gets.
struct Admission {
  std::string certificate;
  ClusterConfig config;
  std::vector<Member> members;  // those that live
  std::set<NodeId> removed;
  std::map<std::string, std::string> labels = {};  // of its join token
  // Their IDs by the ID of the member; empty if the cluster has no environments.
  std::map<std::string, std::string> environments = {};
};
std::string encode(const Admission& admission);
// Nothing if it is not one for this cluster.
std::optional<Admission> decodeAdmission(std::string_view json, const std::string& cluster);

// Returns the ID of the request's join token (limited_token.h).
std::string presentedTokenId(std::string_view request);
bool answersCallback(std::string_view request);
// Returns the joining node if it may join, and throws ApiError otherwise. With `hasLimitedToken`,
// the caller checks the token.
Member joinerOf(std::string_view request, const ClusterConfig& config,
                const std::set<NodeId>& removed, bool hasLimitedToken = false);
// The certificate that it asks for. Throws ApiError.
std::string certify(std::string_view request, const Member& joiner, const ClusterConfig& config,
                    WallTime now);

}  // namespace cluster
