#pragma once

// A port on 127.0.0.1, to which the browser brings the result of a sign-in at a provider. The code
// is useless without the verifier that only this process has.

#include <cstdint>
#include <string>

#include "base/fd.h"

namespace cli {

class CodeListener {
 public:
  CodeListener();
  uint16_t port() const;
  // Throws if the browser brings an error, or nothing within ten minutes.
  std::string waitForCode();

 private:
  base::Fd listener_;
};

}  // namespace cli
