// Any bytes as a notification target, or as the text of an event that is mailed.

#include "test/fuzz/feed.h"
#include "test/workloads/hooks/requested_target.h"
#include "workloads/hooks/mail.h"
#include "workloads/hooks/target.h"

#include <algorithm>
#include <string>

namespace {

// Neither the hook nor the text adds an option for curl, or a header.
void checkMail(const hooks::Hook& hook, const std::string& text) {
  const hooks::Event event{text, text, text};
  const std::string config = mailConfig(hook, event, bodyFor(hook, event));
  const size_t options = 9 + hook.recipients.size() + (hook.url.starts_with("smtp") ? 1 : 0) +
                         (text == "test" ? 0 : 1);
  fuzz::require(static_cast<size_t>(std::ranges::count(config, '\n')) == options);
  const std::string headers = config.substr(0, config.rfind("\nform = "));
  for (size_t at = headers.find('\\'); at != headers.npos; at = headers.find('\\', at + 2))
    fuzz::require(headers[at + 1] != 'n' || headers[at + 2] == ' ');
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  checkMail(hooks::parseHook("url=smtp://host,from=a@b,to=c@d").value(), text);
  const base::Result<hooks::Target> target = requestedTarget(text);
  if (!target.ok()) return 0;
  fuzz::require(hooks::decodeTarget(encodeTarget(target.value())) == target.value());
  if (hooks::isMailUrl(target.value().url)) checkMail(hookOf(target.value()), "text");
  return 0;
}
