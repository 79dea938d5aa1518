#pragma once

// Hooks that send mail: their validation, and the options with which curl sends a message. Pure.

#include <string>
#include <string_view>

#include "workloads/hooks/event.h"
#include "workloads/hooks/hook.h"

namespace hooks {

// smtp:// requires STARTTLS, smtps:// starts with TLS, and plain-smtp:// has no encryption.
bool isMailUrl(std::string_view url);

// Returns what is wrong with the hook's mail server or addresses, or nothing. It quotes neither.
std::string flawOfMail(const Hook& hook);

// Returns the text of the message.
std::string mailText(const Event& event);

// Returns a configuration file for curl. The hook must have no flaw. The event and the text may be
// any bytes, because they are encoded.
std::string mailConfig(const Hook& hook, const Event& event, std::string_view text);

}  // namespace hooks
