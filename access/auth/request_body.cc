#include "access/auth/request_body.h"

#include "base/api_error.h"
#include "base/request_members.h"

namespace auth {

std::string quoted(std::string_view text) {
  constexpr size_t most = 80;
  return "\"" + std::string(text.substr(0, most)) + (text.size() > most ? "...\"" : "\"");
}

RequestBody::RequestBody(std::string_view body, std::initializer_list<std::string_view> members) {
  std::string names;
  for (const std::string_view each : members) names.append(each).append(" ");
  json_ = base::parseJson(base::canonicalRequest(std::string(body.empty() ? "{}" : body), names));
  if (!json_.IsObject()) throw base::ApiError(400, "the body must be a JSON object");
}

std::string RequestBody::text(const char* name) const {
  if (!value(name).IsNull() && !value(name).IsString())
    throw base::ApiError(400, std::string(name) + " must be a string");
  return std::string(base::text(json_, name));
}

std::string RequestBody::requiredText(const char* name) const {
  std::string found = text(name);
  if (found.empty()) throw base::ApiError(400, std::string(name) + " is required");
  return found;
}

std::optional<bool> RequestBody::flag(const char* name) const {
  if (value(name).IsNull()) return std::nullopt;
  if (!value(name).IsBool())
    throw base::ApiError(400, std::string(name) + " must be true or false");
  return value(name).GetBool();
}

std::vector<std::string> RequestBody::texts(const char* name) const {
  std::vector<std::string> found = base::texts(json_, name);
  if (!value(name).IsNull() && (!value(name).IsArray() || value(name).Size() != found.size()))
    throw base::ApiError(400, std::string(name) + " must be a list of strings");
  return found;
}

Role RequestBody::role() const {
  const std::optional<Role> role = parseRole(text("Role"));
  if (!role)
    throw base::ApiError(400, "the role must be viewer, operator, member, owner or admin, not " +
                                  auth::quoted(text("Role")));
  return *role;
}

}  // namespace auth
