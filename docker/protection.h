#pragma once

// Locked and system objects, which droverd keeps clients from removing.
//
// An engine merges an image's labels into its containers, so a container's own io.drover.lock does
// not show who set it. droverd therefore marks a container when its create request has the label.
// The mark holds the cluster's ID, which an image from elsewhere cannot know. Pure.

#include <functional>
#include <string>
#include <string_view>

namespace docker {

enum class Protection { none, locked, system };

inline constexpr const char* lockLabel = "io.drover.lock";
inline constexpr const char* systemLabel = "io.drover.system";
inline constexpr const char* rancherSystemLabel = "io.rancher.container.system";
// Outside of io.drover.*, because earlier releases reject labels there that they do not know.
inline constexpr const char* protectionMarkLabel = "drover.protection";
// droverd sets it to `memberAuthor` if a non-admin may have written a container's route labels.
inline constexpr const char* authorLabel = "drover.author";
inline constexpr const char* memberAuthor = "member";
// The leader sets it on the task of a service that non-admins can only view.
inline constexpr const char* protectedTaskLabel = "drover.protected-task";
// With the value "true", it lifts all protection and shows system objects in lists.
inline constexpr std::string_view systemHeader = "Drover-System";

// Returns the protection that a set of labels requests. `isSet` tests one boolean label.
Protection requestedProtection(const std::function<bool(const char* label)>& isSet);

// Returns the value of the mark; it is empty for Protection::none.
std::string protectionMark(Protection protection, std::string_view clusterId);
Protection markedProtection(std::string_view mark, std::string_view clusterId);

// Returns the JSON without the three drover.* labels above, and that of requested_labels.h.
std::string withoutProtectionMarks(std::string json);

// Returns the error for a request to `action` (such as "remove") a protected object.
std::string whyProtected(std::string_view action, std::string_view kind, std::string_view name,
                         Protection protection);

}  // namespace docker
