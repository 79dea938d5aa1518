// A typed request is decoded or refused, and what was decoded survives its own encoding.

#include <string>

#include "base/api_error.h"
#include "base/utf8.h"
#include "clients/api/providers.h"
#include "clients/api/stacks.h"
#include "test/fuzz/feed.h"

namespace {

template <class T>
void decodeTwice(std::string_view body) {
  base::decodeJson<T>(base::parseJson(body));
  std::string encoded;
  try {
    encoded = base::encodeRequest(base::decodeRequest<T>(body));
  } catch (const base::ApiError& error) {
    return fuzz::require(error.status() == 400);
  }
  fuzz::require(base::isText(encoded));
  base::decodeRequest<T>(encoded);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view body(reinterpret_cast<const char*>(data), size);
  decodeTwice<api::Deploy>(body);
  decodeTwice<api::PoolSpec>(body);
  return 0;
}
