#include "workloads/apps/model/stack.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "base/api_error.h"
#include "base/base64.h"
#include "base/rfc3339.h"
#include "base/utf8.h"
#include "docker/image_reference.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {
namespace {

constexpr std::array<std::string_view, 5> storedStates{"applying", "converging", "deployed",
                                                       "failed", "superseded"};

void writeSnapshot(base::JsonWriter& json, const char* name,
                   const std::optional<services::StackSnapshot>& snapshot) {
  if (snapshot)
    json.object(name).member("ID", snapshot->id).members("Volumes", snapshot->volumes).endObject();
}

std::optional<services::StackSnapshot> readSnapshot(const rapidjson::Value& json,
                                                    const char* name) {
  const rapidjson::Value* found = base::member(json, name);
  if (!found) return std::nullopt;
  return services::StackSnapshot{std::string(base::text(*found, "ID")),
                                 base::texts(*found, "Volumes")};
}

void writePortSet(base::JsonWriter& json, const char* name, const std::set<uint16_t>& ports) {
  if (ports.empty()) return;
  json.list(name);
  for (const uint64_t each : ports) json.value(each);
  json.endList();
}

std::set<uint16_t> readPortSet(const Json& json, const char* name) {
  std::set<uint16_t> ports;
  for (const Json& each : base::elements(json, name)) {
    if (each.IsUint()) ports.insert(static_cast<uint16_t>(each.GetUint()));
  }
  return ports;
}

void writeRevision(base::JsonWriter& json, const Revision& revision) {
  json.object().member("Number", revision.number).member("Content", revision.content);
  json.member("CreatedAt", revision.created).member("Author", revision.author);
  json.member("Message", revision.message).member("Commit", revision.commit);
  if (const auto& origin = revision.origin) {
    json.object("Template").member("Catalog", origin->catalog).member("Name", origin->name);
    json.member("Version", origin->version).member("Format", origin->format);
    json.member("Digest", origin->digest).endObject();
  }
  json.member("RollbackTo", revision.rollbackTo).member("RollsBack", revision.rollsBackOnFailure);
  if (revision.isRestricted) json.member("Restricted", true);
  if (revision.takesSnapshots) json.member("TakesSnapshots", true);
  writeSnapshot(json, "Snapshot", revision.snapshot);
  writeSnapshot(json, "Restores", revision.restores);
  if (revision.isRestoreBegun) json.member("RestoreBegun", true);
  if (revision.isDataRestored) json.member("DataRestored", true);
  json.object("Replicas");
  for (const auto& [service, count] : revision.replicas) json.member(service, count);
  json.endObject().members("Changed", revision.changed);
  if (!revision.useLocal.empty()) json.members("UseLocal", revision.useLocal);
  if (!revision.keepLive.empty()) json.members("KeepLive", revision.keepLive);
  if (!revision.removes.empty()) json.members("Removes", revision.removes);
  writePortSet(json, "ServedPorts", revision.servedPorts);
  writePortSet(json, "SuccessorPorts", revision.successorPorts);
  if (!revision.warnings.empty()) json.members("Warnings", revision.warnings);
  json.member("State", storedStates.at(static_cast<size_t>(revision.state)));
  json.member("AppliedAt", revision.appliedAt).member("Error", revision.error).endObject();
}

Revision readRevision(const Json& json) {
  auto text = [&json](std::string_view path) { return plainText(at(json, path)); };
  Revision revision;
  revision.number = base::number(json, "Number");
  revision.content = text("Content");
  revision.created = text("CreatedAt");
  revision.author = text("Author");
  revision.message = text("Message");
  revision.commit = text("Commit");
  if (base::member(json, "Template"))
    revision.origin = {text("Template.Catalog"), text("Template.Name"), text("Template.Version"),
                       text("Template.Format"), text("Template.Digest")};
  revision.rollbackTo = base::number(json, "RollbackTo");
  revision.rollsBackOnFailure = base::isTrue(json, "RollsBack");
  for (const auto& [service, count] : membersOf(at(json, "Replicas")))
    revision.replicas[service] = count->IsUint64() ? count->GetUint64() : 0;
  revision.isRestricted = base::isTrue(json, "Restricted");
  revision.takesSnapshots = base::isTrue(json, "TakesSnapshots");
  revision.snapshot = readSnapshot(json, "Snapshot");
  revision.restores = readSnapshot(json, "Restores");
  revision.isRestoreBegun = base::isTrue(json, "RestoreBegun");
  revision.isDataRestored = base::isTrue(json, "DataRestored");
  revision.changed = base::texts(json, "Changed");
  revision.useLocal = base::texts(json, "UseLocal");
  revision.keepLive = base::texts(json, "KeepLive");
  revision.removes = base::texts(json, "Removes");
  revision.servedPorts = readPortSet(json, "ServedPorts");
  revision.successorPorts = readPortSet(json, "SuccessorPorts");
  const auto state = std::ranges::find(storedStates, text("State"));
  revision.state = state == storedStates.end()
                       ? Revision::State::failed
                       : static_cast<Revision::State>(state - storedStates.begin());
  revision.appliedAt = static_cast<int64_t>(base::number(json, "AppliedAt"));
  revision.error = text("Error");
  revision.warnings = base::textMap(json, "Warnings");
  return revision;
}

void writeSpecMap(base::JsonWriter& json, const char* name, const Labels& specs) {
  json.object(name);
  for (const auto& [each, spec] : specs) json.raw(each, spec);
  json.endObject();
}

std::ptrdiff_t indexToDrop(const Stack& stack) {
  const std::vector<Revision>& all = stack.revisions;
  const auto rejectsImage = [&all](size_t i) {
    return all[i].state == Revision::State::failed || all[i].rollbackTo != 0 ||
           all[i + 1].rollbackTo != 0;
  };
  // The later half stays in any case.
  for (size_t i = 0; stack.current().author == imageWatchAuthor && i <= maxRevisions / 2; i++) {
    if (&all[i] != stack.lastGood() && !rejectsImage(i)) return static_cast<std::ptrdiff_t>(i);
  }
  return stack.lastGood() == &all.front() ? 1 : 0;
}

}  // namespace

const Revision* Stack::find(uint64_t number) const {
  auto found = std::ranges::find(revisions, number, &Revision::number);
  return found == revisions.end() ? nullptr : &*found;
}

const Revision* Stack::lastGood() const {
  const Revision* good = nullptr;
  for (const Revision& each : revisions) {
    if (each.state == Revision::State::deployed && &each != &current()) good = &each;
  }
  return good;
}

void Stack::add(Revision revision) {
  revision.number = version() + 1;
  revision.created = base::rfc3339Now();
  if (!revisions.empty() && current().isUnderWay())
    revisions.back().state = Revision::State::superseded;
  revisions.push_back(std::move(revision));
  if (revisions.size() > maxRevisions) revisions.erase(revisions.begin() + indexToDrop(*this));
}

bool Stack::hasOnlyWatchRevisionsAfter(uint64_t number) const {
  const auto isLaterOfWatch = [number](const Revision& each) {
    return each.number > number && each.author == imageWatchAuthor;
  };
  return version() > number &&
         std::cmp_equal(std::ranges::count_if(revisions, isLaterOfWatch), version() - number);
}

bool Stack::canRepeatCommit() const {
  if (!git) return false;
  const auto hasCommit = [text = git->remote.text() + "@" + git->commit](const Revision& each) {
    return each.commit == text;
  };
  if (!hasCommit(current())) {
    if (std::ranges::any_of(revisions, hasCommit)) return false;
    if (git->hasErrorOfCommit()) return true;
    // The commit has changed nothing, so a rollback to the current one may have come after it.
    for (auto each = revisions.rbegin(); each != revisions.rend(); ++each) {
      if (each->commit != current().commit) break;
      if (each->rollbackTo != 0 && each->author != imageWatchAuthor) return false;
    }
  }
  const auto last = std::find_if(revisions.rbegin(), revisions.rend(), [](const Revision& each) {
    return each.author != imageWatchAuthor;
  });
  return current().rollbackTo == 0 && (last == revisions.rend() || last->rollbackTo == 0);
}

bool differInSettings(const std::optional<GitLink>& one, const std::optional<GitLink>& other) {
  if (!one || !other) return one.has_value() != other.has_value();
  const auto settingsOf = [](const GitLink& link) {
    return std::tie(link.remote, link.files, link.poll, link.isRestricted, link.envFiles,
                    link.included);
  };
  return settingsOf(*one) != settingsOf(*other);
}

std::string Stack::authFor(std::string_view image) const {
  const std::optional<docker::ImageReference> reference = docker::parseImageReference(image);
  auto found = reference ? registryAuth.find(reference->domain) : registryAuth.end();
  return found == registryAuth.end() ? "" : found->second;
}

// After a revision that was not applied, the next one found the same data.
const services::StackSnapshot& Stack::dataAfter(uint64_t number) const {
  const Revision* next = find(number + 1);
  uint64_t passed = number;
  for (; next && next->isHeldBack(); next = find(passed + 1)) passed = next->number;
  const std::string subject = "revision " + std::to_string(number) + " of stack " + name;
  if (next && next->isDataRestored)
    throw base::ApiError(
        409, "the data of " + subject +
                 " is in the snapshot before-restore-… of each "
                 "volume; find it with \"docker drover volume snapshots\", restore it with "
                 "\"docker drover volume restore\", and roll back without --with-data");
  if (next && next->rollbackTo != 0 && next->takesSnapshots)
    throw base::ApiError(409, subject + " was replaced by a rollback, which takes no snapshot; " +
                                  "to get the data of an earlier revision, such as " +
                                  std::to_string(next->rollbackTo) + ", pass --to with its number");
  if (!next && passed < version())
    throw base::ApiError(409,
                         "the history no longer has the revision that replaced " + subject +
                             "; if \"docker drover volume snapshots\" still lists before-deploy-" +
                             std::to_string(passed + 1) + ", restore that for each volume");
  if (!next && number < version())
    throw base::ApiError(409, subject + " still runs, because the later deploys changed nothing; " +
                                  "to go back further, pass --to with an earlier revision");
  if (!next || !next->snapshot)
    throw base::ApiError(409, "no snapshot was taken when " + subject +
                                  " was replaced; deploy with --snapshot from now on, or restore "
                                  "single volumes with \"docker drover volume restore\"");
  if (next->snapshot->id.empty()) throw base::ApiError(409, subject + " had no data to restore");
  return *next->snapshot;
}

const Revision* Stack::newerDataThan(const services::StackSnapshot& snapshot) const {
  const auto newest = std::find_if(revisions.rbegin(), revisions.rend(), [](const Revision& each) {
    return each.snapshot && !each.snapshot->id.empty();
  });
  if (newest == revisions.rend() || newest->snapshot->id == snapshot.id) return nullptr;
  const auto replaced =
      std::find_if_not(newest + 1, revisions.rend(), std::mem_fn(&Revision::isHeldBack));
  return replaced == revisions.rend() ? nullptr : &*replaced;
}

Revision rollbackTo(const Revision& earlier) {
  Revision revision;
  revision.content = earlier.content;
  revision.commit = earlier.commit;
  revision.origin = earlier.origin;
  revision.rollbackTo = earlier.number;
  return revision;
}

std::pair<docker::Files, docker::Files> textAndBinaryFiles(const Source& source) {
  docker::Files texts, binaries;
  for (const auto& [path, content] : source.files) {
    if (base::isText(content)) {
      texts[path] = content;
    } else {
      binaries[path] = base::toBase64(content);
    }
  }
  return {std::move(texts), std::move(binaries)};
}

void addBinaryFiles(Source& source, const docker::Files& binaries) {
  for (const auto& [path, encoded] : binaries) {
    std::optional<std::string> content = base::fromBase64(encoded);
    if (!content) throw base::ApiError(400, "BinaryFiles: " + path + " is not valid base64");
    source.files[path] = std::move(*content);
  }
}

namespace {

void writeSource(base::JsonWriter& json, const Source& source) {
  const auto [texts, binaries] = textAndBinaryFiles(source);
  json.members("Files", texts).members("BinaryFiles", binaries);
  json.members("ComposeFiles", source.composeFiles).members("Profiles", source.profiles);
  json.members("Variables", source.variables).members("Environment", source.environment);
  if (source.envFiles.named) json.members("EnvFiles", *source.envFiles.named);
  if (!source.envFiles.outer.empty()) json.member("OuterEnvFile", source.envFiles.outer);
  if (source.buildsAll) json.member("BuildsAll", true);
  if (source.uneditedLines.empty()) return;
  json.object("UneditedLines");
  for (const auto& [hash, count] : source.uneditedLines) json.member(hash, count);
  json.endObject();
}

Source readSource(const rapidjson::Value& json) {
  Source source{base::textMap(json, "Files"), base::texts(json, "ComposeFiles"),
                base::texts(json, "Profiles"), textMembers(at(json, "Variables")),
                textMembers(at(json, "Environment"))};
  if (at(json, "EnvFiles").IsArray()) source.envFiles.named = base::texts(json, "EnvFiles");
  source.envFiles.outer = base::text(json, "OuterEnvFile");
  source.buildsAll = base::isTrue(json, "BuildsAll");
  for (const auto& [hash, count] : membersOf(at(json, "UneditedLines")))
    source.uneditedLines[hash] = count->IsUint64() ? count->GetUint64() : 0;
  addBinaryFiles(source, base::textMap(json, "BinaryFiles"));
  return source;
}

void writeGitFiles(base::JsonWriter& json, const GitLink& link) {
  json.members("Files", link.files);
  if (!link.envFiles.empty()) json.members("EnvFiles", link.envFiles);
  if (!link.included.empty()) json.members("Include", link.included);
}

}  // namespace

std::string encode(const Stack& stack) {
  base::JsonWriter json;
  json.object().member("Name", stack.name).members("RegistryAuth", stack.registryAuth);
  if (const auto& git = stack.git) {
    writeGitRemote(json.object("Git"), git->remote);
    writeGitFiles(json, *git);
    json.member("Poll", git->poll.count());
    json.member("Author", git->author).member("Commit", git->commit);
    if (git->isRestricted) json.member("RestrictsCommits", true);
    json.member("Error", git->error).endObject();
  }
  json.list("Revisions");
  for (const Revision& each : stack.revisions) writeRevision(json, each);
  return json.endList().endObject().text();
}

std::optional<Stack> decodeStack(std::string_view id, std::string_view text) {
  const JsonEdit json(text);
  Stack stack{std::string(id), plainText(json["Name"]), {}, {}, textMembers(json["RegistryAuth"])};
  for (const Json& each : base::elements(json["Revisions"]))
    stack.revisions.push_back(readRevision(each));
  if (stack.name.empty() || stack.revisions.empty()) return std::nullopt;
  if (const Json& git = json["Git"]; git.IsObject()) {
    Labels member = base::textMap(json.json(), "Git");
    stack.git = {{member["URL"], member["Ref"], member["Dir"], member["Secret"], member["CA"],
                  member["HostKey"], base::isTrue(git, "Restricted")},
                 base::texts(git, "Files"),
                 std::chrono::seconds(base::number(git, "Poll")),
                 member["Author"],
                 member["Commit"],
                 member["Error"],
                 base::isTrue(git, "RestrictsCommits"),
                 base::texts(git, "EnvFiles"),
                 base::texts(git, "Include")};
  }
  return stack;
}

// Data that equals one of the files is stored as that file's path.
std::string encode(const Content& content) {
  base::JsonWriter json;
  writeSource(json.object(), content.source);
  writeSpecMap(json, "networks", content.specs.networks);
  writeSpecMap(json, "services", content.specs.services);
  if (const StoredMounts& mounts = content.mounts; !mounts.listings.empty()) {
    json.object("Mounts").member("Directory", mounts.directory).member("Salt", mounts.salt);
    json.members("Listings", mounts.listings).members("Volumes", mounts.volumes);
    json.members("Texts", mounts.texts).endObject();
  }
  if (!content.images.empty()) json.raw("Builds", base::encodeJson(content.images));
  if (!content.baseImages.empty()) json.raw("BaseImages", base::encodeJson(content.baseImages));
  const docker::Files& files = content.source.files;
  for (const DataNames& names : dataKinds) {
    json.object(names.composeKey);
    for (const auto& [name, data] : content.specs.data(names.kind)) {
      json.object(name).raw("Spec", data.spec);
      auto file = std::ranges::find(files, data.content, &docker::Files::value_type::second);
      if (file != files.end()) {
        json.member("File", file->first).endObject();
      } else {
        json.member("Data", base::toBase64(data.content)).endObject();
      }
    }
    json.endObject();
  }
  return json.endObject().text();
}

std::optional<Content> decodeContent(std::string_view text) {
  const JsonEdit json(text);
  if (!json["services"].IsObject()) return std::nullopt;
  Content content{readSource(json.json()), {}};
  content.mounts = {plainText(json["Mounts.Directory"]), plainText(json["Mounts.Salt"]),
                    textMembers(json["Mounts.Listings"]), textMembers(json["Mounts.Volumes"]),
                    textMembers(json["Mounts.Texts"])};
  content.images = base::decodeJson<BuiltImageMap>(json["Builds"]);
  content.baseImages = base::texts(json.json(), "BaseImages");
  content.specs.networks = textMembers(json["networks"]);
  content.specs.services = textMembers(json["services"]);
  for (const DataNames& names : dataKinds) {
    for (const auto& [name, data] : membersOf(json[names.composeKey])) {
      auto file = content.source.files.find(std::string(base::text(*data, "File")));
      content.specs.data(names.kind)[name] = {
          plainText(at(*data, "Spec")),
          file != content.source.files.end()
              ? file->second
              : base::fromBase64(base::text(*data, "Data")).value_or("")};
    }
  }
  return content;
}

}  // namespace apps
