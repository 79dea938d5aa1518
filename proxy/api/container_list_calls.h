#pragma once

// GET /containers/json of all hosts: each gives its own list, and they are merged. Clients that
// watch ask for the same again and again, so what did not change is neither sent nor copied nor
// merged anew.

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/catalog/merge.h"
#include "cluster/freshness.h"
#include "overlay/host_networks.h"
#include "proxy/api/api_context.h"
#include "proxy/merge/merge_plan.h"

namespace proxy {

class ContainerListCalls {
 public:
  // All must outlive it. Bodies that have to be understood may have `maxBody` bytes. With
  // `hasSharedPorts` published ports answer on every node.
  struct Parts : ApiContext {
    cluster::Freshness& freshness;
    const overlay::HostNetworks& hostNetworks;
    bool hasSharedPorts;
  };
  explicit ContainerListCalls(Parts parts) : parts_(parts) {}

  base::Task<> answer(Exchange& exchange, RouteMatch match);

 private:
  // Shared by what is kept and by requests under way, which may outlast it. Equal lists are one.
  using Body = std::shared_ptr<const std::string>;
  // A node's answer.
  struct Part {
    cluster::Node node;
    int status = 0;    // 0: it did not answer
    std::string head;  // of a refusal
    Body body;
  };
  struct Kept {
    std::string tag;
    Body body;
  };
  // One merged list and what it was made of.
  struct KeptMerge {
    std::vector<Body> parts;
    std::optional<catalog::ImageIds> images;
    std::shared_ptr<const catalog::ShownImageIds> shownImageIds;
    overlay::ListedIds networkIds;
    Body body;
  };

  void hideSystemContainers(ContainerListPlan& plan) const;
  base::Task<> refuse(Exchange& exchange, RouteMatch match);
  base::Task<catalog::Located> anchor(ContainerListPlan& plan);
  base::Task<catalog::Located> ancestors(ContainerListPlan& plan);
  catalog::ImageIds withCopies(catalog::ImageIds ids) const;
  base::Task<std::vector<Part>> ask(RouteMatch match, const ContainerListPlan& plan);
  base::Task<> askSelf(RouteMatch match, std::string query, Part& part);
  base::Task<> askOther(std::string target, Part& part);
  Kept& keep(std::pair<cluster::NodeId, std::string> key);
  Body merged(const std::string& target, const ContainerListPlan& plan, std::vector<Part> parts);

  Parts parts_;
  // By node and target, what it said last.
  std::map<std::pair<cluster::NodeId, std::string>, Kept> kept_;
  std::map<std::string, KeptMerge> keptMerges_;  // by the client's target
};

}  // namespace proxy
