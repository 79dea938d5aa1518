#pragma once

// Owns an object of a C library.

#include <memory>

namespace cli {

template <auto release>
struct Releases {
  void operator()(auto* object) const { release(object); }
};

template <class T, auto release>
using Owned = std::unique_ptr<T, Releases<release>>;

}  // namespace cli
