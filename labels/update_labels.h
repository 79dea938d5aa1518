#pragma once

// The labels that say how a Compose container is replaced, and what a new image causes. Pure.

#include <chrono>

#include "labels/identity.h"

namespace labels {

struct Reading;

inline constexpr const char* updateOrderLabel = "io.drover.update.order";
inline constexpr const char* updateDeadlineLabel = "io.drover.update.deadline";
inline constexpr const char* sharedDataLabel = "io.drover.update.shared-data";
inline constexpr const char* imageWatchLabel = "io.drover.image.watch";
inline constexpr const char* imageActionLabel = "io.drover.image.action";
inline constexpr const char* builderLabel = "io.drover.builder";  // of a node

// Returns whether Compose has created the container with `up`. Tasks inherit Compose's other labels
// from the images that it builds.
bool isComposeReplica(const Labels& labels);

bool asksToStartFirst(const Labels& labels);
// Returns whether such a container runs beside its predecessor until it is ready.
inline bool startsFirst(const Labels& labels) {
  return asksToStartFirst(labels) && isComposeReplica(labels);
}
bool sharesData(const Labels& labels);
std::chrono::milliseconds updateDeadlineOf(const Labels& labels);

// Returns 0 if the image is not watched.
std::chrono::milliseconds imageWatchOf(const Labels& labels);
bool notifiesOfImage(const Labels& labels);

// For the table of keys.
void readUpdateOrder(Reading& reading);
void readUpdateDeadline(Reading& reading);
void readSharedData(Reading& reading);
void readImageWatch(Reading& reading);
void readImageAction(Reading& reading);

}  // namespace labels
