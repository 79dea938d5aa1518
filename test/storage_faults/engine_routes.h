#pragma once

// The part of the Engine API that the fake engine responds to without a stream.

#include <string>

#include "docker/query.h"
#include "test/storage_faults/fake_engine.h"

namespace storage_faults {

struct EngineRequest {
  std::string method, path;  // without the API version
  docker::Query query;
  std::string body;
};

struct EngineResponse {
  int status = 200;
  std::string body = {};
};

// Throws base::ApiError.
EngineResponse respond(FakeEngine& engine, const EngineRequest& request);

}  // namespace storage_faults
