#pragma once

// Whether another node would still answer as it did before. It is asked, and answers, by one
// datagram each, which takes both a fraction of the time that a call over mutual TLS does: for
// clients who ask for the same again and again, where next to nothing changes in between.
//
// An answer is as fresh as that to a call: a node looks when it has got the question. But it
// answers only if it can at once, and a datagram may be lost.
// So whoever gets no yes asks over HTTP, with If-None-Match, as if he had not asked before.

#include <functional>
#include <string>

#include "base/task.h"
#include "cluster/types.h"

namespace cluster {

class Freshness {
 public:
  // Whether a GET of `target` by another node would have an answer with the ETag `tag`. Must tell
  // at once; false if that cannot be told.
  using Look = std::function<bool(const std::string& target, const std::string& tag)>;

  virtual ~Freshness() = default;
  // Whether `node` has said that its answer to a GET of `target` still has the ETag `tag`, asked
  // after this was called. Ends within some tens of milliseconds, and at once for a node that is
  // not well, or has lately not answered such questions in that time.
  virtual base::Task<bool> isStill(NodeId node, std::string target, std::string tag) = 0;
};

}  // namespace cluster
