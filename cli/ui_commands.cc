#include "cli/command.h"

namespace cli {

Commands uiCommands() {
  return {};
}

}  // namespace cli
