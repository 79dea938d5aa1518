#include "labels/update_labels.h"

#include "labels/keys.h"
#include "labels/quantity.h"
#include "labels/words.h"

namespace labels {
namespace {

std::string_view updateLabel(const Labels& labels, const char* name) {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string_view() : trimmed(found->second);
}

void requireSecondOrMore(std::string_view value) {
  const std::optional<std::chrono::milliseconds> duration = parseDuration(value);
  if (!duration || *duration < std::chrono::seconds(1))
    throw BadValue{0, shown(value) + " is not a duration of at least 1s, such as 5m or 24h"};
}

void warnUnlessUpdated(Reading& reading) {
  if (!reading.policy.isTask && !isComposeReplica(reading.policy.labels) &&
      !reading.policy.labels.contains("com.docker.compose.oneoff"))
    reading.warnings.emplace_back("applies only to the containers of Compose and of services");
}

}  // namespace

bool isComposeReplica(const Labels& labels) {
  return labels.contains("com.docker.compose.container-number") &&
         updateLabel(labels, "com.docker.compose.oneoff") != "True" &&
         !labels.contains("com.docker.swarm.task.id");
}

bool asksToStartFirst(const Labels& labels) {
  return equalIgnoringCase(updateLabel(labels, updateOrderLabel), "start-first");
}

bool sharesData(const Labels& labels) {
  return parseBoolean(updateLabel(labels, sharedDataLabel)).value_or(false);
}

std::chrono::milliseconds updateDeadlineOf(const Labels& labels) {
  return parseDuration(updateLabel(labels, updateDeadlineLabel)).value_or(std::chrono::minutes(10));
}

std::chrono::milliseconds imageWatchOf(const Labels& labels) {
  return parseDuration(updateLabel(labels, imageWatchLabel)).value_or(std::chrono::milliseconds(0));
}

bool notifiesOfImage(const Labels& labels) {
  return equalIgnoringCase(updateLabel(labels, imageActionLabel), "notify");
}

void readUpdateOrder(Reading& reading) {
  chosen<bool>(reading.value, "update order", {{"stop-first", false}, {"start-first", true}});
  warnUnlessUpdated(reading);
}

// It also applies to the edit of a single container.
void readUpdateDeadline(Reading& reading) {
  requireSecondOrMore(reading.value);
}

void readSharedData(Reading& reading) {
  yesOrNo(reading.value);
}

void readImageWatch(Reading& reading) {
  requireSecondOrMore(reading.value);
  warnUnlessUpdated(reading);
}

void readImageAction(Reading& reading) {
  chosen<bool>(reading.value, "action", {{"update", false}, {"notify", true}});
  if (!reading.policy.labels.contains(imageWatchLabel))
    reading.warnings.emplace_back("has no effect without io.drover.image.watch");
}

}  // namespace labels
