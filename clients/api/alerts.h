#pragma once

// Alerts, their rules and silences, and the targets of notifications.

#include "clients/api/common.h"

namespace api {

struct Alert {
  Text id, rule, object, node, state, message;
  int64_t since = 0, resolved = 0;
  bool isSilenced = false;
  void fields(Fields& f) {
    f("ID", id)("Rule", rule)("Object", object)("Node", node);
    f("State", state).oneOf("firing resolved")("Message", message)("Since", since, unixTime);
    f("Resolved", resolved, unixTime)("Silenced", isSilenced);
  }
};

struct AlertList {
  std::vector<Alert> alerts;
  Texts unreachable;
  void fields(Fields& f) { f("Alerts", alerts)("Unreachable", unreachable); }
};

struct AlertRule {
  Text name, description;
  bool isBuiltIn = false, isEnabled = false;
  Text metric;
  int64_t above = 0;
  Text duration, filter;
  void fields(Fields& f) {
    f("Name", name)("Description", description)("BuiltIn", isBuiltIn)("Enabled", isEnabled);
    f("Metric", metric)("Above", above)("For", duration)("Filter", filter);
  }
};

struct AlertRuleChange {
  std::optional<bool> isEnabled;
  std::optional<Text> metric, duration, filter;
  std::optional<int64_t> above;
  RawJson name, description, isBuiltIn;
  void fields(Fields& f) {
    constexpr const char* unused = "Has no effect, so that a listed rule can be sent back.";
    f("Enabled", isEnabled)("Metric", metric, "`cpu`, `memory` or `disk`.");
    f("Above", above, "In percent.")("For", duration)("Filter", filter);
    f("Name", name, unused)("Description", description, unused)("BuiltIn", isBuiltIn, unused);
  }
};

struct Silence {
  Text id, rule, object;
  int64_t until = 0;
  void fields(Fields& f) { f("ID", id)("Rule", rule)("Object", object)("Until", until, unixTime); }
};

struct NewSilence {
  Text rule, object;
  std::optional<Text> duration;
  void fields(Fields& f) {
    f("Rule", rule, "A name, or `all`.")("Object", object)("For", duration);
  }
};

struct NotificationTarget {
  Text name, url, format;
  std::optional<Text> from;
  std::optional<Texts> to;
  Texts events;
  std::optional<Texts> failingOn = {};
  void fields(Fields& f) {
    f("Name", name)("URL", url, "Only the scheme and the host.")("Format", format);
    f("From", from)("To", to)("Events", events);
    f("FailingOn", failingOn, "The nodes whose last event for this target was not delivered.");
  }
};

struct NewNotificationTarget {
  Text name, url, format, from;
  Texts events, to;
  void fields(Fields& f) {
    f("Name", name)("URL", url)(
        "Format", format,
        "`json`, `slack`, `discord`, `telegram`, `ntfy`, `alertmanager` or `mail`.");
    f("Events", events)("From", from, "For mail.")("To", to, "For mail.");
  }
};

}  // namespace api
