#include "operations/providers/protocol.h"

#include <algorithm>
#include <cctype>

#include "base/api_error.h"
#include "base/sandbox.h"
#include "base/text.h"
#include "base/utf8.h"
#include "labels/text.h"

namespace providers {
namespace {

constexpr size_t maxOptions = 100, maxOptionBytes = 4096, maxErrorBytes = 500;
// Shorter words of a secret, such as the name of a region, are also words of ordinary messages.
constexpr size_t shortestCredential = 8;

bool isNameOf(std::string_view name, std::string_view punctuation) {
  const auto isAllowed = [punctuation](char each) {
    return std::isalnum(static_cast<unsigned char>(each)) || punctuation.contains(each);
  };
  return !name.empty() && name.size() <= 64 && std::isalnum(static_cast<unsigned char>(name[0])) &&
         std::ranges::all_of(name, isAllowed);
}

// Options are shown to everyone who can read the pool or the zone.
bool isCredentialName(const std::string& option) {
  std::string name = base::lowered(option);
  std::erase_if(name, [](char each) { return each == '-' || each == '_'; });
  const auto endsWith = [&name](std::string_view end) { return name.ends_with(end); };
  return std::ranges::any_of(
      std::initializer_list<std::string_view>{"password", "secret", "token", "apikey", "accesskey",
                                              "secretkey"},
      endsWith);
}

void mergeOptions(const api::MapChanges& given, Options& options) {
  for (const auto& [name, value] : given) {
    if (!isNameOf(name, "-_."))
      throw base::ApiError(400, "invalid option name " + labels::shown(name) +
                                    "; use letters, digits, hyphens, underscores and dots");
    if (!value) {
      options.erase(name);
      continue;
    }
    if (isCredentialName(name))
      throw base::ApiError(400, "option " + name +
                                    " is a credential; put it into a secret with \"docker secret "
                                    "create\", and name that with --secret");
    if (value->size() > maxOptionBytes || !base::isText(*value))
      throw base::ApiError(400, "option " + name + " must be a string of at most 4096 bytes");
    options[name] = *value;
  }
  if (options.size() > maxOptions) throw base::ApiError(400, "there can be at most 100 options");
}

// Hides each word of the secret, since a message can quote any part of a file with several values.
void hideWords(std::string& text, std::string_view secret) {
  constexpr std::string_view separators = " \t\r\n\"';:=,";
  for (size_t begin = 0; begin < secret.size();) {
    const size_t end = std::min(secret.find_first_of(separators, begin), secret.size());
    const std::string_view word = secret.substr(begin, end - begin);
    const bool isKey =
        secret.substr(end).starts_with('=') && std::ranges::all_of(word, [](char each) {
          return std::isupper(static_cast<unsigned char>(each)) || each == '_';
        });
    begin = end + 1;
    if (word.size() < shortestCredential || isKey) continue;
    for (size_t at = 0; (at = text.find(word, at)) != std::string::npos; at += 3)
      text.replace(at, word.size(), "***");
  }
}

}  // namespace

void changeAccount(const api::ProviderAccountChange& change, Account& account) {
  account.provider = change.provider.value_or(account.provider);
  account.secret = change.secret.value_or(account.secret);
  mergeOptions(change.options, account.options);
  if (account.provider.empty()) throw base::ApiError(400, "name a provider with --provider");
  if (!isProviderName(account.provider))
    throw base::ApiError(400, "invalid provider name " + labels::shown(account.provider));
}

api::ProviderAccount shownAccount(const Account& account) {
  return {account.provider, account.options, account.secret};
}

void writeAccount(base::JsonWriter& json, const Account& account) {
  json.member("Provider", account.provider).members("Options", account.options);
  json.member("Secret", account.secret);
}

std::optional<Description> decodeDescription(std::string name, const rapidjson::Value& response) {
  Description description{std::move(name), std::string(base::text(response, "Kind")),
                          std::string(base::text(response, "Description"))};
  if (description.kind != "pool" && description.kind != "zone") return std::nullopt;
  for (const rapidjson::Value& each : base::elements(response, "Options")) {
    description.options.push_back(
        {std::string(base::text(each, "Name")), std::string(base::text(each, "Description")),
         std::string(base::text(each, "Default")), base::isTrue(each, "Required")});
    if (!isNameOf(description.options.back().name, "-_.")) return std::nullopt;
  }
  if (description.options.size() > maxOptions) return std::nullopt;
  description.takesOtherOptions = base::isTrue(response, "OtherOptions");
  description.secretHelp = base::text(response, "Secret");
  description.needsSecret = base::isTrue(response, "SecretRequired");
  return description;
}

api::Provider shownProvider(const Description& description) {
  api::Provider shown;
  shown.name = description.name;
  shown.kind = description.kind;
  shown.description = description.help;
  std::vector<api::ProviderOption>& options = shown.options.emplace();
  for (const Description::Option& each : description.options)
    options.push_back({each.name, each.help, each.fallback, each.isRequired});
  shown.takesOtherOptions = description.takesOtherOptions;
  shown.secret = description.secretHelp;
  shown.needsSecret = description.needsSecret;
  return shown;
}

std::string whyUnusable(const Description& description, const Account& account) {
  const std::string subject = "provider " + description.name;
  std::vector<std::string> names;
  names.reserve(description.options.size());
  for (const Description::Option& each : description.options) names.push_back(each.name);
  const auto unknown = std::ranges::find_if(account.options, [&names](const auto& each) {
    return !std::ranges::contains(names, each.first);
  });
  if (unknown != account.options.end() && !description.takesOtherOptions)
    return subject + " has no option " + unknown->first +
           (names.empty() ? "" : "; use " + labels::alternatives(names));
  const auto missing = std::ranges::find_if(description.options, [&account](const auto& each) {
    const auto given = account.options.find(each.name);
    return each.isRequired && (given == account.options.end() || given->second.empty());
  });
  if (missing != description.options.end())
    return subject + " needs --opt " + missing->name + "=VALUE: " + missing->help;
  if (description.needsSecret && account.secret.empty())
    return subject + " needs --secret with the name of a secret: " + description.secretHelp;
  return {};
}

bool isProviderName(std::string_view name) {
  return isNameOf(name, "-_");
}

std::string errorOf(const base::CommandResult& result, const std::vector<std::string>& secrets) {
  if (result.status == base::timedOutStatus) return "it did not finish in time";
  if (result.status == 0) return "its output is not a JSON object";
  std::string_view lines = result.err;
  lines = lines.substr(0, lines.find_last_not_of(" \t\r\n") + 1);
  // A credential that the limit would cut in two must still be recognized.
  std::string line(lines.substr(lines.rfind('\n') + 1, 16 * maxOptionBytes));
  for (const std::string& each : secrets) hideWords(line, each);
  std::ranges::replace_if(
      line, [](char each) { return std::iscntrl(static_cast<unsigned char>(each)) != 0; }, ' ');
  line.resize(base::textPrefix(std::string_view(line).substr(0, maxErrorBytes)).size());
  return line.empty() ? "it exited with status " + std::to_string(result.status) : line;
}

}  // namespace providers
