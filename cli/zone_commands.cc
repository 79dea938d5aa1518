// docker drover zone.

#include "cli/command.h"

namespace cli {

Commands zoneCommands() {
  return {};
}

}  // namespace cli
