#include "labels/stored_labels.h"

namespace labels {

std::string_view currentKey(std::string_view stored) {
  if (stored == "io.drover.drain") return "io.drover.drain-timeout";
  if (stored == "io.drover.answered-by") return "io.drover.route-to";
  if (stored == "io.drover.upgrade.keep") return "io.drover.update.keep";
  return stored;
}

std::string renamedLabelError(std::string_view key) {
  const std::string_view current = currentKey(key);
  if (current == key) return {};
  return std::string(key) + ": this label was renamed; use " + std::string(current);
}

}  // namespace labels
