#include "clients/cli/deployment.h"

#include <algorithm>
#include <map>
#include <ostream>

#include "clients/cli/build_logs.h"
#include "clients/cli/registry_auth.h"

namespace cli {
namespace {

constexpr std::chrono::milliseconds progressPoll(200);
constexpr std::chrono::seconds reconnectWithin(60);

std::string fieldLine(const api::FieldChange& field) {
  const std::string action = field.action;
  const std::string before = cellText(field.before), after = cellText(field.after);
  const std::string sign = action == "add" ? "+ " : action == "remove" ? "- " : "~ ";
  const std::string values =
      action == "change" && !after.empty() ? before + " -> " + after : before + after;
  return sign + field.name + (values.empty() ? "" : ": " + values);
}

// Prints each service's line when it has changed.
void printProgress(Context& context, const api::Stack& stack,
                   std::map<std::string, std::string>& shown) {
  for (const api::StackService& each : stack.services) {
    const std::string name = each.name, message = each.message;
    const std::string line = cellText(each.running) + "/" + cellText(each.desired) + " " +
                             (message.empty() ? each.state : message);
    const bool isUntouched = !shown.contains(name) && message.empty();
    if (std::exchange(shown[name], line) != line && !isUntouched && !each.isPending)
      context.err << printable(std::string(name).append(": ") + line) << std::endl;
  }
}

// Returns the revision's error. The leader continues if this process or its droverd ends.
std::string awaitRevision(Context& context, const std::string& name, uint64_t number) {
  std::map<std::string, std::string> shown;
  auto lastResponse = std::chrono::steady_clock::now();
  for (;; std::this_thread::sleep_for(progressPoll)) {
    std::vector<api::Revision> revisions;
    try {
      revisions = context.client.get<std::vector<api::Revision>>(stackPath(name) + "/revisions");
      const auto stack = context.client.get<api::Stack>(stackPath(name));
      if (stack.revision == number && stack.state != "failed") printProgress(context, stack, shown);
      lastResponse = std::chrono::steady_clock::now();
    } catch (const ApiError&) {
      throw;
    } catch (const std::runtime_error&) {
      if (std::chrono::steady_clock::now() > lastResponse + reconnectWithin) throw;
      context.client.disconnect();
    }
    for (const api::Revision& each : revisions) {
      const std::string state = each.state;
      if (each.number != number || state == "deploying") continue;
      return state == "superseded" ? "a later revision has replaced it" : each.error;
    }
  }
}

// A deploy without changes has no revision to follow, but it must not succeed for a stack that is
// down.
void awaitServices(Context& context, const std::string& name) {
  constexpr std::chrono::seconds restartsWithin(30);
  waitUntil(context, restartsWithin, [&] {
    const auto stack = context.client.get<api::Stack>(stackPath(name));
    for (const api::StackService& each : stack.services) {
      const std::string state = each.state;
      if (state == "waiting" || state == "failed")
        return "service " + each.name + " is not ready, with " + cellText(each.running) + "/" +
               cellText(each.desired) + " tasks: " + each.message;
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
  const auto revisions =
      context.client.get<std::vector<api::Revision>>(stackPath(name) + "/revisions");
  const api::Revision& latest = revisions.at(0);
  if (latest.number != number + 1 || latest.rollbackTo == 0)
    throw std::runtime_error(failure + "; see \"docker stack ps --no-trunc " + name + "\"");
  const std::string target = cellText(latest.rollbackTo);
  context.err << "Rolling back to revision " << target << ".\n";
  const std::string rollbackError = awaitRevision(context, name, number + 1);
  throw std::runtime_error(failure + (rollbackError.empty()
                                          ? "; the stack was rolled back to revision " + target
                                          : "; the rollback failed too: " + rollbackError));
}

// Prints the plan, and follows its revision unless --detach was given.
int followPlan(Context& context, const Reply<api::Plan>& plan) {
  printWarnings(context, plan.warnings);
  const uint64_t revision = plan.revision;
  if (!printedAsJson(context, plan.sent)) {
    const auto& changes = plan.changes;
    const bool hasUnbuiltImages = context.has("dry-run") && plan.builds;
    for (const api::PlannedBuild& each :
         hasUnbuiltImages ? *plan.builds : std::vector<api::PlannedBuild>())
      context.out << "build service " << printable(each.service)
                  << " (replaces its tasks if the image changes)\n";
    printChanges(context, changes);
    if (!plan.restoredData &&
        std::ranges::all_of(changes, [](const api::Change& each) { return each.action == "none"; }))
      context.out << (hasUnbuiltImages ? "No other changes.\n" : "No changes.\n");
    if (plan.restoredData) context.out << "restore " << printable(*plan.restoredData) << "\n";
    if (!plan.drift.empty()) {
      context.out << (context.has("force") ? "\nThis undoes these manual changes:\n"
                                           : "\nThis needs --force, because it undoes these "
                                             "manual changes:\n");
      printChanges(context, plan.drift);
    }
  }
  context.out.flush();
  std::vector<std::string> refusals = plan.refusals.value_or(Words());
  std::ranges::copy(plan.needsForce.value_or(Words()), std::back_inserter(refusals));
  for (const api::Conflict& each : plan.conflicts.value_or(std::vector<api::Conflict>()))
    refusals.push_back(each.message);
  for (const std::string& each : refusals) context.err << "Refused: " << printable(each) << "\n";
  if (revision == 0 && refusals.empty() && !context.has("dry-run") && !context.has("detach"))
    awaitServices(context, plan.stack);
  if (revision == 0) return refusals.empty() ? exitSuccess : exitFailure;
  if (!context.has("detach")) return followRevision(context, plan.stack, revision);
  context.err << "Revision " << revision << " is being deployed.\n";
  return exitSuccess;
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
       {"--snapshot", "", "Take a snapshot of the stack's data first; later deploys keep it"},
       {"--no-snapshot", "", "Take no snapshot before this deploy and later ones"},
       {"--resolve-image", "WHEN",
        "Look up image digests: always (default), changed, local (those on the nodes) or never"},
       {"--with-registry-auth", "", "Send your registry credentials; later deploys keep them"}});
  options.insert(options.end(), more);
  std::ranges::sort(options, {}, &Option::name);
  return options;
}

void printChanges(Context& context, std::span<const api::Change> changes) {
  for (const api::Change& each : changes) {
    const std::string action = each.action;
    if (action == "none") continue;
    context.out << printable(action + " " + each.kind + " " + each.name)
                << (each.restarts ? " (replaces its tasks)\n" : "\n");
    for (const api::FieldChange& field : each.changedFields)
      context.out << "    " << printable(fieldLine(field)) << "\n";
    if (const std::string why = each.unplaced; !why.empty())
      context.out << "    its tasks will be pending: " << printable(why) << "\n";
  }
}

int requestPlan(Context& context, const std::string& target, api::Deploy source,
                const BuildImages& build) {
  const std::string path =
      target + (!target.contains('?') ? "?" : "&") + (context.has("force") ? "force=1&" : "");
  source.message = context.value("message");
  source.onFailure = context.value("on-failure");
  if (context.has("snapshot") && context.has("no-snapshot"))
    throw UsageError("use either --snapshot or --no-snapshot");
  if (context.has("snapshot") || context.has("no-snapshot"))
    source.takesSnapshots = context.has("snapshot");
  source.keepLive = context.values("keep-live");
  source.useLocal = context.values("use-local");
  const auto send = [&](const std::string& query) {
    return context.client.post<api::Plan>(path + query, base::encodeRequest(source));
  };
  // Only the plan says which registries the stack uses.
  if (context.has("with-registry-auth")) {
    const auto plan = send("dry-run=1&resolve-image=never");
    Words images = plan.baseImages.value_or(Words());
    std::ranges::copy(plan.images, std::back_inserter(images));
    source.registryAuth = registryAuthFor(context.client.endpoint(), images);
  }
  const std::string query = "resolve-image=" + escaped(context.value("resolve-image"));
  if (context.has("dry-run")) return followPlan(context, send("dry-run=1&" + query));
  // The plan names the builds, and finds mistakes before they take their time.
  if (build) {
    const auto plan = send("dry-run=1&" + query);
    if (plan.refusals || plan.conflicts || (plan.needsForce && !context.has("force")))
      return followPlan(context, plan);
    if (plan.builds) source.builtImages = build(*plan.builds);
  }
  const auto plan = [&] {
    std::optional<BuildWatch> watch;
    std::optional<Progress> progress;
    if (source.git || target.ends_with("/sync")) watch.emplace(context, context.operands[0]);
    if (!source.builtImages.empty()) progress.emplace(context, "Copying the images to other nodes");
    return send(query);
  }();
  for (const auto& each : source.registryAuth)
    context.err << "Stored the credentials for " << printable(each.first) << ".\n";
  return followPlan(context, plan);
}

int deploy(Context& context, const std::string& stack, api::Deploy source) {
  return requestPlan(context, stackPath(stack) + "/deploy", std::move(source));
}

}  // namespace cli
