#include "ingress/haproxy/request_paths.h"

#include <cctype>

#include "base/url.h"
#include "ingress/haproxy/haproxy_rules.h"

namespace ingress::haproxy {
namespace {

std::string replaceAll(std::string_view expression, std::string_view by) {
  return "," + regsub(expression, by, ",gi");
}

// Servlet containers ignore a segment's parameters, and others take these characters for slashes.
std::string plainSegments() {
  return "path" + replaceAll(";[^/]*", "") + replaceAll(R"(%(2f|5c)|\x5c)", "/") +
         replaceAll(R"(/((\.|%2e)?(/|$))++)", "/");
}

bool needsEncoding(unsigned char byte) {
  return byte > '~' || std::string_view(" \"#<>?`{}").contains(static_cast<char>(byte));
}

}  // namespace

void readCanonicalPath(Writer& out) {
  const std::string ifDots = R"( if { path -m reg '/\.\.(/|$)' })";
  for (const char* each : {"path-merge-slashes", "path-strip-dot", "path-strip-dotdot full"})
    out.line((request + "normalize-uri ").append(each).append(ifDots));
  out.line(request + "set-var(txn.path) path");
  // Control characters stay encoded, and a percent sign that encodes nothing stands for itself.
  out.line(request + "set-var(txn.canonical) " +
           word(plainSegments() + replaceAll("%(?![2-9a-f][0-9a-f])", "%25") + ",url_dec"));
  const std::string reject = request + "deny deny_status 400 if ";
  out.line(reject + "!{ var(txn.canonical) -m found }");
  out.line(reject + hasParentSegment);
}

void normalizePath(Writer& out, const std::string& acl) {
  out.line(request + "set-var(txn.segments) " + word(plainSegments()) + " if " + acl);
  out.line(request + "set-path %[var(txn.segments)] if " + acl);
  // Without `strict`, /%%36%31 would become /%61, which the server would decode once more.
  out.line(request + "normalize-uri percent-decode-unreserved strict if " + acl);
  out.line(request + "normalize-uri percent-to-uppercase strict if " + acl);
}

bool isPlainPath(const std::string& path) {
  return path.find_first_of("%;\\") == path.npos && !path.contains("//") &&
         std::ranges::none_of(path, needsEncoding);
}

Words spellingsOf(const std::string& path) {
  const std::string decoded = base::decodePath(path).value_or(path);
  if (std::ranges::any_of(decoded, [](unsigned char each) { return std::iscntrl(each); }))
    return {path};
  std::string encoded;
  for (const char each : decoded) {
    const std::string text(1, each);
    encoded +=
        needsEncoding(static_cast<unsigned char>(each)) ? base::encodeQueryValue(text) : text;
  }
  Words spellings{path};
  if (decoded != path) spellings.push_back(decoded);
  if (encoded != path && encoded != decoded) spellings.push_back(encoded);
  return spellings;
}

}  // namespace ingress::haproxy
