#include "storage/model/target.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <set>

#include "base/api_error.h"
#include "base/size.h"
#include "base/text.h"
#include "base/text_file.h"
#include "labels/text.h"
#include "storage/model/snapshot.h"

namespace storage {
namespace {

constexpr std::array credentialNames{"AWS_ACCESS_KEY_ID",    "AWS_SECRET_ACCESS_KEY",
                                     "AWS_SESSION_TOKEN",    "AWS_DEFAULT_REGION",
                                     "RESTIC_REST_USERNAME", "RESTIC_REST_PASSWORD"};

constexpr std::array limitOptions{"limit-upload", "limit-download"};
// Others, such as sftp.command, would run programs.
constexpr std::array backendOptions{"s3.storage-class", "s3.region",        "s3.bucket-lookup",
                                    "s3.connections",   "rest.connections", "sftp.connections"};

[[noreturn]] void refuseTarget(const std::string& why) {
  throw base::ApiError(400, "invalid backup target: " + why);
}

// Without a byte order mark and carriage returns.
std::string normalizedText(std::string_view text) {
  std::string plain(base::utf8Text(text, "the input"));
  std::erase(plain, '\r');
  return plain;
}

std::string checkedUrl(std::string_view given) {
  std::string url(base::trimmed(given));
  while (url.size() > 1 && url.back() == '/') url.pop_back();
  if (url.size() > 1024 || labels::hasControls(url)) refuseTarget("the URL is not valid");
  if (url.starts_with('/')) {
    if (url == "/" || (url + "/").contains("/../"))
      refuseTarget("the directory must be below / and must not contain \"..\"");
    return url;
  }
  if (url.starts_with("s3://"))
    refuseTarget("an S3 URL names the server, as in s3:https://s3.amazonaws.com/BUCKET/PREFIX");
  const std::string kind = url.substr(0, url.find(':') + 1);
  std::string_view rest = std::string_view(url).substr(kind.size());
  const bool isHttp = rest.starts_with("http://") || rest.starts_with("https://");
  const bool hasSlashes = isHttp || rest.starts_with("//");
  if (hasSlashes) rest.remove_prefix(rest.find("//") + 2);
  const std::string_view server = rest.substr(0, rest.find('/'));
  const size_t at = server.rfind('@');
  if (at != server.npos && server.find(':') < at)
    refuseTarget("the URL contains a password; pass it with --credentials-stdin");
  const bool hasPath = server.size() < rest.size();
  const bool isComplete =
      (kind == "s3:" && hasPath) || (kind == "rest:" && isHttp) ||
      (kind == "sftp:" && !isHttp && (hasSlashes ? hasPath : server.contains(':')));
  if (!isComplete || server.empty() || server.front() == '-' ||
      server.substr(at + 1).starts_with('-') || server.contains(' '))
    refuseTarget(
        "the URL must be s3:SERVER/BUCKET[/PREFIX], sftp:USER@HOST:PATH, "
        "rest:https://SERVER[/PATH] "
        "or an absolute directory");
  return url;
}

// Returns the value without its quotes, and without a comment after it.
std::string_view assignedValue(std::string_view text) {
  if (text.starts_with('"') || text.starts_with('\'')) {
    const size_t end = text.find(text.front(), 1);
    const std::string_view rest = end == text.npos ? text : base::trimmed(text.substr(end + 1));
    if (rest.empty() || rest.starts_with('#')) return text.substr(1, end - 1);
    if (text.size() > 1 && text.back() == text.front()) return text.substr(1, text.size() - 2);
    return text;
  }
  return base::trimmed(text.substr(0, std::min(text.find(" #"), text.find("\t#"))));
}

// Accepts a shell's environment file, and a profile of ~/.aws/credentials.
std::map<std::string, std::string> readCredentials(const std::string& text) {
  std::map<std::string, std::string> environment;
  size_t number = 0;
  for (const labels::Part& part : labels::parts(text, '\n')) {
    const std::string where = "line " + std::to_string(++number) + " of the credentials ";
    std::string_view line = part.text;
    if (line.empty() || std::string_view("#;[").contains(line.front())) continue;
    if (line.starts_with("export ")) line.remove_prefix(7);
    const size_t equals = line.find('=');
    std::string_view given = base::trimmed(line.substr(0, equals));
    if (labels::equalIgnoringCase(given, "region") || given == "AWS_REGION")
      given = "AWS_DEFAULT_REGION";
    const auto* name = std::ranges::find_if(
        credentialNames, [&](const char* each) { return labels::equalIgnoringCase(each, given); });
    if (equals == line.npos || name == credentialNames.end())
      refuseTarget(where + "must be NAME=VALUE, where NAME is " +
                   labels::alternatives({credentialNames.begin(), credentialNames.end()}));
    const std::string_view value = assignedValue(base::trimmed(line.substr(equals + 1)));
    if (!environment.emplace(*name, value).second)
      refuseTarget(where + "repeats " + *name + "; pass only one profile");
  }
  return environment;
}

// Returns "TYPE KEY" for each line, which may start with a host name as ssh-keyscan prints it.
std::string readHostKeys(const std::string& text) {
  std::string keys;
  for (const labels::Part& line : labels::parts(text, '\n')) {
    const std::vector<labels::Part> words = labels::parts(line.text, ' ');
    for (size_t i = 1; i < words.size() && !line.text.starts_with('#'); i++) {
      if (words[i].text.starts_with("AAAA"))
        keys.append(words[i - 1].text).append(" ").append(words[i].text).append("\n");
    }
  }
  if (keys.empty())
    refuseTarget("SFTP needs the server's key; pass --host-key \"$(ssh-keyscan HOST)\"");
  return keys;
}

void checkOption(const std::string& name, const std::string& value) {
  const bool isLimit = std::ranges::contains(limitOptions, name);
  if (!isLimit && !std::ranges::contains(backendOptions, name)) {
    std::vector<std::string_view> all(limitOptions.begin(), limitOptions.end());
    all.insert(all.end(), backendOptions.begin(), backendOptions.end());
    refuseTarget("an option must be " + labels::alternatives({all.begin(), all.end()}));
  }
  const bool isNumber = isLimit || name.ends_with(".connections");
  const uint64_t number = base::parseCount(value).value_or(0);
  if (isNumber ? number == 0 || number > INT32_MAX : !isPlainName(value))
    refuseTarget("the option " + name + " needs " + (isNumber ? "a positive number" : "one word") +
                 (isLimit ? " of KiB per second" : ""));
}

}  // namespace

std::vector<std::string> targetFlags(const Target& target) {
  std::vector<std::string> flags;
  for (const auto& [name, value] : target.options) {
    const bool isLimit = std::ranges::contains(limitOptions, name);
    flags.push_back(
        std::string(isLimit ? "--" : "--option=").append(name).append("=").append(value));
  }
  return flags;
}

Target requestedTarget(const api::BackupLocation& request) {
  Target target;
  target.url = checkedUrl(request.url);
  target.options = request.options;
  for (const auto& [name, value] : target.options) checkOption(name, value);
  const std::string credentials = normalizedText(request.credentials);
  target.caCertificate = normalizedText(request.caCertificate);
  if (!target.caCertificate.empty() && !target.caCertificate.contains("-----BEGIN"))
    refuseTarget("the CA certificate is not in PEM format");
  if (!target.isSftp()) {
    target.environment = readCredentials(credentials);
    // Otherwise restic asks the cloud's metadata service for the host's own credentials.
    if (target.url.starts_with("s3:") && (target.environment["AWS_ACCESS_KEY_ID"].empty() ||
                                          target.environment["AWS_SECRET_ACCESS_KEY"].empty()))
      refuseTarget(
          "S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; pass them with "
          "--credentials-stdin");
    return target;
  }
  target.hostKey = readHostKeys(normalizedText(request.hostKey));
  const size_t begin = credentials.find("-----BEGIN");
  if (begin == credentials.npos || !credentials.contains("PRIVATE KEY"))
    refuseTarget("SFTP needs a private key without a passphrase; pass it with --credentials-stdin");
  target.sshKey = credentials.substr(begin) + "\n";
  return target;
}

std::string recoveryKeyIn(std::string_view text) {
  constexpr size_t keyDigits = 64;
  constexpr std::string_view digits = "0123456789abcdef";
  std::string lower(text);
  for (char& each : lower) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  std::set<std::string> keys;
  for (size_t at = lower.find_first_of(digits); at != lower.npos;) {
    const size_t end = std::min(lower.find_first_not_of(digits, at), lower.size());
    if (end - at == keyDigits) keys.insert(lower.substr(at, keyDigits));
    at = lower.find_first_of(digits, end);
  }
  // A key that was wrapped over several lines.
  std::erase_if(lower, [](unsigned char each) { return std::isspace(each); });
  if (lower.size() == keyDigits && lower.find_first_not_of(digits) == lower.npos) return lower;
  if (keys.size() == 1) return *keys.begin();
  throw base::ApiError(400,
                       std::string("a recovery key has 64 hexadecimal digits; the input has ") +
                           (keys.empty() ? "none of that length" : "more than one"));
}

std::string encodeTarget(const Target& target) {
  base::JsonWriter json;
  json.object().member("name", target.name).member("url", target.url).member("key", target.key);
  json.members("environment", target.environment).member("sshKey", target.sshKey);
  json.member("hostKey", target.hostKey).member("caCertificate", target.caCertificate);
  if (!target.options.empty()) json.members("options", target.options);
  return json.member("readOnly", target.isReadOnly).endObject().text();
}

std::optional<Target> decodeTarget(std::string_view id, std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  auto field = [&](const char* name) { return std::string(base::text(json, name)); };
  Target target{std::string(id),
                field("name"),
                field("url"),
                field("key"),
                base::textMap(json, "environment"),
                field("sshKey"),
                field("hostKey"),
                field("caCertificate"),
                base::isTrue(json, "readOnly"),
                base::textMap(json, "options")};
  if (target.name.empty() || target.url.empty() || target.key.empty()) return std::nullopt;
  return target;
}

}  // namespace storage
