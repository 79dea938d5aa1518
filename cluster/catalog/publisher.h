#pragma once

// What this node tells the others: its containers, what else its engine holds, and the facts of its
// host.

#include <functional>
#include <optional>
#include <string>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/local_containers.h"
#include "cluster/catalog/node_load.h"
#include "cluster/catalog/object_publisher.h"
#include "cluster/catalog/tag_index.h"
#include "cluster/causality.h"
#include "cluster/own_node.h"
#include "cluster/records.h"
#include "docker/container_list_cache.h"
#include "docker/engine.h"
#include "docker/engine_state.h"

namespace catalog {

// Knows which images came from another node, which does not move their tags.
class FetchedImages {
 public:
  virtual ~FetchedImages() = default;
  // Returns whether this engine received the image under this name from another node. Each is
  // reported once.
  virtual bool takeFetched(const std::string& name, const std::string& image) = 0;
};

class Publisher {
 public:
  // `loadAverage` is Daemon::loadAverage(). All must outlive it. Listens to `state` and `lists`
  // from now on.
  Publisher(const Runtime& runtime, docker::Engine& engine, docker::EngineState& state,
            docker::ContainerListCache& lists, cluster::Records& records, cluster::OwnNode& ownNode,
            catalog::ContainerIndex& index, const catalog::TagIndex& tags,
            std::function<std::string()> loadAverage);
  // Calls that are under way to our engine may end only after this, and tell `lists`.
  ~Publisher();

  // Publishes from now on while this node is in a cluster. The feed must be closed before this
  // goes; `tags` must follow it already.
  void follow(catalog::RecordFeed& feed);

  // Our engine's images, as they were last published.
  const InspectedImages& images() const { return objectPublisher_.images(); }
  void setFetchedImages(FetchedImages& images) { fetched_ = &images; }
  // Calls `listener` after this node's containers were published as the engine lists them now.
  void onPublished(std::function<void()> listener) { onPublished_ = std::move(listener); }

  // Other nodes drop the records of an earlier droverd when this one has published its own. `wait`
  // delays that until the records that follow from our containers and specs are published too.
  void setDerivedRecords(std::function<base::Task<>()> wait) { awaitDerived_ = std::move(wait); }

  // One of our containers is about to be stopped: others take it for one that is not healthy until
  // a moment after stopped() was called as often.
  void stopping(const std::string& id);
  void stopped(std::string id);

  // The engine has loaded an image, and its event may not have arrived yet.
  void imagesChanged() { objectPublisher_.changed(docker::ObjectKind::image); }
  // The engine has set this tag, and sends no event with its name.
  void tagged(std::string name) { objectPublisher_.tagged(std::move(name)); }
  // Waits up to a second until the changes of images that the engine has reported are published.
  base::Task<> imagesPublished();

  // Waits until what the engine has done through us by now, or has told, is published; no longer
  // than `limit`. An engine that was away is asked whether it is back.
  base::Task<> published(base::milliseconds limit = cluster::catchUpLimit);

 private:
  void entered();
  void exited();
  void forget(const std::string& id);
  void publishSoon();
  void publishBy(base::Time time);
  base::Task<> publish();
  base::Task<> publishContainers();
  base::Task<> giveWay(size_t containers);
  base::Task<> endStopping(std::string id);
  base::Task<> inspected(std::string id, std::string json);
  void factsChanged();
  base::Task<> publishFacts();
  void putFacts();
  void trail();
  void publishSpecs();
  base::Task<> deriveRecords();
  void finishReload();

  base::Loop& loop_;
  docker::Engine& engine_;
  docker::EngineState& state_;
  docker::ContainerListCache& lists_;
  const cluster::Nodes& nodes_;
  cluster::Records& records_;
  cluster::OwnNode& ownNode_;
  catalog::ContainerIndex& index_;
  base::Log& log_;
  std::function<std::string()> loadAverage_;
  std::function<void()> onPublished_ = [] {};
  std::function<base::Task<>()> awaitDerived_;
  FetchedImages* fetched_ = nullptr;
  catalog::LocalContainers own_;
  catalog::LocalContainers::Sums sums_;
  std::optional<cluster::NodeRecord> facts_;  // as last published
  catalog::SteadyLoad load_;
  uint64_t entered_ = 0;            // how often we entered a cluster
  bool listed_ = false;             // our containers were published since we entered
  bool reloaded_ = false;           // all of ours was
  bool isPending_ = false;          // a change waits for the next round
  uint64_t rounds_ = 0, done_ = 0;  // of publishing, begun and ended
  base::Event published_;
  bool trailingSet_ = false;
  base::Time begunAt_;    // to publish, last time
  base::Time settledAt_;  // by then the engine's list has caught up with its events
  base::Time factsAt_;
  base::Timer trailing_;
  catalog::ObjectPublisher objectPublisher_;
  Controller controller_;
  base::Scope tasks_;
};

}  // namespace catalog
