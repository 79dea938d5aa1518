#include "labels/stored_labels.h"

namespace labels {

std::string_view currentKey(std::string_view stored) {
  if (stored == "io.drover.drain") return "io.drover.drain-timeout";
  if (stored == "io.drover.answered-by") return "io.drover.route-to";
  if (stored == "io.drover.upgrade.keep") return "io.drover.update.keep";
  return stored;
}

}  // namespace labels
