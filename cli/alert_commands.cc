#include "cli/command.h"

namespace cli {

Commands alertCommands() {
  return {};
}

}  // namespace cli
