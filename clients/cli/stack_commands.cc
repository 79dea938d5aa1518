// stack.

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <map>
#include <ostream>
#include <set>

#include "base/duration.h"
#include "clients/api/stacks.h"
#include "clients/cli/deployment.h"
#include "clients/cli/process.h"
#include "clients/cli/project_files.h"
#include "docker/compose_project.h"

namespace cli {
namespace {

// Returns the values of a flag, or else the entries of the shell's variable that stands for it.
Words flagOrShell(Words values, const char* variable, const std::string& separator) {
  return values.empty() ? docker::splitComposeList(environmentValue(variable), separator) : values;
}

// The link stores what the shell selects, because the leader reads later commits without a shell.
api::GitSource gitSource(Context& context) {
  constexpr size_t maxCertificates = size_t{64} * 1024;
  api::GitSource git;
  git.url = context.value("git");
  git.secret = context.value("secret");
  git.poll = context.value("poll");
  const std::string separator = environmentValue("COMPOSE_PATH_SEPARATOR");
  git.files =
      flagOrShell(namedComposeFiles(context), "COMPOSE_FILE", separator.empty() ? ":" : separator);
  git.envFiles = flagOrShell(context.values("env-file"), "COMPOSE_ENV_FILES", ",");
  git.included = context.values("include");
  if (context.has("ca")) git.ca = readTextInput(context.value("ca"), maxCertificates);
  return git;
}

docker::Variables keptVariables(Context& context, const std::string& stack) {
  try {
    return context.client.get<api::StackFiles>(stackPath(stack) + "/files").variables;
  } catch (const ApiError& error) {
    // A member cannot read a revision that only an admin may deploy, but can replace it.
    if (error.status != 403) throw;
    return {};
  }
}

// Returns nothing if the deploy uses the files of the current revision.
std::optional<LocalProject> addLocalSource(Context& context, api::Deploy& source) {
  const std::string& name = context.operands[0];
  const Response known = context.client.send({"GET", stackPath(name)});
  const auto stack = base::decodeJson<api::Stack>(base::parseJson(known.body));
  const bool isNew = stack.revision == 0;
  // The files of this directory replace a repository or a template only if they are named.
  const bool hasOwnSource = stack.git || stack.origin;
  if (!namedComposeFiles(context).empty() || !hasOwnSource) {
    if (auto project = addLocalProject(
            context, isNew ? docker::Variables() : keptVariables(context, name), source))
      return project;
  }
  if (isNew)
    throw UsageError(
        "this directory has no compose.yaml or docker-compose.yml; name a file with -f");
  for (const char* option : {"env-file", "exclude", "include"}) {
    if (context.has(option))
      throw UsageError(std::string("--") + option +
                       " needs the project's files; name them with -f or --git, or use --set");
  }
  context.err << "Using the files of revision " << cellText(stack.revision) << ".\n";
  return std::nullopt;
}

// Returns the entries of the shell's COMPOSE_PROFILES, around which Compose ignores spaces.
Words shellProfiles() {
  std::string text = environmentValue("COMPOSE_PROFILES");
  std::erase(text, ' ');
  const Words profiles = docker::splitComposeList(text, ",");
  return profiles.empty() ? Words{""} : profiles;
}

int deployStack(Context& context) {
  const std::string& name = context.operands[0];
  for (const char* option : {"ca", "poll", "secret"}) {
    if (context.has(option) && !context.has("git"))
      throw UsageError(std::string("--") + option + " needs --git");
  }
  if (context.has("git") && context.has("exclude"))
    throw UsageError("--exclude is for local files, and cannot be combined with --git");
  api::Deploy source;
  if (context.has("git")) source.git = gitSource(context);
  if (context.has("build") && context.has("no-build"))
    throw UsageError("--build and --no-build contradict each other");
  if (context.has("build") || context.has("no-build")) source.buildsAll = context.has("build");
  const std::optional<LocalProject> project =
      context.has("git") ? std::nullopt : addLocalSource(context, source);
  for (const std::string& each : context.values("set")) {
    const auto [variable, value] = splitPair(each);
    source.variables[variable].text = base::encodeJson(value);
  }
  for (const std::string& each : context.values("unset")) source.variables[each] = {};
  if (context.has("profile")) {
    source.profiles = context.values("profile");
  } else if (!project && std::getenv("COMPOSE_PROFILES")) {
    source.profiles = shellProfiles();
  }
  BuildImages build;
  if (project && mayBuild(*project))
    build = [&](std::span<const api::PlannedBuild> builds) {
      return buildLocally(context, name, *project, builds);
    };
  return requestPlan(context, stackPath(name) + "/deploy", std::move(source), build);
}

std::string stackSource(const api::Stack& stack) {
  if (const auto& app = stack.origin)
    return app->catalog + "/" + app->name + "@" + app->version +
           (app->upgrade.empty() ? "" : " (" + app->upgrade + " is available)");
  if (stack.git) return stack.git->url;
  return stack.revision ? "files" : "docker stack deploy";
}

std::string readyServices(const api::Stack& stack) {
  const auto ready = std::ranges::count(stack.services, "ready", &api::StackService::state);
  return std::to_string(ready) + "/" + std::to_string(stack.services.size());
}

std::string stackError(const api::Stack& stack) {
  return stack.git && !stack.git->error.empty() ? stack.git->error : stack.error;
}

int listStacks(Context& context) {
  const auto all = context.client.get<std::vector<api::Stack>>("/drover/stacks");
  printList(context, all.items(),
            {{"NAME", &api::Stack::name},
             {"REVISION", &api::Stack::revision},
             {"STATE", &api::Stack::state},
             {"READY", readyServices},
             {"SOURCE", stackSource},
             {"ERROR", stackError}});
  return exitSuccess;
}

std::string revisionAge(const api::Revision& revision) {
  return base::ageOf(std::time(nullptr) - base::parseTime(revision.createdAt, 0).value_or(0));
}

std::string revisionSource(const api::Revision& revision) {
  if (revision.rollbackTo) return "rollback to " + cellText(revision.rollbackTo);
  const std::string origin = revision.origin, kind = revision.source;
  return kind == "git" ? "commit " + origin.substr(origin.rfind('@') + 1, 12)
                       : (origin.empty() ? kind : origin);
}

int showHistory(Context& context) {
  const auto all =
      context.client.get<std::vector<api::Revision>>(stackPath(context.operands[0]) + "/revisions");
  printList(context, all.items(),
            {{"REVISION", &api::Revision::number},
             {"AGE", revisionAge},
             {"AUTHOR", &api::Revision::author},
             {"STATE", &api::Revision::state},
             {"SOURCE", revisionSource},
             {"MESSAGE", &api::Revision::message},
             {"SNAPSHOT", &api::Revision::snapshot},
             {"ERROR", &api::Revision::error}});
  return exitSuccess;
}

int showDiff(Context& context) {
  const bool isManual = !context.has("from") && !context.has("to");
  std::string target = stackPath(context.operands[0]);
  if (!isManual)
    target +=
        "/diff?from=" + escaped(context.value("from")) + "&to=" + escaped(context.value("to"));
  const rapidjson::Document response = context.client.get(target);
  const Json& sent = base::child(response, isManual ? "Drift" : "Changes");
  if (printedAsJson(context, sent)) return exitSuccess;
  const auto changes = base::decodeJson<std::vector<api::Change>>(sent);
  printChanges(context, changes);
  if (isManual && changes.empty()) context.err << "The stack has no manual changes.\n";
  return exitSuccess;
}

int rollBackStack(Context& context) {
  std::string target =
      stackPath(context.operands[0]) + "/rollback?to=" + escaped(context.value("to"));
  if (context.has("with-data")) target += "&with-data=1";
  if (context.has("with-data") && !context.has("dry-run")) {
    const auto plan = context.client.post<api::Plan>(target + "&dry-run=1", "{}");
    if (!plan.restoredData)
      throw std::runtime_error("this droverd cannot restore the data of a stack; upgrade it");
    if (!context.has("force")) printWarnings(context, plan.warnings);
    confirm(context, "Stop stack " + context.operands[0] + ", and restore " +
                         printable(*plan.restoredData) +
                         "? Later writes remain only in a snapshot that is taken first.");
    target += "&version=" + std::to_string(plan.version);
  }
  return requestPlan(context, target, {});
}

int syncStack(Context& context) {
  return requestPlan(context, stackPath(context.operands[0]) + "/sync", {});
}

int printStoredFile(Context& context) {
  const std::string name = context.value("file");
  const auto stored =
      context.client.get<api::StackFiles>(stackPath(context.operands[0]) + "/files");
  if (!stored.files.contains(name)) {
    Words names;
    for (const auto& each : stored.files) names.push_back(each.first);
    throw std::runtime_error("revision " + std::to_string(stored.revision) + " has no text file " +
                             printable(name) + "; it has " + printable(joined(names)));
  }
  context.out << stored.files.at(name);
  return exitSuccess;
}

int exportStack(Context& context) {
  if (context.has("file")) return printStoredFile(context);
  context.out
      << context.client.get<api::ExportedStack>(stackPath(context.operands[0]) + "/export").file;
  return exitSuccess;
}

std::string stackFilter(const std::string& stack) {
  base::JsonWriter filter;
  filter.object().members("label", Words{"com.docker.stack.namespace=" + stack}).endObject();
  return "filters=" + escaped(filter.text());
}

void awaitNoContainers(Context& context, const std::string& query) {
  constexpr std::chrono::seconds tasksEndWithin(120);
  waitUntil(context, tasksEndWithin, [&] {
    const rapidjson::Document containers = context.client.get("/containers/json?" + query);
    for (const Json& each : base::elements(containers)) {
      // The container of a lost host is removed when that host returns.
      if (base::text(each, "Status").starts_with("Host Down")) continue;
      for (const std::string& name : base::texts(each, "Names"))
        return "task " + name.substr(name.rfind('/') + 1) + " has not ended yet";
    }
    return std::string();
  });
}

void awaitReadyServices(Context& context, const std::string& stack) {
  constexpr std::chrono::minutes readyWithin(10);  // the default deadline of an update
  // A task that crashes soon after its start is ready for a moment.
  constexpr std::chrono::seconds stableFor(5);
  auto lastPending = std::chrono::steady_clock::now();
  waitUntil(context, readyWithin, [&]() -> std::string {
    const auto found = context.client.get<api::Stack>(stackPath(stack));
    std::string pending;
    for (const api::StackService& each : found.services) {
      const std::string_view state = each.state;
      const std::string why =
          "service " + each.name + ": " + (state == "stopped" ? "it is stopped" : each.message);
      if (state == "failed") throw std::runtime_error(printable(why));
      if (state != "ready" && pending.empty()) pending = why;
    }
    const auto now = std::chrono::steady_clock::now();
    if (pending.empty())
      return now < lastPending + stableFor ? "verifying that the tasks are stable" : "";
    lastPending = now;
    return pending;
  });
}

int changeStacks(Context& context, std::string_view verb) {
  for (const std::string& each : context.operands) {
    context.client.call({"POST", stackPath(each).append(verb)});
    if (verb == "/stop") awaitNoContainers(context, stackFilter(each));
    context.out << each << "\n";
  }
  if (verb == "/start" && !context.has("detach")) {
    for (const std::string& each : context.operands) awaitReadyServices(context, each);
  }
  return exitSuccess;
}

constexpr const char* namespaceLabel = "com.docker.stack.namespace";

struct MountedVolumes {
  std::set<std::string> own;
  // Those that the stack mounts as external, or that any other service mounts. An engine protects a
  // volume only while a container has it.
  std::set<std::string> foreign;
};

MountedVolumes mountedVolumes(Context& context, const std::string& stack) {
  MountedVolumes names;
  const rapidjson::Document services = context.client.get("/services");
  for (const Json& service : base::elements(services)) {
    const Json& spec = base::child(service, "Spec");
    const Json& container = base::child(base::child(spec, "TaskTemplate"), "ContainerSpec");
    for (const Json& mount : base::elements(container, "Mounts")) {
      const Json& labels = base::child(base::child(mount, "VolumeOptions"), "Labels");
      const bool isOwn = base::text(base::child(spec, "Labels"), namespaceLabel) == stack &&
                         base::text(labels, namespaceLabel) == stack;
      (isOwn ? names.own : names.foreign).emplace(base::text(mount, "Source"));
    }
  }
  return names;
}

struct StackVolume {
  std::string name;
  std::string path;     // NODE/NAME, because another node may have an unrelated volume of that name
  std::string whyKept;  // empty if it is to be removed
};

std::vector<StackVolume> volumesOfStack(const Json& listed, const std::string& stack,
                                        const MountedVolumes& mounted) {
  std::map<std::string, size_t> copies;
  for (const Json& each : base::elements(listed, "Volumes")) copies[textOf(each, "Name")]++;
  std::vector<StackVolume> all;
  for (const Json& each : base::elements(listed, "Volumes")) {
    const std::string name = textOf(each, "Name"), node = textOf(base::child(each, "Node"), "Name");
    const Json& labels = base::child(each, "Labels");
    const bool isLabeled = base::text(labels, namespaceLabel) == stack;
    // The volumes of a converted project have only Compose's labels.
    const bool isConverted =
        base::text(labels, "com.docker.compose.project") == stack && mounted.own.contains(name);
    if (!isLabeled && !isConverted) continue;
    all.push_back({name, node.empty() ? escaped(name) : escaped(node) + "/" + escaped(name), ""});
    if (mounted.foreign.contains(name)) {
      all.back().whyKept = "is external or mounted by another service";
    } else if (!isLabeled && copies[name] > 1) {
      all.back().whyKept = "exists on several nodes, and may belong to another project";
    }
  }
  return all;
}

void removeStackVolumes(Context& context, const std::string& stack, const MountedVolumes& mounted) {
  awaitNoContainers(context, "all=1&" + stackFilter(stack));
  const rapidjson::Document listed = context.client.get("/volumes");
  printWarnings(context, base::texts(listed, "Warnings"));
  Words failed;
  for (const auto& [name, path, whyKept] : volumesOfStack(listed, stack, mounted)) {
    if (!whyKept.empty()) {
      context.err << "Kept volume " << printable(name) << ", which " << whyKept << ".\n";
      continue;
    }
    try {
      context.client.call({"DELETE", "/volumes/" + path});
      context.err << "Removed volume " << printable(name) << ".\n";
    } catch (const ApiError& error) {
      if (error.status == 404) continue;
      context.err << printable(error.what()) << "\n";
      failed.push_back(path);
    }
  }
  if (!failed.empty())
    throw std::runtime_error("stack " + stack + " is removed, but not all of its volumes; remove " +
                             printable(joined(failed)) + " with \"docker volume rm\"");
}

std::string removalQuestion(Context& context) {
  // This reports a stack that does not exist before the question.
  for (const std::string& each : context.operands) context.client.get(stackPath(each));
  const std::string start = "Remove " + joined(context.operands) + " with all revisions";
  if (!context.has("volumes")) return start + " and generated passwords?";
  const rapidjson::Document listed = context.client.get("/volumes");
  Words names;
  for (const std::string& stack : context.operands) {
    for (const StackVolume& each : volumesOfStack(listed, stack, mountedVolumes(context, stack))) {
      if (each.whyKept.empty() && !std::ranges::contains(names, each.name))
        names.push_back(each.name);
    }
  }
  return start + ", and delete the data in its volumes (" +
         (names.empty() ? "none" : printable(joined(names))) + ")?";
}

int removeStacks(Context& context) {
  if (!context.has("force")) confirm(context, removalQuestion(context));
  for (const std::string& each : context.operands) {
    const MountedVolumes mounted =
        context.has("volumes") ? mountedVolumes(context, each) : MountedVolumes();
    context.client.call({"DELETE", stackPath(each)});
    if (context.has("volumes")) removeStackVolumes(context, each, mounted);
    context.out << each << "\n";
  }
  return exitSuccess;
}

}  // namespace

Command stackRemoval(std::string_view path, std::string_view help) {
  return {path,
          "STACK...",
          help,
          {forceOption, {"-v,--volumes", "", "Also remove the stacks' volumes"}},
          removeStacks};
}

Commands stackCommands() {
  return {
      {"stack deploy", "STACK", "Deploy a Compose project as a new revision of a stack",
       deployOptions(
           {{"--build", "", "Also build the services that name an image; later deploys keep it"},
            {"--no-build", "", "Undo --build"},
            {"--ca", "FILE", "Certificates to trust for the Git server"},
            {"-c,--compose-file", "FILE", "Same as --file", true},
            {"--env-file", "FILE",
             "File with variables, instead of .env (default $COMPOSE_ENV_FILES)", true},
            {"-f,--file", "FILE",
             "Compose file, or - for stdin (default $COMPOSE_FILE, or compose.yaml)", true},
            {"--exclude", "PATH", "Treat this path in a bind mount as if it did not exist", true},
            {"--git", "URL[#REF[:DIR]]", "Deploy from a Git repository, and follow its commits"},
            {"--include", "PATH", "Also store this file or directory with the revision", true},
            {"--poll", "DURATION", "How often to look for commits, or off (default 1m)"},
            {"--profile", "NAME", "Enable a Compose profile; later deploys keep it", true},
            {"--secret", "NAME", "Secret with TOKEN, USER:TOKEN or an SSH key for the repository"},
            {"--set", "KEY=VALUE", "Set a variable; later deploys keep it", true},
            {"--unset", "KEY", "Remove a variable", true}}),
       deployStack},
      {"stack diff",
       "STACK",
       "Show manual changes, or the changes between revisions",
       {formatOption,
        {"--from", "REVISION", "The earlier revision (default: the one before --to)"},
        {"--to", "REVISION", "The later revision (default: the current one)"}},
       showDiff},
      {"stack export",
       "STACK",
       "Print a Compose file for the running services",
       {{"--file", "NAME", "Print this stored file instead, with the edits from the web UI"}},
       exportStack},
      {"stack history", "STACK", "List the revisions of a stack", listOptions(), showHistory},
      {"stack ls", "", "List stacks", listOptions(), listStacks},
      stackRemoval("stack rm", "Remove stacks and their revisions"),
      {"stack rollback", "STACK", "Deploy an earlier revision again, and keep the replica counts",
       planOptions(
           {{"--to", "REVISION", "The revision (default: the last one that was deployed)"},
            {"--with-data", "",
             "Also restore the data as that revision left it; --force skips the confirmation"}}),
       rollBackStack},
      {"stack start",
       "STACK...",
       "Start stopped stacks",
       {{"-d,--detach", "", "Do not wait for the services"}},
       [](Context& context) { return changeStacks(context, "/start"); }},
      {"stack stop",
       "STACK...",
       "Remove all tasks of stacks, and keep their replica counts",
       {},
       [](Context& context) { return changeStacks(context, "/stop"); }},
      {"stack sync", "STACK", "Deploy the latest commit of a stack from Git", deployOptions(),
       syncStack}};
}

}  // namespace cli
