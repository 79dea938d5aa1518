#pragma once

// Runs an operation of this folder on any node, this one included. The operations share the route
// POST /drover/v1/storage/{operation}, and take and return JSON.

#include <functional>
#include <map>
#include <string>

#include "cluster/catalog/context.h"

namespace storage {

// The time limit of an operation that copies data.
inline constexpr std::chrono::hours longestJob(72);

class Peers {
 public:
  explicit Peers(catalog::Context& context);

  using Handler = std::function<base::Task<std::string>(std::string request)>;
  void handle(const std::string& operation, Handler handler);
  // Throws base::ApiError, with the other node's status and message if it has responded.
  base::Task<std::string> call(std::string node, std::string operation, std::string request,
                               base::milliseconds timeout = catalog::changeTimeout);

  std::string self() const { return std::string(nodes_.self().text()); }
  std::optional<cluster::Node> find(const std::string& id) const;
  // Throws base::ApiError if the node is down or has left.
  cluster::Node reachable(const std::string& id) const;
  bool isUp(const std::string& id) const;
  // Returns the ID itself for a node that has left.
  std::string nameOf(const std::string& id) const;
  // Returns the ID of the node that a client names. Throws base::ApiError.
  std::string resolve(std::string_view nameOrId) const;

 private:
  base::Task<std::string> dispatch(const std::string& operation, std::string request) const;

  const cluster::Nodes& nodes_;
  const cluster::Causality& causality_;
  std::map<std::string, Handler> handlers_;
};

// Returns {"ID": id}, the request of most operations.
std::string idRequest(const std::string& id);
std::string requestedId(std::string_view request);

}  // namespace storage
