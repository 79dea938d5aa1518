#include "clients/cli/deployment.h"

#include <algorithm>
#include <map>
#include <ostream>

#include "clients/cli/registry_auth.h"

namespace cli {
namespace {

constexpr std::chrono::milliseconds progressPoll(200);
constexpr std::chrono::seconds reconnectWithin(60);

std::string fieldLine(const Json& field) {
  const std::string action = textOf(field, "Action");
  const std::string before = textOf(field, "Old"), after = textOf(field, "New");
  const std::string sign = action == "add" ? "+ " : action == "remove" ? "- " : "~ ";
  const std::string values =
      action == "change" && !after.empty() ? before + " -> " + after : before + after;
  return sign + textOf(field, "Name") + (values.empty() ? "" : ": " + values);
}

// Prints each service's line when it has changed.
void printProgress(Context& context, const Json& stack, std::map<std::string, std::string>& shown) {
  for (const Json& each : base::elements(stack, "Services")) {
    const std::string name = textOf(each, "Name"), message = textOf(each, "Message");
    const std::string line = textOf(each, "Running") + "/" + textOf(each, "Desired") + " " +
                             (message.empty() ? textOf(each, "State") : message);
    const bool isUntouched = !shown.contains(name) && message.empty();
    if (std::exchange(shown[name], line) != line && !isUntouched &&
        message != "waiting for the leader")
      context.err << printable(std::string(name).append(": ") + line) << std::endl;
  }
}

// Returns the revision's error. The leader continues if this process or its droverd ends.
std::string awaitRevision(Context& context, const std::string& name, uint64_t number) {
  std::map<std::string, std::string> shown;
  auto lastResponse = std::chrono::steady_clock::now();
  for (;; std::this_thread::sleep_for(progressPoll)) {
    rapidjson::Document revisions;
    try {
      revisions = context.client.get(stackPath(name) + "/revisions");
      const rapidjson::Document stack = context.client.get(stackPath(name));
      if (base::number(stack, "Revision") == number && base::text(stack, "State") != "failed")
        printProgress(context, stack, shown);
      lastResponse = std::chrono::steady_clock::now();
    } catch (const ApiError&) {
      throw;
    } catch (const std::runtime_error&) {
      if (std::chrono::steady_clock::now() > lastResponse + reconnectWithin) throw;
      context.client.disconnect();
    }
    for (const Json& each : base::elements(revisions)) {
      const std::string state = textOf(each, "State");
      if (base::number(each, "Number") != number || state == "deploying") continue;
      return state == "superseded" ? "a later revision has replaced it" : textOf(each, "Error");
    }
  }
}

// A deploy without changes has no revision to follow, but it must not succeed for a stack that is
// down.
void awaitServices(Context& context, const std::string& name) {
  constexpr std::chrono::seconds restartsWithin(30);
  waitUntil(context, restartsWithin, [&] {
    const rapidjson::Document stack = context.client.get(stackPath(name));
    for (const Json& each : base::elements(stack, "Services")) {
      const std::string state = textOf(each, "State");
      if (state == "waiting" || state == "failed")
        return "service " + textOf(each, "Name") + " is not ready, with " +
               textOf(each, "Running") + "/" + textOf(each, "Desired") +
               " tasks: " + textOf(each, "Message");
    }
    return std::string();
  });
}

int followRevision(Context& context, const std::string& name, uint64_t number) {
  const std::string error = awaitRevision(context, name, number);
  if (error.empty()) {
    context.err << "Deployed revision " << number << " of " << name << ".\n";
    return exitSuccess;
  }
  const std::string failure = "revision " + std::to_string(number) + " failed: " + error;
  const rapidjson::Document revisions = context.client.get(stackPath(name) + "/revisions");
  const Json& latest = base::elements(revisions).front();
  if (base::number(latest, "Number") != number + 1 || base::number(latest, "RollbackTo") == 0)
    throw std::runtime_error(failure + "; see \"docker stack ps --no-trunc " + name + "\"");
  const std::string target = textOf(latest, "RollbackTo");
  context.err << "Rolling back to revision " << target << ".\n";
  const std::string rollbackError = awaitRevision(context, name, number + 1);
  throw std::runtime_error(failure + (rollbackError.empty()
                                          ? "; the stack was rolled back to revision " + target
                                          : "; the rollback failed too: " + rollbackError));
}

std::string deployBody(Context& context, const std::string& source,
                       const std::map<std::string, std::string>& auth) {
  const rapidjson::Document given = base::parseJson(source);
  base::JsonWriter json;
  json.object();
  for (const auto& each : given.GetObject()) json.member(base::asText(each.name), each.value);
  json.member("Message", context.value("message")).member("OnFailure", context.value("on-failure"));
  // An earlier release rejects members that it does not know.
  if (context.has("keep-live")) json.members("KeepLive", context.values("keep-live"));
  if (context.has("use-local")) json.members("UseLocal", context.values("use-local"));
  return json.members("RegistryAuth", auth).endObject().text();
}

}  // namespace

std::string stackPath(const std::string& stack) {
  return "/drover/stacks/" + escaped(stack);
}

std::vector<Option> planOptions(std::initializer_list<Option> more) {
  std::vector<Option> options{
      {"-d,--detach", "", "Do not wait for the services"},
      {"--dry-run", "", "Show the plan, and change nothing"},
      {"--force", "", "Overwrite manual changes, and allow detaching or hiding data"},
      {"--keep-live", "PATH", "In a conflict at or below this path, keep the volume's file", true},
      {"--use-local", "PATH", "In a conflict at or below this path, overwrite the volume's file",
       true},
      formatOption,
      {"-m,--message", "TEXT", "Describe the revision in the stack's history"}};
  options.insert(options.end(), more);
  std::ranges::sort(options, {}, &Option::name);
  return options;
}

std::vector<Option> deployOptions(std::initializer_list<Option> more) {
  std::vector<Option> options = planOptions(
      {{"--on-failure", "ACTION", "pause (default) or rollback; later deploys keep it"},
       {"--resolve-image", "WHEN", "Look up image digests: always (default), changed or never"},
       {"--with-registry-auth", "", "Send your registry credentials; later deploys keep them"}});
  options.insert(options.end(), more);
  std::ranges::sort(options, {}, &Option::name);
  return options;
}

void printChanges(Context& context, std::span<const Json> changes) {
  for (const Json& each : changes) {
    const std::string action = textOf(each, "Action");
    if (action == "none") continue;
    context.out << printable(action + " " + textOf(each, "Kind") + " " + textOf(each, "Name"))
                << (base::isTrue(each, "Restarts") ? " (replaces its tasks)\n" : "\n");
    for (const Json& field : base::elements(each, "Fields"))
      context.out << "    " << printable(fieldLine(field)) << "\n";
    if (const std::string why = textOf(each, "Unplaced"); !why.empty())
      context.out << "    its tasks will be pending: " << printable(why) << "\n";
  }
}

int followPlan(Context& context, const Json& plan) {
  printWarnings(context, base::texts(plan, "Warnings"));
  const uint64_t revision = base::number(plan, "Revision");
  if (!printedAsJson(context, plan)) {
    const auto changes = base::elements(plan, "Changes");
    printChanges(context, changes);
    if (std::ranges::all_of(changes,
                            [](const Json& each) { return textOf(each, "Action") == "none"; }))
      context.out << "No changes.\n";
    if (!base::elements(plan, "Drift").empty()) {
      context.out << (context.has("force") ? "\nThis undoes these manual changes:\n"
                                           : "\nThis needs --force, because it undoes these "
                                             "manual changes:\n");
      printChanges(context, base::elements(plan, "Drift"));
    }
  }
  context.out.flush();
  std::vector<std::string> refusals = base::texts(plan, "Refusals");
  std::ranges::copy(base::texts(plan, "NeedsForce"), std::back_inserter(refusals));
  for (const Json& each : base::elements(plan, "Conflicts"))
    refusals.push_back(textOf(each, "Message"));
  for (const std::string& each : refusals) context.err << "Refused: " << printable(each) << "\n";
  if (revision == 0 && refusals.empty() && !context.has("dry-run") && !context.has("detach"))
    awaitServices(context, textOf(plan, "Stack"));
  if (revision == 0) return refusals.empty() ? exitSuccess : exitFailure;
  if (!context.has("detach")) return followRevision(context, textOf(plan, "Stack"), revision);
  context.err << "Revision " << revision << " is being deployed.\n";
  return exitSuccess;
}

int requestPlan(Context& context, const std::string& target, const std::string& source) {
  const std::string path = target + (target.find('?') == target.npos ? "?" : "&") +
                           (context.has("force") ? "force=1&" : "");
  std::map<std::string, std::string> auth;
  // Only the plan says which registries the stack uses.
  if (context.has("with-registry-auth"))
    auth = registryAuthFor(context.client.endpoint(),
                           base::texts(context.client.post(path + "dry-run=1&resolve-image=never",
                                                           deployBody(context, source, {})),
                                       "Images"));
  return followPlan(
      context, context.client.post(path + (context.has("dry-run") ? "dry-run=1&" : "") +
                                       "resolve-image=" + escaped(context.value("resolve-image")),
                                   deployBody(context, source, auth)));
}

int deploy(Context& context, const std::string& stack, const std::string& source) {
  return requestPlan(context, stackPath(stack) + "/deploy", source);
}

}  // namespace cli
