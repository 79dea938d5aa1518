#include "proxy/guard/audit_details.h"

#include "base/go_json.h"
#include "base/json.h"
#include "docker/image_reference.h"
#include "docker/query.h"

namespace proxy {
namespace {

constexpr size_t maxAuditedText = 255;

// Anything else may be a URL with a password.
void noteImage(AuditDetails& details, const std::string& image) {
  if (image.size() <= 2 * maxAuditedText && docker::parseImageReference(image))
    details["Image"] = image;
}

}  // namespace

void noteName(AuditDetails& details, std::string_view name) {
  if (!name.empty() && name.size() <= maxAuditedText) details["Target"] = name;
}

bool isAuditedBody(allowlist::Body kind) {
  using allowlist::Body;
  return kind == Body::container || kind == Body::exec || kind == Body::network ||
         kind == Body::volume;
}

void noteBody(AuditDetails& details, allowlist::Body kind, std::string_view body) {
  static constexpr base::GoMember members[] = {
      {"Image", &base::go::text}, {"Cmd", &base::go::any}, {"Name", &base::go::text}};
  static constexpr base::GoType type = base::go::object(members);
  if (!isAuditedBody(kind)) return;
  const rapidjson::Document json = base::parseJson(base::readAsGo(body, type).text);
  if (kind == allowlist::Body::container)
    return noteImage(details, std::string(base::text(json, "Image")));
  if (kind != allowlist::Body::exec) return noteName(details, base::text(json, "Name"));
  const std::vector<std::string> words = base::texts(json, "Cmd");
  const std::string_view first = words.empty() ? base::text(json, "Cmd") : words.front();
  // A client may pass a whole command line, or a variable, as the first word.
  const std::string_view program = first.substr(0, first.find_first_of(" \t\r\n="));
  if (!program.empty() && program.size() <= maxAuditedText) details["Program"] = program;
}

void noteRefusedFields(AuditDetails& details, const allowlist::Verdict& verdict) {
  std::string fields;
  for (const std::string& each : verdict.refusedFields)
    fields.append(fields.empty() ? "" : ", ").append(each);
  if (!fields.empty()) details["BeyondAllowList"] = std::move(fields);
}

void notePull(AuditDetails& details, std::string_view query) {
  const docker::Query given = docker::parseQuery(query);
  std::string image = given.value(given.value("fromImage").empty() ? "repo" : "fromImage");
  const std::string tag = given.value("tag");
  if (!tag.empty()) image.append(!tag.contains(':') ? ":" : "@").append(tag);
  noteImage(details, image);
}

}  // namespace proxy
