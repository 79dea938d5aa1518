#include "labels/route_rule.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "labels/pattern.h"
#include "labels/problem.h"
#include "labels/quantity.h"
#include "labels/text.h"

namespace labels {
namespace {

using Kind = Matcher::Kind;

constexpr size_t maxRule = 4'096;  // bytes
constexpr int maxDepth = 32;       // of brackets
constexpr size_t maxConditions = 64, maxMatchers = 32;

// What stands in a rule: a matcher, or others that are joined.
struct Node {
  enum class Join { none, all, any };
  Join join = Join::none;
  Matcher matcher = {};
  std::vector<Node> parts = {};
  bool isNot = false;
};

struct Argument {
  std::string text;
  size_t at = 0;
};

[[noreturn]] void tooLong(size_t at) {
  throw BadValue{at, "expands to too many conditions; split it into several routers"};
}

void refuseControls(std::string_view text, size_t at) {
  if (hasControls(text)) throw BadValue{at, "contains control characters"};
}

Matcher regexMatcher(Kind kind, std::string expression, size_t at) {
  refuseControls(expression, at);
  Pattern::regex(expression, at);  // throws for what is none
  return {kind, std::move(expression), {}, true};
}

// Version 2 has {name} and {name:regex} for parts of a text, whose rest means itself.
bool hasPlaceholder(std::string_view text) {
  for (size_t at = text.find('{'); at != text.npos; at = text.find('{', at + 1)) {
    size_t end = at + 1;
    while (end < text.size() && (std::isalnum(static_cast<unsigned char>(text[end])) ||
                                 text[end] == '_' || text[end] == '-'))
      end++;
    bool isName = end > at + 1 && !std::isdigit(static_cast<unsigned char>(text[at + 1]));
    if (isName && end < text.size() && (text[end] == '}' || text[end] == ':')) return true;
  }
  return false;
}

std::string fromPlaceholders(std::string_view text, std::string_view otherwise, size_t at) {
  std::string expression;
  while (!text.empty()) {
    size_t open = std::min(text.find('{'), text.size());
    expression += quotedForRegex(text.substr(0, open));
    text.remove_prefix(open);
    if (text.empty()) break;
    size_t end = 1;
    for (int depth = 1; end < text.size(); end++) {
      if (text[end] == '{') depth++;
      if (text[end] == '}' && --depth == 0) break;
    }
    if (end == text.size()) throw BadValue{at, "has an unclosed {"};
    std::string_view inner = text.substr(1, end - 1);
    size_t colon = inner.find(':');
    std::string_view part = colon == inner.npos ? otherwise : inner.substr(colon + 1);
    expression.append("(?:").append(part).append(")");
    text.remove_prefix(end + 1);
  }
  return expression;
}

Matcher pathMatcher(Kind kind, const Argument& given) {
  if (hasPlaceholder(given.text)) {
    std::string expression = "^" + fromPlaceholders(given.text, "[^/]+", given.at);
    return regexMatcher(Kind::path, expression + (kind == Kind::path ? "$" : ""), given.at);
  }
  refuseControls(given.text, given.at);
  if (!given.text.starts_with('/'))
    throw BadValue{given.at, shown(given.text) + " does not begin with /"};
  return {kind, given.text};
}

Matcher clientMatcher(const Argument& given) {
  std::string address = given.text.substr(0, given.text.find('/'));
  in6_addr bytes;
  bool isV4 = inet_pton(AF_INET, address.c_str(), &bytes) == 1;
  bool isV6 = !isV4 && inet_pton(AF_INET6, address.c_str(), &bytes) == 1;
  bool isWhole = address.size() == given.text.size();
  std::optional<uint64_t> prefix =
      isWhole ? std::optional<uint64_t>(0) : parseCount(given.text.substr(address.size() + 1));
  if ((!isV4 && !isV6) || !prefix || *prefix > (isV4 ? 32 : 128))
    throw BadValue{given.at, shown(given.text) + " is neither an address nor a subnet"};
  return {Kind::client, given.text};
}

Matcher keyed(Kind kind, const Argument& key, std::string value, bool isRegex, size_t at) {
  bool isPlain = !key.text.empty() && std::all_of(key.text.begin(), key.text.end(), [](char each) {
    return std::isalnum(static_cast<unsigned char>(each)) || each == '-' || each == '_' ||
           each == '.';
  });
  if (!isPlain) throw BadValue{key.at, shown(key.text) + " is not a valid name"};
  Matcher matcher = isRegex ? regexMatcher(kind, std::move(value), at) : Matcher{kind, value};
  refuseControls(matcher.value, at);
  matcher.key = key.text;
  return matcher;
}

class RuleReader {
 public:
  explicit RuleReader(std::string_view text) : text_(text) {}

  Node read() {
    Node node = readAny(0);
    skipBlanks();
    if (at_ != text_.size()) throw BadValue{at_, "unexpected text after the rule"};
    return node;
  }

 private:
  void skipBlanks() {
    while (at_ < text_.size() && std::isspace(static_cast<unsigned char>(text_[at_]))) at_++;
  }
  bool take(std::string_view expected) {
    skipBlanks();
    if (!text_.substr(at_).starts_with(expected)) return false;
    at_ += expected.size();
    return true;
  }

  Node joined(Node::Join join, std::string_view sign, int depth) {
    Node node{join};
    do {
      node.parts.push_back(join == Node::Join::any ? joined(Node::Join::all, "&&", depth)
                                                   : readOne(depth));
    } while (take(sign));
    return node.parts.size() == 1 ? Node(std::move(node.parts.front())) : node;
  }
  Node readAny(int depth) { return joined(Node::Join::any, "||", depth); }

  Node readOne(int depth) {
    if (depth > maxDepth) throw BadValue{at_, "has too many nested parentheses"};
    if (take("!")) {
      Node node = readOne(depth + 1);
      node.isNot = !node.isNot;
      return node;
    }
    if (take("(")) {
      Node node = readAny(depth + 1);
      if (!take(")")) throw BadValue{at_, "a ) is missing"};
      return node;
    }
    return readMatcher();
  }

  Node readMatcher() {
    skipBlanks();
    size_t begin = at_;
    while (at_ < text_.size() && std::isalnum(static_cast<unsigned char>(text_[at_]))) at_++;
    std::string_view name = text_.substr(begin, at_ - begin);
    if (name.empty()) throw BadValue{begin, "a matcher is missing, such as Host(`a.example`)"};
    return meaningOf(name, begin, readArguments());
  }

  std::vector<Argument> readArguments() {
    if (!take("(")) throw BadValue{at_, "a ( is missing"};
    std::vector<Argument> given;
    do {
      given.push_back(readText());
    } while (take(","));
    if (!take(")")) throw BadValue{at_, "a ) is missing"};
    return given;
  }

  // As Go writes them: as it is in backticks, with escapes in quotes.
  Argument readText() {
    skipBlanks();
    char quote = at_ < text_.size() ? text_[at_] : ' ';
    if (quote != '`' && quote != '"')
      throw BadValue{at_, "expected a string in backticks or double quotes"};
    Argument argument{{}, ++at_};
    for (; at_ < text_.size() && text_[at_] != quote; at_++) {
      if (quote == '"' && text_[at_] == '\\' && at_ + 1 < text_.size()) at_++;
      argument.text += text_[at_];
    }
    if (at_++ >= text_.size()) throw BadValue{argument.at, "unterminated string"};
    if (argument.text.empty()) throw BadValue{argument.at, "the string is empty"};
    return argument;
  }

  static Node meaningOf(std::string_view written, size_t at, const std::vector<Argument>& given);

  std::string_view text_;
  size_t at_ = 0;
};

Node anyOf(const std::vector<Argument>& given, Matcher (*make)(const Argument&)) {
  Node node{Node::Join::any};
  for (const Argument& each : given) node.parts.push_back({Node::Join::none, make(each)});
  return node;
}

Node pairOf(Kind kind, const std::vector<Argument>& given, bool isRegex, size_t at) {
  if (given.size() != 2) throw BadValue{at, "takes a name and a value"};
  return {Node::Join::none, keyed(kind, given[0], given[1].text, isRegex, given[1].at)};
}

// Query(`k=v`, `l=m`) in version 2, Query(`k`, `v`) in version 3.
Node queryOf(const std::vector<Argument>& given, bool isRegex, size_t at) {
  if (isRegex || given.front().text.find('=') == std::string::npos) {
    if (given.size() == 1)
      return {Node::Join::none, keyed(Kind::query, given[0], "", false, given[0].at)};
    return pairOf(Kind::query, given, isRegex, at);
  }
  Node node{Node::Join::all};
  for (const Argument& each : given) {
    size_t equals = std::min(each.text.find('='), each.text.size());
    Argument key{each.text.substr(0, equals), each.at};
    std::string value = each.text.substr(std::min(equals + 1, each.text.size()));
    node.parts.push_back({Node::Join::none, keyed(Kind::query, key, value, false, each.at)});
  }
  return node;
}

Matcher hostRegex(Kind kind, const Argument& given) {
  if (!hasPlaceholder(given.text)) return regexMatcher(kind, given.text, given.at);
  std::string expression = "^" + fromPlaceholders(given.text, "[^.]+", given.at) + "$";
  return regexMatcher(kind, std::move(expression), given.at);
}

Matcher serverName(const Argument& given) {
  if (given.text == "*") return {Kind::serverName, "*"};
  Matcher matcher = hostMatcher(given.text, given.at);
  matcher.kind = Kind::serverName;
  return matcher;
}

Node RuleReader::meaningOf(std::string_view written, size_t at,
                           const std::vector<Argument>& given) {
  std::string name = lowered(written);
  if (name == "host" || name == "hostheader")
    return anyOf(given, [](const Argument& each) { return hostMatcher(each.text, each.at); });
  if (name == "hostregexp")
    return anyOf(given, [](const Argument& each) { return hostRegex(Kind::host, each); });
  if (name == "path")
    return anyOf(given, [](const Argument& each) { return pathMatcher(Kind::path, each); });
  if (name == "pathprefix")
    return anyOf(given, [](const Argument& each) { return pathMatcher(Kind::pathPrefix, each); });
  if (name == "pathregexp")
    return anyOf(given,
                 [](const Argument& each) { return regexMatcher(Kind::path, each.text, each.at); });
  if (name == "method")
    return anyOf(given, [](const Argument& each) {
      std::string method = each.text;
      bool isWord = std::all_of(method.begin(), method.end(), [](char letter) {
        return std::isalpha(static_cast<unsigned char>(letter));
      });
      if (!isWord) throw BadValue{each.at, shown(method) + " is not a method"};
      for (char& letter : method)
        letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
      return Matcher{Kind::method, std::move(method)};
    });
  if (name == "header" || name == "headers") return pairOf(Kind::header, given, false, at);
  if (name == "headerregexp" || name == "headersregexp")
    return pairOf(Kind::header, given, true, at);
  if (name == "query") return queryOf(given, false, at);
  if (name == "queryregexp") return queryOf(given, true, at);
  if (name == "clientip") return anyOf(given, clientMatcher);
  if (name == "hostsni") return anyOf(given, serverName);
  if (name == "hostsniregexp")
    return anyOf(given, [](const Argument& each) { return hostRegex(Kind::serverName, each); });
  throw unknownWord(
      at, written, "matcher",
      {"Host", "HostRegexp", "Path", "PathPrefix", "PathRegexp", "Method", "Header", "HeaderRegexp",
       "Query", "QueryRegexp", "ClientIP", "HostSNI", "HostSNIRegexp"});
}

// All matchers of both, for each two.
std::vector<Condition> both(const std::vector<Condition>& one,
                            const std::vector<Condition>& other) {
  std::vector<Condition> all;
  if (one.size() * other.size() > maxConditions) tooLong(0);
  for (const Condition& first : one) {
    for (const Condition& second : other) {
      Condition joined = first;
      joined.insert(joined.end(), second.begin(), second.end());
      if (joined.size() > maxMatchers) tooLong(0);
      all.push_back(std::move(joined));
    }
  }
  return all;
}

// As a choice of conditions (the disjunctive normal form): what is denied as a whole is denied of
// its parts, joined the other way (De Morgan).
std::vector<Condition> conditionsOf(const Node& node, bool isNot) {
  isNot = isNot != node.isNot;
  if (node.join == Node::Join::none) {
    Matcher matcher = node.matcher;
    matcher.isNot = isNot;
    return {{std::move(matcher)}};
  }
  bool isAny = (node.join == Node::Join::any) != isNot;
  std::vector<Condition> all;
  if (!isAny) all.emplace_back();
  for (const Node& part : node.parts) {
    std::vector<Condition> found = conditionsOf(part, isNot);
    if (isAny) {
      all.insert(all.end(), std::make_move_iterator(found.begin()),
                 std::make_move_iterator(found.end()));
    } else {
      all = both(all, found);
    }
    if (all.size() > maxConditions) tooLong(0);
  }
  return all;
}

}  // namespace

std::string quotedForRegex(std::string_view text) {
  std::string quoted;
  for (char each : text) {
    if (std::string_view("\\.+*?()[]{}^$|").find(each) != std::string_view::npos) quoted += '\\';
    quoted += each;
  }
  return quoted;
}

Matcher hostMatcher(std::string_view host, size_t at, bool isDeep) {
  std::string name = lowered(host);
  if (name.ends_with('.')) name.pop_back();
  bool isPlain = !name.empty() && std::all_of(name.begin(), name.end(), [](char each) {
    return std::isalnum(static_cast<unsigned char>(each)) || each == '.' || each == '-' ||
           each == '_' || each == '*';
  });
  if (!isPlain || name.size() > 253) throw BadValue{at, shown(host) + " is not a host name"};
  size_t star = name.find('*');
  if (star == name.npos) return {Kind::host, std::move(name)};
  bool isAtEdge = (star == 0 && (name.size() == 1 || name[1] == '.')) ||
                  (star + 1 == name.size() && name[star - 1] == '.');
  if (!isAtEdge || name.find('*', star + 1) != name.npos)
    throw BadValue{at, shown(host) + " has a * in an unsupported position"};
  std::string label = isDeep || name.size() == 1 ? ".+" : "[^.]+";
  std::string expression = "^" + quotedForRegex(name.substr(0, star)) + label +
                           quotedForRegex(name.substr(star + 1)) + "$";
  return {Kind::host, std::move(expression), {}, true};
}

std::string certifiedName(std::string_view host, size_t at) {
  Matcher matcher = hostMatcher(host, at);
  if (!matcher.isRegex) return matcher.value;
  std::string name = lowered(host);
  return name.starts_with("*.") ? name : std::string();
}

std::vector<Condition> parseRouteRule(std::string_view rule) {
  if (rule.size() > maxRule) throw BadValue{0, "is longer than 4 KiB"};
  return conditionsOf(RuleReader(rule).read(), false);
}

}  // namespace labels
