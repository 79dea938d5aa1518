#include "access/allowlist/exceptions.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>

#include "access/allowlist/fields.h"
#include "base/size.h"
#include "docker/root_exceptions.h"
#include "labels/text.h"

namespace allowlist {
namespace {

struct Prefix {
  std::array<uint8_t, 16> bytes{};
  uint64_t size = 0;  // of the address, in bits
  uint64_t length = 0;

  bool bit(uint64_t at) const { return (bytes[at / 8] >> (7 - at % 8) & 1) != 0; }
};

std::optional<Prefix> parsePrefix(std::string_view text) {
  const size_t slash = text.find('/');
  const std::string address(text.substr(0, slash));
  Prefix prefix;
  prefix.size = !address.contains(':') ? 32 : 128;
  const std::optional<uint64_t> length =
      slash == text.npos ? prefix.size : base::parseCount(text.substr(slash + 1));
  if (labels::hasControls(text) || !length || *length > prefix.size ||
      inet_pton(prefix.size == 32 ? AF_INET : AF_INET6, address.c_str(), prefix.bytes.data()) != 1)
    return std::nullopt;
  prefix.length = *length;
  return prefix;
}

bool isCleanPath(std::string_view path) {
  if (path == "/") return true;
  const std::string closed = std::string(path) + "/";
  return path.starts_with('/') && !path.contains(':') && !labels::hasControls(path) &&
         !closed.contains("//") && !closed.contains("/./") && !closed.contains("/../");
}

bool isBindException(std::string_view value) {
  return isCleanPath(value.substr(0, value.size() - (value.ends_with(":ro") ? 3 : 0)));
}

bool isSubnetException(std::string_view value) {
  return value.contains('/') && parsePrefix(value);
}

// A plugin's name can be an image reference.
bool isPluginName(std::string_view value) {
  std::string name(value);
  std::ranges::replace_if(
      name, [](char each) { return each == '/' || each == ':'; }, '-');
  return isObjectName(name);
}

struct ExceptionKind {
  std::string_view name;
  std::string_view takes = {};
  bool (*isValue)(std::string_view value) = nullptr;
};

constexpr ExceptionKind exceptionKinds[] = {
    {"build"},
    {"external"},
    {"cloud-metadata"},
    {"gpus"},
    {"bind", "an absolute path without . and .., optionally followed by :ro", isBindException},
    {"volume", "the name of a volume", isObjectName},
    {"network", "the name of a network", isObjectName},
    {"secret", "the name of a secret", isObjectName},
    {"config", "the name of a config", isObjectName},
    {"subnet", "a subnet, such as 192.168.50.0/24", isSubnetException},
    {"cap", "a capability, such as NET_ADMIN", isObjectName},
    {"device", "an absolute path without . and ..", isCleanPath},
    {"log-driver", "the name of a log driver", isPluginName},
    {"volume-driver", "the name of a volume driver", isPluginName},
    {"runtime", "the name of a runtime", isPluginName},
};

bool covers(std::string_view granted, std::string_view asked) {
  if (granted == asked) return true;
  const size_t value = asked.find('=') + 1;
  if (value == 0 || !granted.starts_with(asked.substr(0, value))) return false;
  if (asked.starts_with("cap="))
    return capabilityName(granted.substr(value)) == capabilityName(asked.substr(value));
  if (asked.starts_with("subnet=")) return isInSubnet(asked.substr(value), granted.substr(value));
  return asked.starts_with("bind=") && asked.ends_with(":ro") &&
         granted == asked.substr(0, asked.size() - 3);
}

// Returns how a member reaches the same goal without the exception, if there is a way.
std::string_view safeWayFor(std::string_view exception) {
  if (exception.starts_with("bind=") && !exception.ends_with(".sock") &&
      !exception.ends_with(".sock:ro"))
    return "use a named volume for data, and for the files of a Compose project \"docker drover "
           "stack deploy\", which uploads them";
  if (exception == "build")
    return "build on your own machine, and push the image to a registry or send it with \"docker "
           "save\" and \"docker load\"";
  if (exception == "network=host") return "publish the ports instead";
  return {};
}

}  // namespace

std::string whyNoException(std::string_view text) {
  const size_t equals = text.find('=');
  const std::string name(text.substr(0, equals));
  const auto* kind = std::ranges::find(exceptionKinds, name, &ExceptionKind::name);
  if (kind == std::end(exceptionKinds)) {
    std::vector<std::string> known;
    known.reserve(std::size(exceptionKinds));
    for (const ExceptionKind& each : exceptionKinds) known.emplace_back(each.name);
    return labels::shown(name) + " is not an exception; use " + labels::alternatives(known);
  }
  if (!kind->isValue) return equals == text.npos ? "" : "the exception " + name + " takes no value";
  if (equals != text.npos && text.size() <= 4096 && kind->isValue(text.substr(equals + 1)))
    return {};
  return labels::shown(text) + " is not valid: " + name + "= takes " + std::string(kind->takes);
}

bool hasException(const Rules& rules, std::string_view exception) {
  return std::ranges::any_of(rules.exceptions,
                             [&](const std::string& each) { return covers(each, exception); });
}

bool isInSubnet(std::string_view inner, std::string_view outer) {
  const std::optional<Prefix> part = parsePrefix(inner), whole = parsePrefix(outer);
  if (!part || !whole || part->size != whole->size || part->length < whole->length) return false;
  for (uint64_t at = 0; at < whole->length; at++) {
    if (part->bit(at) != whole->bit(at)) return false;
  }
  return true;
}

std::string refusalText(const Rules& rules, std::string_view action, std::string_view exception) {
  std::string text = "members of " + rules.environment + " may not " + printable(action) + "; ";
  const std::string_view safeWay = safeWayFor(exception);
  if (exception.empty() || !whyNoException(exception).empty() || docker::leadsToRoot(exception))
    return text.append(safeWay.empty() ? "remove it from the request" : safeWay)
        .append(", or ask an admin to make the request");
  if (!safeWay.empty()) text.append(safeWay).append("; ");
  return text + "an admin can allow it with \"docker drover env update " + rules.environment +
         " --allow " + printable(exception) + "\"";
}

}  // namespace allowlist
