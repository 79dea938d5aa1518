#include "apps/sources.h"

#include <algorithm>

#include "templates/answers.h"
#include "templates/format.h"
#include "templates/versions.h"

namespace apps {
namespace {

std::vector<docker::FileEntry> filesWithin(const std::vector<docker::FileEntry>& sorted,
                                           const std::string& path) {
  std::vector<docker::FileEntry> found;
  for (auto each = std::ranges::lower_bound(sorted, path, {}, &docker::FileEntry::path);
       each != sorted.end() && each->path.starts_with(path); ++each) {
    if (docker::isWithin(each->path, path)) found.push_back(*each);
  }
  return found;
}

std::vector<std::string> composeFilesIn(const GitCommit& commit, const GitLink& link) {
  if (link.files.empty())
    return docker::defaultComposeFiles(link.remote.directory, [&](const std::string& path) {
      return !filesWithin(commit.files(), path).empty();
    });
  std::vector<std::string> paths;
  paths.reserve(link.files.size());
  for (const std::string& each : link.files)
    paths.push_back(docker::resolvePath(link.remote.directory, each).value_or(each));
  return paths;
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
  if (link.commit.empty()) {
    Git::Head head = co_await git_.resolve(link.remote);
    link.commit = std::move(head.commit);
    link.remote.hostKey = std::move(head.hostKey);
  }
  GitCommit commit = co_await git_.fetch(link.remote, link.commit);
  Source& source = draft.content.source;
  source.files.clear();
  source.composeFiles = composeFilesIn(commit, link);
  if (source.composeFiles.empty())
    throw base::ApiError(400, link.remote.text() +
                                  " has no compose.yaml or docker-compose.yml; name the directory "
                                  "with URL#REF:DIR, or the file with --compose-file");
  docker::ProjectSearch search(source.composeFiles, {}, [&commit](const std::string& path) {
    return filesWithin(commit.files(), path);
  });
  for (std::vector<std::string> paths; !(paths = search.next(source.files)).empty();) {
    docker::Files files = co_await commit.read(std::move(paths));
    source.files.merge(files);
  }
  // Deploying an empty volume in place of the repository's files would break the service.
  if (!search.tooLarge().empty())
    throw base::ApiError(413, "with the bind mount of /" + search.tooLarge().front() +
                                  ", the stack exceeds the limit of 512 KiB in 256 files; put "
                                  "these files in an image");
  checkFiles(source);
  draft.revision.commit = link.remote.text() + "@" + link.commit;
  draft.stack.git = std::move(link);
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

base::Task<docker::ComposeProject> Sources::read(const DeployRequest& request, Draft& draft) {
  Source& source = draft.content.source;
  const Source& given = request.source;
  if (!draft.stack.revisions.empty()) {
    source = stacks_.content(draft.stack.current()).source;
    draft.redaction = redactionFor(draft.stack.current(), source);
  }
  draft.redaction.add(given);
  if (request.git || request.origin || !given.files.empty()) {
    if (draft.stack.git && !request.git)
      draft.plan.warnings.push_back("the stack no longer follows " +
                                    draft.stack.git->remote.text());
    draft.stack.git.reset();
    source.environment.clear();
  }
  if (request.git) {
    co_await readGit(*request.git, draft);
  } else if (request.origin) {
    co_await readTemplate(request, draft);
  } else if (!given.files.empty()) {
    source.files = given.files;
    source.composeFiles = given.composeFiles;
  } else {
    const Revision& current = stacks_.revision(request.stack, 0);
    draft.revision.commit = current.commit;
    draft.revision.origin = current.origin;
  }
  if (request.hasProfiles) source.profiles = given.profiles;
  for (const std::string& each : request.unset) source.variables.erase(each);
  docker::ComposeProject project;
  if (draft.revision.origin) {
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
    Source rendered{project.files, project.composeFiles, {}, {}, {}};
    checkFiles(rendered);
  } else {
    for (const auto& [name, value] : given.environment) {
      source.environment[name] = value;
      source.variables.erase(name);
    }
    for (const auto& [name, value] : given.variables) source.variables[name] = value;
    project = {source.files, source.composeFiles, source.variables, source.profiles};
    project.variables.insert(source.environment.begin(), source.environment.end());
  }
  draft.redaction = redactionFor(draft.revision, source, std::move(draft.redaction));
  co_return project;
}

}  // namespace apps
