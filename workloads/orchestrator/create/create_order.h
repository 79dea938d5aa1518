#pragma once

// A request to create a container, as a node that is asked for it understands it: what is asked of
// placement, and what its engine is to get. Pure.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/http.h"
#include "base/status.h"
#include "cluster/catalog/container_record.h"
#include "cluster/catalog/held_claim.h"
#include "docker/create_request.h"
#include "labels/decode.h"

namespace orchestrator {

// From this size on a body is read and written by another thread, while the loop goes on.
constexpr size_t longBody = 64 * 1024;

// What is to be made, on whichever node.
struct CreateOrder {
  std::string target;   // of the request
  std::string headers;  // of it, those that an engine's answer depends on
  docker::CreateRequest request;
  std::string name;  // may be empty
  std::string platform;
  bool balances = false;       // labels::Defaults
  uint64_t term = 0;           // termHeader; 0: it is no task
  std::string token;           // of a reservation that the node has which asked us to make it
  std::string reason;          // reasonHeader
  bool isSaidToBeJson = true;  // by its Content-Type
  bool leaveToEngine = false;  // what an engine checks by itself: see labels::Options
  labels::Decoded asked;
  catalog::ContainerFacts facts;  // of the container that comes of it
};

// All of it but what the body says.
CreateOrder readHead(const base::Head& request, std::string_view query);

// The same with what the body says. The one place where it is parsed.
CreateOrder withBody(CreateOrder order, std::string_view body);

// For a request from another node, which may have replaced the image's name with its ID. The label
// that keeps the name is invalid in a client's request, so it has prevented the decoding of others.
void decodeWithoutAskedImage(CreateOrder& order);

// Marks the container of a client's request as locked or system, if its labels say so.
void markProtection(CreateOrder& order, std::string_view clusterId);
// For the request of a non-admin; see docker::authorLabel.
void markAsMembers(CreateOrder& order);

// What its engine is to get in the place of what was asked for.
struct EngineEdits {
  std::vector<size_t> envTaken;  // which elements of Env were expressions, and become labels
  bool startOnce = false;
  std::string hostname;         // empty: as asked
  std::string publishAddress;   // of ports that name none; empty: any
  bool checkedByNodes = false;  // and so not by the engine
  bool joinsPorts = false;      // see docker/joined_ports.h
  bool marksLabels = false;     // see docker/requested_labels.h
};
EngineEdits editsFor(const CreateOrder& order, std::string publishAddress);

struct EngineRequest {
  docker::CreateRequest request;
  std::string body;  // of it
};
EngineRequest forEngine(docker::CreateRequest request, const EngineEdits& edits);

// What has to be mended before it can be placed.
base::Status malformed(const CreateOrder& order);

}  // namespace orchestrator
