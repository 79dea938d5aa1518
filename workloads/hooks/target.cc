#include "workloads/hooks/target.h"

#include <algorithm>
#include <cctype>

#include "base/json.h"
#include "workloads/hooks/chat.h"
#include "workloads/hooks/mail.h"

namespace hooks {
namespace {

constexpr size_t maxTargetName = 64, maxTargetUrl = 2'048, maxTargetEvents = 32;

bool isAlphanumericOr(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [&](char each) {
    return std::isalnum(static_cast<unsigned char>(each)) || others.contains(each);
  });
}

// Returns "https://example.com", or nothing for an invalid URL.
std::string schemeAndHostOf(std::string_view url) {
  const bool isPrintable =
      std::ranges::all_of(url, [](char each) { return each > ' ' && each <= '~'; });
  const bool isHttp = url.starts_with("http://") || url.starts_with("https://");
  if (!isPrintable || !(isHttp || isMailUrl(url))) return {};
  const std::string_view scheme = url.substr(0, url.find('/') + 2);
  std::string_view host = url.substr(scheme.size());
  host = host.substr(0, host.find_first_of("/?#"));
  if (const size_t at = host.rfind('@'); at != host.npos) host.remove_prefix(at + 1);
  if (const size_t colon = host.rfind(':'); colon != host.npos && !host.ends_with(']')) {
    if (host.find_first_not_of("0123456789", colon + 1) != host.npos) return {};
    host = host.substr(0, colon);
  }
  if (!isAlphanumericOr(host, host.starts_with('[') ? "[:.]" : "-._")) return {};
  return std::string(scheme).append(host);
}

Target targetOf(const api::NewNotificationTarget& given) {
  Target target{given.name, given.url, given.format, given.events, given.from, given.to};
  if (target.format.empty()) target.format = isMailUrl(target.url) ? "mail" : "json";
  if (target.events.empty()) target.events = {"alert-firing", "alert-resolved"};
  return target;
}

std::string flawOfNameAndDestination(const Target& target) {
  if (!isAlphanumericOr(target.name, "-._") || target.name.size() > maxTargetName ||
      !isAlphanumericOr(target.name.substr(0, 1), ""))
    return "Name must have 1 to 64 letters, digits, '-', '.' or '_', and start with a letter or "
           "digit";
  if (target.name == "none") return "Name must not be none, which labels use to disable hooks";
  if (isMailUrl(target.url) != (target.format == "mail"))
    return "format mail and a URL that starts with smtp://, smtps:// or plain-smtp:// require "
           "each other";
  if (std::string flaw = flawOfMail(hookOf(target)); !flaw.empty()) return flaw;
  if (target.url.size() > maxTargetUrl || schemeAndHostOf(target.url).empty())
    return "URL must start with http://, https://, smtp://, smtps:// or plain-smtp:// and a host, "
           "and have at most 2048 ASCII characters without spaces";
  return {};
}

}  // namespace

base::Result<Target> parseTarget(const api::NewNotificationTarget& request) {
  Target target = targetOf(request);
  if (std::string flaw = flawOfNameAndDestination(target); !flaw.empty())
    return base::Status(400, flaw);
  if (target.events.size() > maxTargetEvents)
    return base::Status(400, "Events must be a list of at most 32 event names");
  Hook hook;
  std::string flaw = target.format == "mail" ? "" : takeOption(hook, "format", target.format);
  for (const std::string& each : target.events) {
    if (flaw.empty()) flaw = takeOption(hook, "event", each);
  }
  if (flaw.empty()) flaw = flawOfChat(hookOf(target));
  if (!flaw.empty()) return base::Status(400, flaw);
  return target;
}

std::optional<Target> decodeTarget(std::string_view json) {
  Target target = targetOf(base::decodeJson<api::NewNotificationTarget>(base::parseJson(json)));
  if (!flawOfNameAndDestination(target).empty()) return std::nullopt;
  return target;
}

std::string encodeTarget(const Target& target) {
  base::JsonWriter json;
  json.object().member("Name", target.name).member("URL", target.url);
  json.member("Format", target.format);
  if (isMailUrl(target.url)) json.member("From", target.from).members("To", target.recipients);
  return json.members("Events", target.events).endObject().text();
}

api::NotificationTarget shownTarget(const Target& target) {
  api::NotificationTarget shown{target.name,  schemeAndHostOf(target.url), target.format, {}, {},
                                target.events};
  if (!isMailUrl(target.url)) return shown;
  shown.from = target.from;
  shown.to = target.recipients;
  return shown;
}

Hook hookOf(const Target& target) {
  Hook hook{target.name, target.url, {}, {}, target.events, target.from, target.recipients};
  takeOption(hook, "format", target.format);  // an unknown format leaves JSON
  return hook;
}

}  // namespace hooks
