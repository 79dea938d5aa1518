#pragma once

// What is asked about images of all hosts: each may be on any of them, or on several.

#include <string>
#include <vector>

#include "base/status.h"
#include "cluster/catalog/publisher.h"
#include "cluster/catalog/stale_tags.h"
#include "cluster/causality.h"
#include "docker/filtered_query.h"
#include "proxy/api/all_nodes.h"
#include "proxy/api/api_context.h"
#include "proxy/api/object_calls.h"
#include "proxy/merge/image_filter.h"
#include "workloads/orchestrator/create/container_create.h"
#include "workloads/orchestrator/images/admin_images.h"
#include "workloads/orchestrator/images/image_transfer.h"

namespace proxy {

class ImageCalls {
 public:
  // What it is made of; all must outlive it.
  struct Parts : ApiContext {
    orchestrator::ImageTransfer& transfer;
    orchestrator::ContainerCreate& creation;
    ObjectCalls& objects;
    AllNodes& all;
    orchestrator::AdminImages& adminImages;
    cluster::Causality& causality;
    catalog::Publisher& publisher;
  };
  explicit ImageCalls(Parts parts) : parts_(parts) {}

  // GET /images/json
  base::Task<> list(Exchange& exchange, RouteMatch match);
  // GET /images/{name}/json
  base::Task<> inspect(Exchange& exchange, RouteMatch match);
  // The same on a host that is in no cluster.
  base::Task<> inspectHere(Exchange& exchange, RouteMatch match);
  // POST /images/{name}/tag: wherever it is. Who is away learns what the new name means when it is
  // back (tag_index.h).
  base::Task<> tag(Exchange& exchange, RouteMatch match);
  // DELETE /images/{name}: wherever it is, or nowhere: not if one who may have it cannot be asked,
  // which would bring it back, nor if the engine of a container of it refuses.
  base::Task<> remove(Exchange& exchange, RouteMatch match);
  // GET /images/get and /images/{name}/get: what is not here is brought here first.
  base::Task<> save(Exchange& exchange, RouteMatch match);
  // POST /images/{name}/push. Without a tag: all tags, which are brought to one node first.
  base::Task<> push(Exchange& exchange, RouteMatch match);
  // POST /images/create, on the node where the container that asks for it is to be.
  base::Task<> pull(Exchange& exchange, RouteMatch match);
  // POST /images/load
  base::Task<> load(Exchange& exchange, RouteMatch match);
  // GET /distribution/{name}/json
  base::Task<> distribution(Exchange& exchange, RouteMatch match);

 private:
  RelayOptions withStoredAuth(Exchange& exchange, std::string_view image) const;
  base::Task<> inspectOn(Exchange& exchange, RouteMatch match, cluster::Node node);
  base::Transfer::Inspect registryRecorder(const catalog::Principal& client,
                                           std::string name) const;
  base::Task<std::string> idOn(cluster::Node node, std::string object);
  catalog::CallFor callForCopies(const Exchange& exchange, RouteMatch match) const;
  base::Task<> cutList(Exchange& exchange, RouteMatch match, docker::FilteredQuery query);
  base::Task<> pushAll(Exchange& exchange, RouteMatch match, std::string repository);
  // The lists of several nodes as one, in which each tag is at the image that it means. `byName`:
  // they were asked for by their names.
  std::string merge(std::vector<catalog::NodeAnswer> answers, bool byName,
                    std::string_view version) const;
  struct Anchor {
    std::optional<int64_t> created;
    catalog::Located located;  // why there is none
  };
  base::Task<Anchor> anchor(std::string image);
  base::Task<std::map<std::string, int64_t>> momentsOf(std::vector<std::string> ids,
                                                       cluster::Node node);
  catalog::IsStaleTag staleness() const;
  // The node that has them then; nothing if nobody has such a tag. If some cannot be had, nothing
  // is brought anywhere.
  using Gathered = base::Result<std::optional<cluster::Node>>;
  base::Task<Gathered> gather(std::string repository, bool here);
  base::Task<base::Status> bringHere(std::string image);

  Parts parts_;
};

}  // namespace proxy
