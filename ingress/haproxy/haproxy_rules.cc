#include "ingress/haproxy/haproxy_rules.h"

#include <re2/re2.h>

#include <cstdlib>

#include "ingress/haproxy/request_paths.h"

namespace ingress::haproxy {
namespace {

using labels::Matcher;
using labels::Step;

std::string escaped(std::string_view text, std::string_view what, char by) {
  std::string done;
  for (char each : text) {
    if (what.find(each) != what.npos) done += by;
    done += each;
  }
  return done;
}

// Go's $1, ${1} and ${name} for what an expression has found are \1 here.
std::string replacement(const std::string& expression, std::string given) {
  const RE2 compiled(expression, RE2::Quiet);
  for (const auto& [name, number] : compiled.NamedCapturingGroups()) {
    for (const std::string& each : {R"(\$\{)" + name + R"(\})", R"(\$)" + name + R"(\b)"})
      RE2::GlobalReplace(&given, each, "${" + std::to_string(number) + "}");
  }
  const std::string_view text = given;
  std::string done;
  for (size_t at = 0; at < text.size(); at++) {
    bool isBraced = text.substr(at).starts_with("${");
    size_t digit = at + (isBraced ? 2 : 1);
    bool isGroup = text[at] == '$' && digit < text.size() && text[digit] >= '0' &&
                   text[digit] <= '9' && (!isBraced || text.substr(digit + 1).starts_with('}'));
    if (isGroup) {
      done.append("\\").append(1, text[digit]);
      at = digit + (isBraced ? 1 : 0);
    } else {
      if (text[at] == '\\') done += '\\';
      done += text[at];
    }
  }
  return done;
}

// ---- which requests

std::string fetchOf(const Matcher& matcher) {
  switch (matcher.kind) {
    case Matcher::Kind::host:
      return "var(txn.host)";
    case Matcher::Kind::path:
    case Matcher::Kind::pathPrefix:
      return "var(txn.path)";
    case Matcher::Kind::method:
      return "method";
    case Matcher::Kind::header:
      return "req.fhdr(" + matcher.key + ")";
    case Matcher::Kind::query:
      return "url_param(" + matcher.key + "),url_dec";
    case Matcher::Kind::client:
      return "src";
    case Matcher::Kind::serverName:
      return "req.ssl_sni";
  }
  return {};
}

// ---- what is done to them

void redirect(Writer& out, const std::string& where, bool isPermanent, const std::string& test) {
  // Other methods than GET are to be kept (RFC 9110, 15.4.8 and 15.4.9).
  const char* codes[2][2] = {{"302", "307"}, {"301", "308"}};
  out.line(request + "redirect " + where + " code " + codes[isPermanent][0] + " if" + test +
           " { method GET HEAD }");
  out.line(request + "redirect " + where + " code " + codes[isPermanent][1] + " if" + test);
}

void redirectScheme(Writer& out, const Words& words) {
  bool isTls = words[0] == "https";
  // As the client has asked, also where a trusted proxy has ended its TLS.
  std::string there =
      std::string(isTls ? " !" : " ") + "{ req.hdr(X-Forwarded-Proto) -m str -i https wss }";
  // As in Traefik, the port of the request is dropped, because it does not serve the other scheme.
  const unsigned long port = std::strtoul(words[1].c_str(), nullptr, 10);
  const bool isDefaultPort = port == 0 || port == (isTls ? 443 : 80);
  const std::string where =
      "location " +
      word(escaped(words[0], "%", '%') + "://%[req.hdr(host)," + regsub(R"(:\d+$)", "") + "]" +
           (isDefaultPort ? "" : ":" + std::to_string(port)) + "%[pathq]");
  redirect(out, where, !words[2].empty(), there);
}

void redirectRegex(Writer& out, const Words& words) {
  out.line(request + "set-var-fmt(txn.url) '%[ssl_fc,iif(https,http)]://%[req.hdr(host)]%[pathq]'");
  out.line(request + "set-var(txn.to) " +
           word("var(txn.url)," + regsub(words[0], replacement(words[0], words[1]))));
  // As in Traefik, a request that has the new URL already is served.
  redirect(
      out, "location %[var(txn.to)]", !words[2].empty(),
      " { var(txn.url) -m reg -- " + word(words[0]) + " } !{ var(txn.url),strcmp(txn.to) eq 0 }");
}

void replaceInPath(Writer& out, const Words& words) {
  // Unlike Go, HAProxy would match .* once more, at the end of the path.
  const char* flags = RE2::PartialMatch("", RE2(words[0], RE2::Quiet)) ? "" : ",g";
  out.line(request + "set-header X-Replaced-Path %[path]");
  out.line(request + "set-var(txn.replaced) " +
           word("path," + regsub(words[0], replacement(words[0], words[1]), flags) + "," +
                regsub("^/?", "/")));
  out.line(request + "set-path %[var(txn.replaced)]");
}

// Returns the expression that yields `value`. A row of the routing table has room for a few short
// values, which follow the names of the backend and the route.
std::string parameter(const std::string& value, Words& parameters) {
  constexpr size_t maxParameters = 8, maxLength = 256, firstField = 3;
  if (parameters.size() == maxParameters || value.size() > maxLength)
    return word("str(" + converterArgument(value) + ")");
  parameters.push_back(value);
  return "var(txn.route),field(" + std::to_string(firstField + parameters.size() - 1) +
         ",/),url_dec";
}

// Removes the first prefix that fits. HAProxy cannot compare the start of a path with a variable,
// so both are joined by a line feed, and a back reference compares them. In an ACL, only a named
// group captures.
void stripPrefixes(Writer& out, const Words& prefixes, Words& parameters) {
  const std::string fits =
      R"( if { var(txn.both) -m reg '^(?<p>.*)\n\k<p>' } !{ var(txn.cut) -m found })";
  Words spellings;
  for (const std::string& each : prefixes)
    std::ranges::move(spellingsOf(each), std::back_inserter(spellings));
  for (const std::string& prefix : spellings) {
    out.line(request + "set-var(txn.prefix) " + parameter(prefix, parameters));
    out.line(request + "set-var(txn.both) path");
    out.line(request + R"acl(set-var(txn.both) "var(txn.prefix),concat(\n,txn.both)")acl");
    out.line(request + "set-header X-Forwarded-Prefix %[var(txn.prefix)]" + fits);
    out.line(request + "set-path " +
             word("%[var(txn.both)," + regsub(R"(^(.*)\n\1/?)", "/") + "]") + fits);
    out.line(request + "set-var(txn.cut) bool(1)" + fits);
  }
  out.line(request + "unset-var(txn.cut)");
  // Without its prefix, /static../file would lead out of the directory.
  out.line(request + "deny deny_status 400 if " + hasParentSegment);
}

// bcrypt takes tens of milliseconds from cost 9 on.
bool hasSlowHash(const std::string& user) {
  static const RE2 slow(R"(:\$2.?\$(09|[1-3]\d)\$|:\$[56]\$rounds=\d{6})");
  return RE2::PartialMatch(user, slow);
}

void authenticate(Writer& out, const Words& words, const std::string& users) {
  const std::string isKnown = "{ var(txn.login),in_table(" + loginsTable + ") }";
  // An earlier step may have set it and removed the header.
  out.line(request + "unset-var(txn.login)");
  out.line(request + "set-var(txn.password) http_auth_pass");
  out.line(request + "set-var(txn.login) http_auth_user,concat(:" + users + ":,txn.password),sha2");
  const bool isSlow = std::ranges::any_of(words, hasSlowHash);
  const std::string ifNew = " if { var(txn.login) -m found } !" + isKnown;
  if (isSlow) {
    out.line(request + "set-var-fmt(txn.client) %[src]:" + users + ":%[http_auth_user]");
    out.line(request + "track-sc2 var(txn.client),sha2 table " + failedLoginsTable + ifNew);
    out.line(request + "deny deny_status 429" + ifNew + " { sc2_gpc0_rate ge 2 }");
  }
  out.line(request + "set-var(txn.verified) str(" + users + ") if " + isKnown + " || { http_auth(" +
           users + ") }");
  const std::string ifDenied = " unless { var(txn.verified) -m str " + users + " }";
  if (isSlow) out.line(request + "sc-inc-gpc0(2)" + ifDenied);
  out.line(request + "auth realm " + word(words[0]) + ifDenied);
  out.line(request + "track-sc1 var(txn.login) table " + loginsTable + " unless " + isKnown);
  if (!words[1].empty()) out.line(request + "set-header " + word(words[1]) + " %[http_auth_user]");
  if (words[2].empty()) out.line(request + "del-header Authorization");
}

void setHeader(Writer& out, const std::string& rules, const Words& words) {
  out.line(words[1].empty() ? rules + "del-header " + word(words[0])
                            : rules + "set-header " + word(words[0]) + " " + format(words[1]));
}

void askGuard(Writer& out, const Words& words) {
  auto orNone = [](const std::string& names) { return word(names.empty() ? "-" : names); };
  bool isUsual = words[2] == (words[0] == "https" ? "443" : "80");
  std::string url = "http://" + words[1] + (isUsual ? "" : ":" + words[2]) + words[3];
  out.line(request + "lua.ask-guard " + word(url) + " " + word(innerSocket(words[6])) + " " +
           orNone(words[4]) + " " + orNone(words[5]));
}

}  // namespace

std::string aclOf(const Matcher& matcher) {
  using Kind = Matcher::Kind;
  std::string how = " -m str";
  if (matcher.isRegex) how = " -m reg";
  if (matcher.kind == Kind::pathPrefix) how = " -m beg";
  if (matcher.kind == Kind::client) how = "";
  // Hosts are in lower case by then, but for what an expression says.
  if (matcher.kind == Kind::serverName || (matcher.kind == Kind::host && matcher.isRegex))
    how += " -i";
  bool isPresence = matcher.kind == Kind::query && matcher.value.empty();
  std::string value = isPresence ? "" : " -- " + word(matcher.value);
  if (!matcher.isRegex && (matcher.kind == Kind::path || matcher.kind == Kind::pathPrefix)) {
    value = " --";
    for (const std::string& each : spellingsOf(matcher.value)) value += " " + word(each);
  }
  if (isPresence) how = " -m found";
  return "{ " + fetchOf(matcher) + how + value + " }";
}

std::string converterArgument(std::string_view text) {
  return "\"" + escaped(text, "\"\\", '\\') + "\"";
}

std::string regsub(std::string_view expression, std::string_view by, const char* flags) {
  return "regsub(" + converterArgument(expression) + "," + converterArgument(by) + flags + ")";
}

void write(Writer& out, const Step& step, const std::string& users, Words& parameters) {
  using Kind = Step::Kind;
  const Words& words = step.words;
  switch (step.kind) {
    case Kind::redirectScheme:
      return redirectScheme(out, words);
    case Kind::redirectRegex:
      return redirectRegex(out, words);
    case Kind::stripPrefix:
      return stripPrefixes(out, words, parameters);
    case Kind::addPrefix:
      return out.line(request + "replace-path '^(.*)$' " +
                      format(escaped(words[0], "\\", '\\') + "\\1"));
    case Kind::replacePath:
      out.line(request + "set-header X-Replaced-Path %[path]");
      return out.line(request + "set-path " + format(words[0]));
    case Kind::replacePathRegex:
      return replaceInPath(out, words);
    case Kind::requestHeader:
      return setHeader(out, request, words);
    case Kind::responseHeader:
      return setHeader(out, "  http-after-response ", words);
    case Kind::basicAuth:
      return authenticate(out, words, users);
    case Kind::allowFrom:
      return out.line(request + "deny deny_status 403 unless " + clientIn(out, words));
    case Kind::rateLimit: {
      uint64_t most = std::stoull(words[0]) + std::stoull(words[2]);
      out.line("  stick-table type ipv6 size 100k expire " + words[1] + "ms store http_req_rate(" +
               words[1] + "ms)");
      out.line(request + "track-sc0 src");
      return out.line(request + "deny deny_status 429 if { sc0_http_req_rate gt " +
                      std::to_string(most) + " }");
    }
    case Kind::forwardAuth:
      return askGuard(out, words);
    case Kind::maxBody:
      // Bodies are not buffered, so one that does not tell its length could have any.
      out.line(request +
               "wait-for-body time 10s at-least 1 unless { req.hdr(content-length) -m found }");
      out.line(request +
               "return status 411 if { req.body_len gt 0 } !{ req.hdr(content-length) -m found }");
      return out.line(request + "deny deny_status 413 if { req.hdr_val(content-length) gt " +
                      words[0] + " }");
    case Kind::compress:
      out.line("  compression algo gzip");
      return out.line(
          "  compression type text/html text/plain text/css application/json "
          "application/javascript image/svg+xml");
    case Kind::retry:
      return out.line("  retries " + std::to_string(std::stoull(words[0])));
    case Kind::refuse:
      return;
  }
}

}  // namespace ingress::haproxy
