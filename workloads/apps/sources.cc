#include "workloads/apps/sources.h"

#include <algorithm>

#include "docker/compose_variables.h"
#include "docker/file_tree.h"
#include "labels/text.h"
#include "workloads/apps/templates/answers.h"
#include "workloads/apps/templates/format.h"
#include "workloads/apps/templates/versions.h"

namespace apps {
namespace {

// Returns the files at or below the path, by the names that they have through its links.
std::vector<docker::FileEntry> filesThroughLinks(const GitCommit& commit, const std::string& path) {
  const std::optional<std::string> target = commit.resolve(path);
  if (!target) return {};
  std::vector<docker::FileEntry> files = docker::filesWithin(commit.files(), *target);
  if (*target == path) return files;
  for (docker::FileEntry& each : files)
    each.path = path + (target->empty() ? "/" : "") + each.path.substr(target->size());
  return files;
}

// Returns the paths in the repository for paths below the link's directory.
std::vector<std::string> repositoryPaths(const GitCommit& commit, const GitLink& link,
                                         std::vector<std::string> paths) {
  for (std::string& each : paths) {
    std::optional<std::string> path = docker::resolvePath(link.remote.directory, each);
    if (!path || filesThroughLinks(commit, *path).empty())
      throw base::ApiError(400, labels::shown(each) + " does not exist in " + link.remote.text() +
                                    "; with --git, paths start at the directory in the repository");
    each = std::move(*path);
  }
  return paths;
}

docker::ProjectSearch searchCommit(const GitCommit& commit, const GitLink& link, Draft& draft) {
  docker::ProjectOptions options = optionsOf(draft.stack.name, draft.content.source);
  options.directory = link.remote.directory;
  options.composeFiles = repositoryPaths(commit, link, link.files);
  options.envFiles = {};
  if (!link.envFiles.empty()) options.envFiles.named = repositoryPaths(commit, link, link.envFiles);
  options.extra = repositoryPaths(commit, link, link.included);
  return {std::move(options), [&commit, &warnings = draft.plan.warnings](const std::string& path) {
            const std::string warning =
                labels::shown(path) + " is ignored: it is a link that leaves the repository";
            if (!commit.resolve(path) && !std::ranges::contains(warnings, warning))
              warnings.push_back(warning);
            return filesThroughLinks(commit, path);
          }};
}

// Gives the source of a stack that is not from a template the variables and profiles of a request.
void applyVariables(const DeployRequest& request, Source& source) {
  const Source& given = request.source;
  for (const auto& [name, value] : given.environment) {
    source.environment[name] = value;
    source.variables.erase(name);
  }
  for (const auto& [name, value] : given.variables) source.variables[name] = value;
  if (request.hasProfiles) return;
  if (given.environment.contains("COMPOSE_PROFILES") ||
      given.variables.contains("COMPOSE_PROFILES"))
    source.profiles.clear();
  // The empty profile overrides COMPOSE_PROFILES only for the files with which it was given.
  if (!given.files.empty()) std::erase(source.profiles, "");
}

// Returns whether the variables of `after` make the files of `before` refer to other paths.
bool selectsOtherFiles(const std::string& stack, const Source& before, const Source& after) {
  if (before.files.empty() ||
      (before.variables == after.variables && before.environment == after.environment))
    return false;
  const docker::ProjectOptions old = optionsOf(stack, before);
  docker::ProjectOptions now = old;
  now.variables = optionsOf(stack, after).variables;
  for (const char* name : {"COMPOSE_ENV_FILES", "COMPOSE_DISABLE_ENV_FILE"}) {
    if (old.variables(name) != now.variables(name)) return true;
  }
  const docker::ProjectSearch first = docker::searchFiles(before.files, old);
  const docker::ProjectSearch second = docker::searchFiles(before.files, now);
  for (const char* name : {"COMPOSE_FILE", "COMPOSE_PATH_SEPARATOR"}) {
    if (first.valueOf(name) != second.valueOf(name)) return true;
  }
  return first.paths() != second.paths();
}

// A variable can select any file of an admin's repository, also in a later commit.
void refuseMemberVariables(const DeployRequest& request, const GitRemote& remote,
                           const Source& before, const Source& after) {
  const bool changesVariables =
      before.variables != after.variables || before.profiles != after.profiles ||
      (!request.source.environment.empty() && before.environment != after.environment);
  if (changesVariables && remote.hasAdminsSecret())
    throw base::ApiError(403, "the stack reads " + remote.text() +
                                  " with an admin's secret, so only an admin's deploy can change "
                                  "its variables and profiles; commit the change instead");
  if (selectsOtherFiles(request.stack, before, after))
    throw base::ApiError(403, "only an admin can change a variable that selects files of " +
                                  remote.text() + ", because an admin has linked the stack");
}

// Compose ignores COMPOSE_PROFILES beside --profile, which this deploy has not been given.
void warnOfKeptProfiles(const Source& source, Draft& draft) {
  if (source.profiles.empty()) return;
  if (docker::searchFiles(source.files, optionsOf(draft.stack.name, source))
          .valueOf("COMPOSE_PROFILES"))
    draft.plan.warnings.emplace_back(
        "COMPOSE_PROFILES has no effect, because the stack keeps the profiles of an earlier "
        "--profile; name the profiles that you want with --profile");
}

// Returns the variables of the files that Compose reads in place of the shell.
docker::Variables variablesInEnvFiles(const Source& source) {
  if (source.composeFiles.empty()) return {};
  const std::string dotEnv =
      docker::childPath(docker::directoryOf(source.composeFiles.front()), ".env");
  const docker::VariableLookup none = [](const std::string&) {
    return std::optional<std::string_view>();
  };
  docker::Variables all;
  for (const std::string& path : source.envFiles.named.value_or(std::vector{dotEnv})) {
    // Compose reports a file that is missing or invalid.
    if (source.files.contains(path) && !docker::readEnvFile(source.files.at(path), none, all).ok())
      return {};
  }
  return all;
}

// The web UI stores the variables that it asks for, so the user may not know of them.
void warnOfOverriddenValues(const Source& before, const Source& after, Draft& draft) {
  if (before.files.empty() || after.variables.empty()) return;
  const docker::Variables earlier = variablesInEnvFiles(before);
  for (const auto& [name, value] : variablesInEnvFiles(after)) {
    const std::optional<std::string_view> stored = docker::findVariable(after.variables, name);
    if (stored && stored != value && stored == docker::findVariable(before.variables, name) &&
        docker::findVariable(earlier, name) != value)
      draft.plan.warnings.push_back(
          ("the new value of " + name)
              .append(" in .env has no effect, because the stack has a variable of that name; "
                      "remove it with --unset ")
              .append(name));
  }
}

}  // namespace

std::vector<std::string> secretVariables(const Revision& revision, const Source& source) {
  std::set<std::string> names;
  for (const auto& each : source.variables) {
    if (isSecretName(each.first)) names.insert(each.first);
  }
  if (revision.origin) {
    for (const templates::Question& each :
         templates::formatNamed(revision.origin->format).define(source.files).questions) {
      if (templates::isConfidential(each)) names.insert(each.variable);
    }
  }
  return {names.begin(), names.end()};
}

Redaction redactionFor(const Revision& revision, const Source& source, Redaction redaction) {
  redaction.add(source);
  for (const std::string& each : secretVariables(revision, source)) {
    if (source.variables.contains(each)) redaction.add(source.variables.at(each));
  }
  return redaction;
}

base::Task<> Sources::readGit(GitLink link, Draft& draft) {
  link.remote.secret = git_.nameOfSecret(link.remote.secret);
  if (link.commit.empty()) {
    Git::Head head = co_await git_.resolve(link.remote);
    link.commit = std::move(head.commit);
    link.remote.hostKey = std::move(head.hostKey);
  }
  GitCommit commit = co_await git_.fetch(link.remote, link.commit);
  Source& source = draft.content.source;
  source.files.clear();
  docker::ProjectSearch search = searchCommit(commit, link, draft);
  for (std::vector<std::string> paths; !(paths = search.next(source.files)).empty();) {
    std::vector<std::string> targets;
    targets.reserve(paths.size());
    for (const std::string& each : paths) targets.push_back(commit.resolve(each).value_or(each));
    const docker::Files files = co_await commit.read(targets);
    for (size_t i = 0; i < paths.size(); i++) source.files.emplace(paths[i], files.at(targets[i]));
  }
  source.composeFiles = search.composeFiles();
  source.envFiles = search.envFiles();
  if (source.composeFiles.empty())
    throw base::ApiError(400, link.remote.text() +
                                  " has no compose.yaml or docker-compose.yml; name the directory "
                                  "with URL#REF:DIR, or the file with --file");
  checkFiles(source);
  draft.revision.commit = link.remote.text() + "@" + link.commit;
  draft.stack.git = std::move(link);
  draft.commit = std::make_unique<GitCommit>(std::move(commit));
}

base::Task<> Sources::readTemplate(const DeployRequest& request, Draft& draft) {
  const TemplateOrigin& asked = *request.origin;
  const std::optional<TemplateOrigin> installed =
      draft.stack.revisions.empty() ? std::nullopt : draft.stack.current().origin;
  const bool isUpgrade =
      installed && installed->catalog == asked.catalog && installed->name == asked.name;
  if (!isUpgrade && !stacks_.services(request.stack).empty() && !request.overwritesDrift)
    throw base::ApiError(409, "stack " + request.stack +
                                  " exists and is not from this template; choose another name, or "
                                  "replace it with --force");
  try {
    Catalogs::Found found = co_await catalogs_.find(asked.catalog, asked.name, asked.version);
    draft.revision.origin = std::move(found.origin);
    draft.content.source.files = std::move(found.files);
  } catch (const base::ApiError&) {
    // The stack has its own copy of a version that the catalog no longer offers.
    if (!isUpgrade || asked.version != installed->version) throw;
    draft.revision.origin = installed;
  }
  const TemplateOrigin& origin = *draft.revision.origin;
  if (!isUpgrade || !templates::isOlder(installed->version, origin.version)) co_return;
  const std::string range =
      templates::formatNamed(origin.format).define(draft.content.source.files).upgradeFrom;
  if (!templates::isInRange(installed->version, range) && !request.overwritesDrift)
    throw base::ApiError(409, "version " + origin.version + " upgrades only from " + range +
                                  ", and " + installed->version +
                                  " is installed; upgrade to such a version first");
}

// Changed variables refer to files that the current revision may not have.
base::Task<> Sources::readAgain(Draft& draft) {
  const std::optional<GitLink> link = draft.stack.git;
  const std::string prefix = link ? link->remote.text() + "@" : "";
  if (!link || !draft.revision.commit.starts_with(prefix)) {
    draft.plan.warnings.push_back(
        "the changed variables refer to other files, but this deploy has only those of revision " +
        std::to_string(draft.stack.version()) +
        "; deploy from the project's directory to send them");
    co_return;
  }
  GitLink current = *link;
  current.commit = draft.revision.commit.substr(prefix.size());
  co_await readGit(std::move(current), draft);
  draft.stack.git = link;  // after a rollback, it has a later commit than the revision
}

base::Task<docker::ComposeProject> Sources::read(const DeployRequest& request, Draft& draft) {
  Source& source = draft.content.source;
  const Source& given = request.source;
  if (!draft.stack.revisions.empty()) {
    source = stacks_.content(draft.stack.current()).source;
    draft.redaction = redactionFor(draft.stack.current(), source);
  }
  const Source before = source;
  draft.redaction.add(given);
  if (request.git || request.origin || !given.files.empty()) {
    if (draft.stack.git && !request.git)
      draft.plan.warnings.push_back("the stack no longer follows " +
                                    draft.stack.git->remote.text());
    draft.stack.git.reset();
    source.environment.clear();
  }
  if (request.hasProfiles) source.profiles = given.profiles;
  source.buildsAll = request.buildsAll.value_or(source.buildsAll);
  for (const std::string& each : request.unset) source.variables.erase(each);
  const bool keepsFiles = !request.git && !request.origin && given.files.empty();
  if (keepsFiles) {
    const Revision& current = stacks_.revision(request.stack, 0);
    draft.revision.commit = current.commit;
    draft.revision.origin = current.origin;
  }
  const bool isTemplate = request.origin || draft.revision.origin;
  if (!isTemplate) applyVariables(request, source);
  const std::optional<GitLink>& link = request.git ? request.git : draft.stack.git;
  if (request.isRestricted && link && !link->remote.isRestricted)
    refuseMemberVariables(request, link->remote, before, source);
  if (request.git) {
    co_await readGit(*request.git, draft);
  } else if (request.origin) {
    co_await readTemplate(request, draft);
  } else if (!given.files.empty()) {
    source.files = given.files;
    source.composeFiles = given.composeFiles;
    source.envFiles = given.envFiles;
    warnOfOverriddenValues(before, source, draft);
  } else if (!isTemplate && selectsOtherFiles(request.stack, before, source)) {
    co_await readAgain(draft);
  }
  docker::ComposeProject project;
  if (isTemplate) {
    const templates::Format& format = templates::formatNamed(draft.revision.origin->format);
    // After a rollback, only a later revision has the password with which its data was created.
    for (auto each = draft.stack.revisions.rbegin(); each != draft.stack.revisions.rend(); ++each) {
      if (!each->origin) continue;
      const Source earlier = stacks_.content(*each).source;
      for (const auto& variable : earlier.variables) {
        if (!request.unset.contains(variable.first)) source.variables.insert(variable);
      }
    }
    source.variables = templates::completeAnswers(format.define(source.files).questions,
                                                  given.variables, source.variables);
    project = format.render(source.files, source.variables, request.stack);
    source.composeFiles = project.composeFiles;
    source.envFiles = {};
    Source rendered{project.files, project.composeFiles, {}, {}, {}};
    checkFiles(rendered);
  } else {
    if (!request.hasProfiles && !given.files.empty()) warnOfKeptProfiles(source, draft);
    project = {source.files, source.composeFiles, source.variables, source.profiles};
    project.envFiles = source.envFiles;
    project.variables.insert(source.environment.begin(), source.environment.end());
  }
  draft.redaction = redactionFor(draft.revision, source, std::move(draft.redaction));
  co_return project;
}

}  // namespace apps
