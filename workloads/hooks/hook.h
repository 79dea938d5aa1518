#pragma once

// One item of the setting `hooks`: who is told of which events, and how. Written as Docker's
// --mount is: name=ops,url=https://example.com/x,format=slack,event=node-down. Pure.

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "workloads/hooks/event.h"

namespace hooks {

struct Hook {
  std::string name;                 // for labels and the log; may be empty
  std::string url;                  // that is posted to, or of a mail server; it may be a secret
  std::string program;              // that is run instead
  std::string body;                 // a template; empty: the event's JSON
  std::vector<std::string> events;  // empty: all that are not opt-in
  std::string from = {};            // the addresses of mail
  std::vector<std::string> recipients = {};

  bool operator==(const Hook&) const = default;
};

// The reason of a failure quotes nothing of the text.
base::Result<Hook> parseHook(std::string_view text);
// Applies one option, such as "format" and "slack". Returns what is wrong with it, or nothing.
std::string takeOption(Hook& hook, std::string_view key, std::string_view value);
// What parseHook() reads as the same.
std::string textOf(const Hook& hook);

// Whether this one of all hooks is told of the event: the one that its action names, or, if there
// is none of that name, those that ask for such events.
bool hears(const Hook& hook, const std::vector<Hook>& all, const Event& event);

// What is posted, mailed or given to the program: in the template {{event}}, {{text}}, {{node}},
// {{container}}, {{rule}} and {{object}} become JSON strings.
std::string bodyFor(const Hook& hook, const Event& event);

}  // namespace hooks
