#pragma once

// Images from node to node without a registry: what `docker save` gives there is what `docker load`
// gets here, without the layers that our engine has. A whole image is piped through, with no file
// in between.

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/task.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/publisher.h"
#include "cluster/causality.h"
#include "cluster/nodes.h"
#include "cluster/records.h"
#include "docker/engine.h"
#include "workloads/orchestrator/images/layer_fetch.h"

namespace orchestrator {

class ImageTransfer : public catalog::FetchedImages {
 public:
  // All must outlive it. `publishImages` waits until our engine's current images are published.
  ImageTransfer(base::Loop& loop, docker::Engine& engine, const cluster::Nodes& nodes,
                const cluster::Causality& causality, catalog::Locator& locator,
                const catalog::InspectedImages& ours, cluster::Records& records, base::Log& log,
                std::function<base::Task<>()> publishImages,
                std::function<base::Task<>(cluster::Node)> catchUpWith);

  // Fetches an image from another node into our engine; `request` is {"image": ..., "from": node
  // id}. Those who ask for the same image meanwhile wait for the same transfer. If the tag
  // moves meanwhile, its new image is fetched too. Throws base::ApiError with the reason.
  base::Task<> fetch(std::string request);

  // Has the image fetched by `to` from `from`. Throws as fetch() does.
  base::Task<> send(std::string image, cluster::Node from, cluster::Node to);

  // Calls `listener` with the name of each image that droverd has copied to this node or pulled on
  // it.
  using Listener = std::function<void(const std::string& image, bool isPulled)>;
  void onArrival(Listener listener) { listener_ = std::move(listener); }
  // Tells that node's listener of a pull.
  base::Task<> reportPull(std::string image, cluster::Node node);
  void pulled(const std::string& image) const { listener_(image, true); }
  static constexpr const char* pulledRoute = "/drover/v1/images/pulled";

  bool takeFetched(const std::string& name, const std::string& image) override;

 private:
  struct Transfer {
    base::Event ended;
    bool done = false;
    std::string fault;
    TransferProgress progress;
    const base::Stream* source = nullptr;  // while the whole image is piped
  };
  base::Task<> run(std::string image, cluster::Node from, std::shared_ptr<Transfer> transfer);
  base::Task<> receive(std::string image, cluster::Node from, Transfer& transfer);
  // Returns false if the tag is current here, or if no node can send what it means.
  base::Task<bool> followMovedTag(std::string image, Transfer& transfer);
  base::Task<> publishProgress(std::string image, std::string source, const Transfer& transfer);
  base::Task<> load(std::string image, cluster::Node from, Transfer& transfer);
  base::Task<> pipe(std::string image, cluster::Node from, Transfer& transfer);

  base::Loop& loop_;
  docker::Engine& engine_;
  const cluster::Nodes& nodes_;
  const cluster::Causality& causality_;
  catalog::Locator& locator_;
  LayerFetch layers_;
  cluster::Records& records_;
  base::Log& log_;
  std::function<base::Task<>()> publishImages_;
  std::function<base::Task<>(cluster::Node)> catchUpWith_;
  Listener listener_ = [](const std::string&, bool) {};
  std::map<std::string, std::shared_ptr<Transfer>> running_;
  struct Fetched {
    std::string id;
    base::Time until = base::Time::max();  // after that, the image counts as a user's
  };
  std::map<std::string, Fetched> fetched_;  // by name, until it is asked for
  base::Scope tasks_;
};

}  // namespace orchestrator
