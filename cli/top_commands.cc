#include "cli/command.h"

namespace cli {

Commands topCommands() {
  return {};
}

}  // namespace cli
