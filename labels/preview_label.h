#pragma once

// The label that marks the tasks and networks of a preview stack, and what it changes. Pure.

#include <string_view>

#include "labels/rule.h"

namespace labels {

struct Routes;

inline constexpr const char* previewLabel = "io.drover.preview";
// The hosts that its deploy has accepted for its routes, separated by commas.
inline constexpr const char* previewHostsLabel = "io.drover.preview.hosts";

// Returns whether a service of a preview keeps this label. Of the labels that drover acts on, it
// keeps only those that concern nothing but its own tasks, so a new label is dropped by default.
bool isKeptInPreview(std::string_view key, std::string_view value);

// Appends "@STACK" to the names that a preview's labels define, so that they can neither join nor
// replace production's. A reference to a middleware that these labels do not define stays as it is.
// Does nothing for other containers.
void renamePreviewRoutes(const Labels& labels, Routes& routes);

}  // namespace labels
