#pragma once

// One question to many nodes at once.

#include <functional>
#include <string>
#include <vector>

#include "base/http_client.h"
#include "base/task.h"
#include "cluster/catalog/merge.h"
#include "cluster/catalog/merge_errors.h"
#include "cluster/catalog/node_client.h"
#include "cluster/nodes.h"
#include "docker/engine.h"

namespace catalog {

// Asks every node of `nodes` and waits for all of them, each for as long as `call` says; the
// answers come in the order of the nodes. Of ourselves `engine` is asked. Nodes that are known to
// be down are not asked: their fault says so. Throws nothing but what comes of being cancelled.
base::Task<std::vector<NodeReply>> askAll(docker::Engine& engine, std::vector<cluster::Node> nodes,
                                          base::HttpCall call);

// The same with a call of its own for each node.
using CallFor = std::function<base::HttpCall(const cluster::Node& node)>;
base::Task<std::vector<NodeReply>> askEach(docker::Engine& engine, std::vector<cluster::Node> nodes,
                                           CallFor callFor);

// For those who choose between answers, and merge them.
NodeAnswer answerOf(NodeReply reply);
std::vector<NodeOutcome> outcomesOf(const std::vector<NodeReply>& replies);
// Those with status 200.
std::vector<NodeAnswer> successesOf(std::vector<NodeReply> replies);

}  // namespace catalog
