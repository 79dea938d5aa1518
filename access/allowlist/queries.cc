#include "access/allowlist/queries.h"

#include <algorithm>

#include "access/allowlist/fields.h"
#include "base/text.h"
#include "docker/query.h"
#include "labels/text.h"

namespace allowlist {
namespace {

// The engine runs the host's ps as root. Other options show the environment, or other processes.
constexpr std::string_view safePsArguments =
    "-e -f -ef -eF -efw -efww -aux ax aux axu auxf faux auxw auxww";

constexpr std::string_view safePsColumns =
    "pid ppid user uid group gid pcpu pmem %cpu %mem rss vsz stat state time etime start tty comm "
    "cmd args command";

bool areSafePsArguments(std::string_view arguments) {
  if (!arguments.starts_with("-o pid")) return isAmong(arguments, safePsArguments);
  return std::ranges::all_of(labels::parts(arguments.substr(3)), [](const labels::Part& column) {
    return isAmong(column.text, safePsColumns);
  });
}

void checkParameter(Check& check, std::string_view name, std::string_view value) {
  if (value.empty()) return;
  if (name == "fromSrc" && value != "-") check.refuse("import an image from a URL");
  if (name == "remote" && value != "client-session") check.refuse("build from a URL");
  if (name == "networkmode") checkNetworkName(check, value);
  if (name == "ps_args" && !areSafePsArguments(value))
    check.refuse("pass options other than -ef, aux or -o pid,COLUMNS to ps");
}

// dockerode repeats the fields of the body in the query. No parameter starts with a capital.
bool isRepeatedField(std::string_view name) {
  return (!name.empty() && name[0] >= 'A' && name[0] <= 'Z') || isAmong(name, "hijack stdin");
}

}  // namespace

Verdict checkQuery(std::string_view listed, std::string_view query, const Rules& rules) {
  if (query.empty()) return {};
  Check check(rules);
  docker::Query given = docker::parseQuery(query), checked;
  const Check::Within field(check, "query");
  if (!given.fault.empty()) check.invalid(given.fault);
  for (auto& [name, value] : given.parameters) {
    const Check::Within within(check, name);
    if (isAmong(name, listed)) {
      checkParameter(check, name, value);
      checked.add(std::move(name), std::move(value));
    } else if (!value.empty() && !isAmong(base::lowered(value), "0 false null [] {}") &&
               !isRepeatedField(name)) {
      check.refuse("set this parameter");
    }
  }
  return check.finish(checked.text());
}

Verdict checkUnusedBody(std::string_view listed, std::string_view body, const Rules& rules) {
  if (base::trimmed(body).empty()) return {};
  const std::vector<labels::Part> names = labels::parts(listed, ' ');
  std::vector<Field> repeated{{"hijack", shape::dropped()}};
  repeated.reserve(names.size() + 1);
  for (const labels::Part& each : names) repeated.push_back({each.text, shape::dropped()});
  Check check(rules);
  check.read(body, shape::object(std::move(repeated)));
  return check.finish();
}

}  // namespace allowlist
