#include "access/auth/model/subject.h"

#include <algorithm>

#include "base/http.h"

namespace auth {
namespace {

constexpr size_t maxSubject = 512;  // bytes

// Only OIDC tells names apart by their case. A name that two IDs have had is left to the next
// sign-in, which has current data.
std::string knownId(const Directory& directory, const Provider& provider, const Subject& subject) {
  std::string found;
  bool isAmbiguous = false;
  auto consider = [&](const std::string& name, const std::string& id) {
    if (provider.type == "oidc" ? name != subject.name
                                : !base::equalsIgnoreCase(name, subject.name))
      return;
    isAmbiguous = isAmbiguous || (!found.empty() && found != id);
    found = id;
  };
  for (const auto& [id, user] : directory.users()) {
    if (user.provider != subject.provider || directory.isRemoved(user)) continue;
    if (subject.kind == Subject::Kind::user) {
      consider(user.name, user.externalId);
    } else {
      for (const Group& group : user.groups) consider(group.name, group.id);
    }
  }
  return isAmbiguous ? "" : found;
}

}  // namespace

base::Result<Subject> parseSubject(const Directory& directory, std::string_view text) {
  const size_t colon = text.find(':');
  const std::optional<Subject::Kind> kind =
      colon == text.npos ? Subject::Kind::user : parseSubjectKind(text.substr(0, colon));
  const std::string_view name = text.substr(colon + 1);  // all of it without a colon
  const size_t slash = name.find('/');
  const bool hasControls =
      std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  if (!kind || name.empty() || name.ends_with('/') || hasControls || text.size() > maxSubject ||
      (kind == Subject::Kind::group && slash == name.npos))
    return base::Status(400,
                        "a subject must be user:NAME, user:PROVIDER/NAME, group:PROVIDER/NAME, "
                        "unix:NAME or unix-group:NAME");
  if (kind == Subject::Kind::unixUser || kind == Subject::Kind::unixGroup)
    return Subject{*kind, "", std::string(name)};
  if (slash == name.npos) {
    const User* user = directory.userNamed("", name);
    if (!user)
      return base::Status(
          404, "No such user: " + std::string(name) +
                   "; create it, or send an invitation with \"docker drover invite create\"");
    return Subject{*kind, "", user->name, user->id};
  }
  const Provider* provider = directory.provider(name.substr(0, slash));
  if (!provider)
    return base::Status(404, "No such provider: " + std::string(name.substr(0, slash)));
  Subject subject{*kind, provider->id, std::string(name.substr(slash + 1))};
  subject.pinned = knownId(directory, *provider, subject);
  return subject;
}

}  // namespace auth
