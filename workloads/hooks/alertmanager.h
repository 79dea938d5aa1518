#pragma once

// The format of Alertmanager's API. Alertmanager keeps its alerts only in memory, and expects its
// clients to repeat them. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "workloads/hooks/event.h"
#include "workloads/hooks/hook.h"

namespace hooks {

// The template of the events that are no alerts. They have no end, so Alertmanager resolves them
// when its resolve_timeout has passed without a repetition.
inline constexpr std::string_view alertmanagerBody =
    R"([{"labels":{"alertname":{{event}},"instance":{{node}},)"
    R"("container":{{container}}},"annotations":{"summary":{{text}}}}])";

// Returns the body for alert-firing or alert-resolved.
std::string alertmanagerAlert(const Event& event);

// Returns the bodies that repeat those of the events that the hook receives. There are none unless
// the hook posts to an Alertmanager.
std::vector<std::string> repeatedBodies(const Hook& hook, const std::vector<Event>& events);

}  // namespace hooks
