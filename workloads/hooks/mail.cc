#include "workloads/hooks/mail.h"

#include <algorithm>
#include <cctype>
#include <ctime>
#include <utility>

#include "base/base64.h"
#include "base/digest.h"
#include "base/utf8.h"

namespace hooks {
namespace {

constexpr std::string_view plainPrefix = "plain-";
constexpr size_t maxRecipients = 16, maxMailAddress = 254, maxMailSubject = 200;
// These many bytes keep a line of base64 within the limits of RFC 2047 and RFC 2045.
constexpr size_t encodedWordBytes = 39, encodedLineBytes = 57;

// Accepts name@domain, without a display name, a comment or quotes.
bool isMailAddress(std::string_view address) {
  auto consistsOf = [](std::string_view text, std::string_view others) {
    return !text.empty() && std::ranges::all_of(text, [&](char each) {
      return std::isalnum(static_cast<unsigned char>(each)) || others.contains(each);
    });
  };
  const size_t at = address.find('@');
  return address.size() <= maxMailAddress && at != address.npos &&
         consistsOf(address.substr(0, at), ".!#$%&'*+-/=?^_`{|}~") &&
         consistsOf(address.substr(at + 1), ".-");
}

// Returns valid UTF-8 on one line.
std::string subjectLineOf(std::string_view text) {
  std::string line(base::textPrefix(text.substr(0, maxMailSubject)));
  std::ranges::replace_if(
      line, [](unsigned char each) { return each < ' ' || each == 0x7F; }, ' ');
  return "[drover] " + line;
}

// Returns the line as the value of a header (RFC 2047).
std::string headerValueOf(std::string_view line) {
  const bool isAscii = std::ranges::all_of(line, [](unsigned char each) { return each < 0x80; });
  if (isAscii && !line.contains("=?")) return std::string(line);
  std::string words;
  while (!line.empty()) {
    const std::string_view part = base::textPrefix(line.substr(0, encodedWordBytes));
    words.append(words.empty() ? "" : "\r\n ").append("=?utf-8?b?" + base::toBase64(part) + "?=");
    line.remove_prefix(part.size());
  }
  return words;
}

std::string base64Lines(std::string_view bytes) {
  std::string lines;
  for (size_t at = 0; at < bytes.size(); at += encodedLineBytes)
    lines.append(at == 0 ? "" : "\r\n").append(base::toBase64(bytes.substr(at, encodedLineBytes)));
  return lines;
}

std::string mailDateOf(int64_t time) {
  const std::time_t seconds = time;
  std::tm date{};
  ::gmtime_r(&seconds, &date);
  std::string text(64, '\0');
  text.resize(std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S +0000", &date));
  return text;
}

std::string curlOption(std::string_view name, std::string_view value) {
  std::string line = std::string(name) + " = \"";
  for (char each : value) {
    if (each == '\r') {
      line += "\\r";
    } else if (each == '\n') {
      line += "\\n";
    } else {
      if (each == '"' || each == '\\') line += '\\';
      line += each;
    }
  }
  return line + "\"\n";
}

}  // namespace

bool isMailUrl(std::string_view url) {
  return url.starts_with("smtp://") || url.starts_with("smtps://") ||
         url.starts_with("plain-smtp://");
}

std::string flawOfMail(const Hook& hook) {
  if (!isMailUrl(hook.url))
    return hook.from.empty() && hook.recipients.empty()
               ? ""
               : "from and to require a URL that starts with smtp://, smtps:// or plain-smtp://";
  std::string_view server = std::string_view(hook.url).substr(hook.url.find("//") + 2);
  if (server.ends_with('/')) server.remove_suffix(1);
  const auto credentials = std::ranges::count(server, '@');
  if (server.empty() || credentials > 1 || server.find_first_of("/?# ") != server.npos)
    return "the URL of a mail server must end in [USER:PASSWORD@]HOST[:PORT]; percent-encode the "
           "user and the password, such as %40 for @";
  if (credentials > 0 && hook.url.starts_with(plainPrefix))
    return "plain-smtp:// would send the password without encryption; use smtp:// or smtps://";
  if (!hook.body.empty()) return "mail has no other format and no template";
  if (!isMailAddress(hook.from)) return "from must be one address, such as drover@example.com";
  if (hook.recipients.empty() || hook.recipients.size() > maxRecipients ||
      !std::ranges::all_of(hook.recipients, isMailAddress))
    return "to must be 1 to 16 addresses, such as ops@example.com";
  return {};
}

std::string mailText(const Event& event) {
  const std::pair<const char*, const std::string&> details[] = {
      {"Event", event.name},          {"Rule", event.rule}, {"Object", event.object},
      {"Container", event.container}, {"Node", event.node}, {"Action", event.action}};
  std::string text = event.text + "\r\n\r\n";
  for (const auto& [name, value] : details) {
    if (!value.empty()) text.append(name).append(": ").append(value).append("\r\n");
  }
  return text;
}

std::string mailConfig(const Hook& hook, const Event& event, std::string_view text) {
  const bool isPlain = hook.url.starts_with(plainPrefix);
  std::string config = curlOption("url", hook.url.substr(isPlain ? plainPrefix.size() : 0));
  if (!isPlain) config += "ssl-reqd\n";
  config += curlOption("mail-from", hook.from);
  // One address that no longer exists must not stop the mail to the others. A test reports it.
  if (event.name != "test") config += "mail-rcpt-allowfails\n";
  std::string recipients;
  for (const std::string& each : hook.recipients) {
    config += curlOption("mail-rcpt", each);
    recipients.append(recipients.empty() ? "" : ",\r\n ").append(each);
  }
  // A retry has the same ID, by which the receiver can detect a duplicate.
  const std::string id = base::sha256(encode(event) + hook.name).substr(0, 32);
  const std::string headers[] = {"Date: " + mailDateOf(event.time),
                                 "From: " + hook.from,
                                 "To: " + recipients,
                                 "Subject: " + headerValueOf(subjectLineOf(event.text)),
                                 "Message-ID: <" + id + hook.from.substr(hook.from.find('@')) + ">",
                                 "Auto-Submitted: auto-generated"};
  for (const std::string& each : headers) config += curlOption("header", each);
  // Standard input holds this configuration, so the text is a part of a form.
  return config + curlOption("form", "=" + base64Lines(text) +
                                         ";type=text/plain; charset=utf-8"
                                         ";headers=\"Content-Transfer-Encoding: base64\"");
}

}  // namespace hooks
