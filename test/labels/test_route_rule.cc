// Traefik's rules, of both versions.

#include "labels/route_rule.h"

#include <criterion/criterion.h>

#include <string>

#include "labels/problem.h"

using namespace labels;

namespace {

std::string shown(const Matcher& matcher) {
  static const char* const kinds[] = {"host",   "path",  "prefix", "method",
                                      "header", "query", "client", "sni"};
  std::string text = matcher.isNot ? "!" : "";
  text += kinds[static_cast<size_t>(matcher.kind)];
  if (!matcher.key.empty()) text += "[" + matcher.key + "]";
  return text + (matcher.isRegex ? "~" : "=") + matcher.value;
}

// "a & b | c".
std::string meaning(const char* rule) {
  std::string text;
  try {
    for (const Condition& condition : parseRouteRule(rule)) {
      text += text.empty() ? "" : " | ";
      for (const Matcher& each : condition)
        text += (&each == &condition.front() ? "" : " & ") + shown(each);
    }
  } catch (const BadValue& bad) {
    text = "at " + std::to_string(bad.at) + ": " + bad.what;
  }
  return text;
}

void expect(const char* rule, const char* wanted) {
  std::string found = meaning(rule);
  cr_expect_str_eq(found.c_str(), wanted, "%s: %s", rule, found.c_str());
}

}  // namespace

Test(route_rule, matchers_of_both_versions_are_understood) {
  expect("Host(`Shop.Example.`)", "host=shop.example");
  expect("HOST(\"a\\-b\")", "host=a-b");
}

Test(route_rule, what_is_asked_becomes_a_choice_of_conditions) {
  expect("Host(`a`) && Path(`/x`)", "host=a & path=/x");
  expect("Host(`a`) || Host(`b`) && Method(`get`)", "host=a | host=b & method=GET");
  expect("Host(`a`, `b`) && PathPrefix(`/x`)", "host=a & prefix=/x | host=b & prefix=/x");
  expect("(Host(`a`) || Host(`b`)) && !(Path(`/x`) || Path(`/y`))",
         "host=a & !path=/x & !path=/y | host=b & !path=/x & !path=/y");
  expect("!(Host(`a`) && Path(`/x`))", "!host=a | !path=/x");
  expect("!!Host(`a`)", "host=a");
}

Test(route_rule, values_of_version_2_and_3) {
  expect("Host(`*.a.b`)", "host~^[^.]+\\.a\\.b$");
  expect("HostRegexp(`{sub:[a-z]+}.a.b`)", "host~^(?:[a-z]+)\\.a\\.b$");
  expect("HostRegexp(`^x\\d{2,3}$`)", "host~^x\\d{2,3}$");
  expect("PathPrefix(`/u/{id}`)", "path~^/u/(?:[^/]+)");
  expect("Path(`/u/{id:[0-9]+}`)", "path~^/u/(?:[0-9]+)$");
  expect("Headers(`X-A`, `b`)", "header[X-A]=b");
  expect("HeaderRegexp(`X-A`, `^b`)", "header[X-A]~^b");
  expect("Query(`a=b`, `c=d`)", "query[a]=b & query[c]=d");
  expect("Query(`a`, `b`)", "query[a]=b");
  expect("Query(`a`)", "query[a]=");
  expect("ClientIP(`10.0.0.0/8`, `::1`)", "client=10.0.0.0/8 | client=::1");
  expect("HostSNI(`*`)", "sni=*");
}

Test(route_rule, what_is_wrong_is_said_with_its_place) {
  expect("", "at 0: a matcher is missing, such as Host(`a.example`)");
  expect("Host(`a`) &&", "at 12: a matcher is missing, such as Host(`a.example`)");
  expect("Host(`a`", "at 8: a ) is missing");
  expect("Host('a')", "at 5: expected a string in backticks or double quotes");
  expect("Host(`a", "at 6: unterminated string");
  expect("Host(``)", "at 6: the string is empty");
  expect("Host(`a`) x", "at 10: unexpected text after the rule");
  expect("Path(`x`)", "at 6: \"x\" does not begin with /");
  expect("ClientIP(`10.0.0.0/33`)", "at 10: \"10.0.0.0/33\" is neither an address nor a subnet");
  expect("Host(`a b`)", "at 6: \"a b\" is not a host name");
  expect("Host(`a.*.b`)", "at 6: \"a.*.b\" has a * in an unsupported position");
  expect("Header(`a(`, `b`)", "at 8: \"a(\" is not a valid name");
  expect("Path(`/a\n`)", "at 6: contains control characters");
  cr_expect(meaning("Hots(`a`)").find("Hots") != std::string::npos);
  cr_expect(meaning("PathRegexp(`(`)").starts_with("at 12"));
}

Test(route_rule, has_limits) {
  std::string deep(40, '('), many = "Host(`a`)";
  cr_expect(meaning((deep + "Host(`a`)").c_str()).find("too many nested parentheses") !=
            std::string::npos);
  for (int i = 0; i < 70; i++) many += "||Host(`a`)";
  cr_expect(meaning(many.c_str()).find("too many conditions") != std::string::npos);
  std::string product = "(Host(`a`)||Host(`b`))";
  for (int i = 0; i < 8; i++) product += "&&(Host(`a`)||Host(`b`))";
  cr_expect(meaning(product.c_str()).find("too many conditions") != std::string::npos);
  cr_expect(meaning(std::string(5'000, ' ').c_str()).find("4 KiB") != std::string::npos);
}
