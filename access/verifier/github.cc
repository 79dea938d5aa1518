#include "access/verifier/https.h"
#include "access/verifier/oauth.h"

namespace verifier {
namespace {

constexpr size_t gitHubPageSize = 100;  // the largest that GitHub allows

std::string gitHubIdOf(const rapidjson::Value& object) {
  const uint64_t id = base::number(object, "id");
  if (id == 0) throw std::runtime_error("GitHub sent an object without an ID");
  return std::to_string(id);
}

void addOrganization(const rapidjson::Value& organization, std::vector<Group>& groups) {
  groups.push_back(
      {"org:" + gitHubIdOf(organization), std::string(base::text(organization, "login"))});
}

// The members of a team are members of its parent too.
void addTeam(const rapidjson::Value& team, std::vector<Group>& groups) {
  const std::string prefix =
      std::string(base::text(base::child(team, "organization"), "login")) + "/";
  const auto add = [&](const rapidjson::Value& each) {
    groups.push_back({"team:" + gitHubIdOf(each), prefix + std::string(base::text(each, "slug"))});
  };
  add(team);
  if (const rapidjson::Value& parent = base::child(team, "parent"); parent.IsObject()) add(parent);
}

// Counts the pages itself, so that a Link header cannot lead the token to another server.
void addPages(Https& https, const std::string& url, const std::string& authorization,
              void (*add)(const rapidjson::Value&, std::vector<Group>&),
              std::vector<Group>& groups) {
  const std::string prefix = url + "?per_page=" + std::to_string(gitHubPageSize) + "&page=";
  for (int page = 1; groups.size() <= maxGroups; page++) {
    const rapidjson::Document list = https.get(prefix + std::to_string(page), {authorization});
    if (!list.IsArray()) throw std::runtime_error(url + ": the response is not a list");
    for (const rapidjson::Value& each : base::elements(list)) add(each, groups);
    if (list.Size() < gitHubPageSize) return;
  }
}

}  // namespace

Identity signInWithGitHub(const rapidjson::Value& settings, const Grant& grant) {
  Https https(settings);
  const std::string url = std::string(base::text(settings, "url")) + "/login/oauth/access_token";
  const Https::Response tokens =
      https.send(url, {},
                 formOf({{"client_id", base::text(settings, "client_id")},
                         {"client_secret", base::text(settings, "client_secret")},
                         {"code", grant.code},
                         {"redirect_uri", grant.redirectUri},
                         {"code_verifier", grant.codeVerifier}}));
  // GitHub reports these errors with the status 200.
  const std::string error(base::text(tokens.json, "error"));
  if (error == "bad_verification_code")
    throw Refusal("the code has expired or was used; sign in again");
  if (error == "unverified_user_email") throw Refusal("verify your email address at GitHub first");
  if (tokens.status != 200 || !error.empty())
    throw std::runtime_error(url + ": status " + std::to_string(tokens.status) + " " + error);

  const std::string api(base::text(settings, "api_url")), authorization = bearerHeader(tokens.json);
  const rapidjson::Document user = https.get(api + "/user", {authorization});
  Identity identity{gitHubIdOf(user), std::string(base::text(user, "login"))};
  addPages(https, api + "/user/orgs", authorization, addOrganization, identity.groups);
  addPages(https, api + "/user/teams", authorization, addTeam, identity.groups);
  return identity;
}

}  // namespace verifier
