// docker drover pool.

#include "cli/command.h"

namespace cli {

Commands poolCommands() {
  return {};
}

}  // namespace cli
