#include "workloads/apps/catalog_pack.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/api_error.h"
#include "base/base64.h"
#include "base/digest.h"
#include "base/json.h"
#include "workloads/apps/templates/answers.h"
#include "workloads/apps/templates/catalog.h"

namespace apps {
namespace {

constexpr size_t maxPackBytes = size_t{128} * 1024 * 1024;

base::ApiError damagedPack() {
  return {500,
          "this node's copy of the catalog is damaged; remove the folder catalogs from "
          "droverd's state directory, and restart droverd"};
}

// Appends a record to the data, and writes where it is as a member of the open object.
void appendPackRecord(std::string& data, std::string_view record, base::JsonWriter& json,
                      std::string_view member) {
  if (data.size() + record.size() > maxPackBytes)
    throw base::ApiError(413, "the catalog's templates exceed the limit of 128 MiB in all");
  json.object(member).member("Offset", data.size()).member("Size", record.size()).endObject();
  data += record;
}

CatalogPack::Extent readPackExtent(const rapidjson::Value& object, const char* member) {
  const rapidjson::Value& extent = base::child(object, member);
  return {base::number(extent, "Offset"), base::number(extent, "Size")};
}

std::string packText(const rapidjson::Value& object, const char* member) {
  return std::string(base::text(object, member));
}

std::string encodePackQuestions(const std::vector<templates::Question>& questions) {
  base::JsonWriter json;
  json.list();
  for (const templates::Question& each : questions) {
    json.object().member("Variable", each.variable).member("Type", templates::typeName(each.type));
    json.member("Label", each.label).member("Description", each.description);
    json.member("Default", each.defaultAnswer).member("Required", each.isRequired);
    json.members("Options", each.options);
    if (each.min) json.member("Min", *each.min);
    if (each.max) json.member("Max", *each.max);
    json.member("Pattern", each.pattern).member("Profile", each.profile);
    json.member("Generated", each.generator != templates::Question::Generator::none).endObject();
  }
  return json.endList().text();
}

// Stacks store the digest of this text, so a change of it offers an upgrade for every application.
std::string encodePackFiles(const docker::Files& files) {
  base::JsonWriter json;
  json.object();
  for (const auto& [path, content] : files) json.member(path, base::toBase64(content));
  return json.endObject().text();
}

void packTemplate(const templates::Template& source, const docker::Files& files,
                  base::JsonWriter& index, std::string& data) {
  index.object().member("Name", source.name).member("Title", source.title);
  index.member("Description", source.description).member("Category", source.category);
  if (source.versions.empty()) index.member("Error", source.error);
  if (!source.icon.empty()) {
    const std::string url = "data:" + std::string(templates::imageType(source.icon)) + ";base64," +
                            base::toBase64(files.at(source.icon));
    appendPackRecord(data, url, index, "Icon");
  }

  base::JsonWriter details;
  details.object().member("Readme", source.readme).list("Versions");
  const std::vector<templates::DefinedVersion> versions = templates::defineVersions(source);
  for (size_t i = 0; i < versions.size(); i++) {
    const templates::Definition& definition = versions[i].definition;
    const templates::Format* format = source.versions[i].format;
    const std::string& error = versions[i].error;
    const std::string record = error.empty() ? encodePackFiles(source.versions[i].files) : "";
    auto describe = [&, digest = base::sha256(record)](base::JsonWriter& json) {
      json.member("Version", definition.version).member("Format", format ? format->name : "");
      json.member("Digest", digest).member("Error", error);
    };
    if (i == 0) describe(index);
    describe(details.object());
    details.member("UpgradeFrom", definition.upgradeFrom);
    details.member("Questions", encodePackQuestions(definition.questions));
    appendPackRecord(data, record, details, "Files");
    details.endObject();
  }
  appendPackRecord(data, details.endList().endObject().text(), index, "Details");
  index.endObject();
}

// Returns fewer bytes at the end of the file, and after an error.
std::string readPackBytes(int file, size_t offset, size_t size) {
  std::string bytes(size, '\0');
  const ssize_t count = ::pread(file, bytes.data(), size, static_cast<off_t>(offset));
  bytes.resize(count < 0 ? 0 : static_cast<size_t>(count));
  return bytes;
}

}  // namespace

std::string CatalogPack::build(const docker::Files& files) {
  base::JsonWriter index;
  std::string data;
  index.object().list("Templates");
  for (const templates::Template& each : templates::readCatalog(files))
    packTemplate(each, files, index, data);
  index.endList().member("Size", data.size()).endObject();
  return index.text() + "\n" + std::move(data);
}

CatalogPack::Shared CatalogPack::open(const std::string& path) {
  auto pack = std::make_shared<CatalogPack>();
  pack->file_ = base::Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (!pack->file_ || ::fstat(pack->file_.get(), &status) != 0) return nullptr;
  std::string start, piece;
  do {
    piece = readPackBytes(pack->file_.get(), start.size(), size_t{64} * 1024);
    start += piece;
  } while (!piece.empty() && !piece.contains('\n'));
  return pack->readIndex(start, static_cast<size_t>(status.st_size)) ? pack : nullptr;
}

CatalogPack::Shared CatalogPack::inMemory(std::string content) {
  auto pack = std::make_shared<CatalogPack>();
  pack->content_ = std::move(content);
  if (!pack->readIndex(pack->content_, pack->content_.size())) throw damagedPack();
  return pack;
}

const CatalogPack::Summary* CatalogPack::find(std::string_view name) const {
  const auto found = std::ranges::find(templates_, name, &Summary::name);
  return found == templates_.end() ? nullptr : &*found;
}

CatalogPack::Details CatalogPack::details(const Summary& summary) const {
  const rapidjson::Document json = base::parseJson(read(summary.details));
  if (!json.IsObject()) throw damagedPack();
  Details details{packText(json, "Readme"), {}};
  for (const rapidjson::Value& each : base::elements(json, "Versions"))
    details.versions.push_back({packText(each, "Version"), packText(each, "Format"),
                                packText(each, "Digest"), packText(each, "Error"),
                                packText(each, "UpgradeFrom"), packText(each, "Questions"),
                                readPackExtent(each, "Files")});
  return details;
}

docker::Files CatalogPack::files(const Version& version) const {
  const std::string record = read(version.files);
  if (base::sha256(record) != version.digest) throw damagedPack();
  const rapidjson::Document json = base::parseJson(record);
  docker::Files files;
  for (const auto& each : json.GetObject())
    files.emplace(base::asText(each.name), base::fromBase64(base::asText(each.value)).value());
  return files;
}

bool CatalogPack::readIndex(std::string_view start, size_t totalSize) {
  const std::string_view line = start.substr(0, start.find('\n'));
  const rapidjson::Document index = base::parseJson(line);
  dataOffset_ = line.size() + 1;
  dataSize_ = base::number(index, "Size");
  templates_.reserve(base::elements(index, "Templates").size());
  for (const rapidjson::Value& each : base::elements(index, "Templates"))
    templates_.push_back({packText(each, "Name"), packText(each, "Title"),
                          packText(each, "Description"), packText(each, "Category"),
                          packText(each, "Version"), packText(each, "Format"),
                          packText(each, "Digest"), packText(each, "Error"),
                          readPackExtent(each, "Icon"), readPackExtent(each, "Details")});
  return !templates_.empty() && dataOffset_ + dataSize_ == totalSize;
}

std::string CatalogPack::read(Extent extent) const {
  if (extent.offset > dataSize_ || extent.size > dataSize_ - extent.offset) throw damagedPack();
  if (!file_) return content_.substr(dataOffset_ + extent.offset, extent.size);
  std::string bytes = readPackBytes(file_.get(), dataOffset_ + extent.offset, extent.size);
  if (bytes.size() != extent.size) throw damagedPack();
  return bytes;
}

}  // namespace apps
