#pragma once

// Marks the tasks of a preview stack, whose images must not add routes or other settings.

namespace labels {

inline constexpr const char* previewLabel = "io.drover.preview";

}  // namespace labels
