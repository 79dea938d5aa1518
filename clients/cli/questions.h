#pragma once

// Reads a template from the API, and asks its questions on the terminal.

#include <optional>
#include <string>

#include "clients/api/catalogs.h"
#include "clients/cli/answers_file.h"
#include "clients/cli/output.h"

namespace cli {

// `version` is empty for the latest.
Reply<api::Template> getTemplate(Client& client, const std::string& catalog,
                                 const std::string& name, const std::string& version);
// `reference` is [CATALOG/]TEMPLATE[@VERSION]. The default catalog is the built-in one.
Reply<api::Template> getTemplate(Client& client, const std::string& reference);

// Asks on stderr, and reads stdin until the answer looks valid; the server has the last word.
// Returns nothing if the user keeps `previous`, or else the default. `isNew` marks the question.
std::optional<std::string> askQuestion(Context& context, const api::Question& question,
                                       const std::optional<std::string>& previous, bool isNew);

}  // namespace cli
