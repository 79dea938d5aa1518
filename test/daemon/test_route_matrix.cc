// Every route, with every role and every kind of credential, against test/golden/route_permissions.
// The engine is a fake, which must see no byte of a refused request.

#include <criterion/criterion.h>
#include <pwd.h>

#include <regex>
#include <sstream>

#include "access/auth/model/roles.h"
#include "base/digest.h"
#include "base/text.h"
#include "base/wall_clock.h"
#include "test/cluster_checks.h"
#include "test/golden.h"

using namespace test;

namespace {

// The permissions of each role, as the guide lists them.
const std::pair<auth::Role, std::string_view> permissionsOfRoles[] = {
    {auth::Role::none, "anonymous self"},
    {auth::Role::viewer, "anonymous self view"},
    {auth::Role::operator_, "anonymous self view operate"},
    {auth::Role::member, "anonymous self view operate deploy"},
    {auth::Role::owner, "anonymous self view operate deploy manage"}};

struct MatrixRow {
  std::string method, path, permission;
};

// Each path has the word "probe" in it or in its query, which distinguishes its requests to the
// engine from droverd's own.
std::vector<MatrixRow> goldenRows() {
  std::vector<MatrixRow> rows;
  std::istringstream lines(golden("route_permissions"));
  for (std::string line; std::getline(lines, line);) {
    MatrixRow& row = rows.emplace_back();
    std::istringstream(line) >> row.method >> row.path >> row.permission;
    row.path = std::regex_replace(row.path, std::regex("\\{[^}]*\\}"), "probe") + "?probe=1";
    if (row.method == "*") row = {"POST", "/probe", row.permission};
  }
  return rows;
}

base::Task<std::unique_ptr<base::Stream>> connectSecurely(base::Loop& loop, std::string address,
                                                          uint16_t port,
                                                          const base::TlsContext& tls) {
  std::unique_ptr<base::Stream> stream =
      co_await base::Stream::connectTcp(loop, std::move(address), port, milliseconds(5'000));
  std::string anyName;
  co_await stream->connectTls(tls, std::move(anyName), milliseconds(5'000));
  co_return stream;
}

// One node, and one client with a credential of some kind whose role can be changed.
class MatrixClient {
 public:
  explicit MatrixClient(auth::Credential::Kind kind) {
    using Kind = auth::Credential::Kind;
    base::TlsOptions options;
    options.role = base::TlsOptions::Role::client;
    options.authorities = host_.agent().authorities();
    const cluster::Secret key = cluster::makeKey();
    const int64_t expires = base::unixTime() + 3600;
    auth::User user{.id = "", .name = "anna", .accountOf = kind == Kind::token ? "default" : ""};
    user = hosts_.stage.run(site_.createUser(user));
    subject_ = kind == Kind::unixAccount ? std::string("unix:") + ::getpwuid(::getuid())->pw_name
                                         : "user:anna";
    if (kind == Kind::certificate) {
      const std::string request = cluster::makeRequest(key, host_.agent().self(), "any");
      const auth::Environment& environment = *site_.directory().environment("default");
      options.certificate = site_.signCertificate(user, environment, request, expires).certificate;
      options.key = key.reveal();
    } else if (kind == Kind::session) {
      catalog::ApiExtras response;
      const std::string half = site_.startSession(user, expires, response);
      headers_ = response.headers.substr(4, response.headers.find(';') - 4) +
                 "\r\nDrover-Session: " + half + "\r\n";
    } else if (kind == Kind::token) {
      const auth::IssuedCredential token{"T", user.id, user.epoch, "default", base::sha256("drv_x"),
                                         "",  1,       expires};
      hosts_.stage.run(site_.store.create(auth::credentialKind, token.id, token));
      headers_ = "Authorization: Bearer drv_x\r\n";
    }
    tls_ = base::TlsContext::inMemory(options);
    base::Loop& loop = hosts_.stage.loop;
    base::HttpClient::Connector connect = [this, &loop, kind] {
      if (kind == Kind::unixAccount)
        return base::Stream::connectUnix(loop, host_.peerSocket(), milliseconds(5'000));
      return connectSecurely(loop, host_.address, kind == Kind::certificate ? tcpPort : webPort,
                             *tls_);
    };
    http_.emplace(loop, "droverd", std::move(connect), base::HttpLimits(), 1);
  }

  void become(auth::Role role) {
    if (role == auth::Role::none) return;
    const base::HttpReply bound = host_.ask(
        "POST", "/drover/access/members",
        R"({"Subject":")" + subject_ + R"(","Role":")" + std::string(auth::nameOf(role)) + "\"}");
    cr_assert_eq(bound.status, 201, "%s", bound.body.c_str());
  }

  base::HttpReply ask(const std::string& method, const std::string& target,
                      const std::string& body = "") {
    base::HttpCall call{method, target, headers_, body};
    return hosts_.stage.run(http_->call(std::move(call)));
  }

  size_t probesAtEngine() const { return host_.engine.count("probe"); }

 private:
  Hosts hosts_{1};
  Host& host_ = hosts_.one();
  auth::Site& site_ = host_.droverd->auth.site;
  std::string subject_, headers_;
  std::optional<base::TlsContext> tls_;
  std::optional<base::HttpClient> http_;
};

// A request that its role allows would run its handler. With API version 1.23, it ends at the check
// that follows that of the role.
void checkMatrix(auth::Credential::Kind kind) {
  MatrixClient client(kind);
  const std::vector<MatrixRow> rows = goldenRows();
  cr_assert_gt(rows.size(), 200u);
  for (const auto& [role, permissions] : permissionsOfRoles) {
    if (kind == auth::Credential::Kind::token && role == auth::Role::owner) continue;
    client.become(role);
    for (const MatrixRow& row : rows) {
      if (row.permission == "anonymous") continue;
      const bool isAllowed = permissions.contains(row.permission);
      const base::HttpReply reply =
          client.ask(row.method, (isAllowed ? "/v1.23" : "/v1.41") + row.path);
      const bool isAsExpected =
          row.method == "HEAD" ||
          test::holds(reply.body, isAllowed ? "below 1.24" : "permission denied") ||
          (!isAllowed && test::holds(reply.body, "over a unix socket only"));
      // "docker inspect" tries plugins too, and stops at a 403.
      const bool isHidden = role != auth::Role::none && row.path == "/plugins/probe/json?probe=1";
      cr_assert(isHidden ? reply.status == 404 : reply.status == 403 && isAsExpected,
                "%s %s as %s: %d %s", row.method.c_str(), row.path.c_str(),
                auth::nameOf(role).data(), reply.status, reply.body.c_str());
    }
  }
  cr_expect_eq(client.probesAtEngine(), 0u);
  client.ask("GET", "/v1.41/images/search?term=probe");
  cr_expect_eq(client.probesAtEngine(), 1u, "an allowed request does reach the engine");
  if (kind == auth::Credential::Kind::token) return;
  client.become(auth::Role::admin);
  client.ask("POST", "/v1.23/probe");
  cr_expect_eq(client.probesAtEngine(), 2u, "an admin's unknown route goes to the engine");
}

}  // namespace

Test(route_matrix, every_route_has_a_permission) {
  Hosts hosts(1, false);
  std::set<std::string> lines;
  for (const proxy::Route& route : hosts.one().droverd->handlers.api.routes()) {
    const std::optional<auth::ActionRule> rule = auth::ruleOf(route.action);
    cr_expect(rule.has_value(), "the action %s of %s is missing in access/auth/model/roles.cc",
              route.action.data(), route.pattern.data());
    std::string line(route.method.empty() ? "*" : route.method);
    line.append(" ")
        .append(route.pattern)
        .append(" ")
        .append(auth::nameOf(rule.value_or(auth::ActionRule()).permission));
    lines.insert(line.append(rule && rule->isAudited ? " audited\n" : "\n"));
  }
  std::string all;
  for (const std::string& line : lines) all += line;
  expectGolden("route_permissions", all);
}

Test(route_matrix, the_openapi_document_has_every_route_of_drover_with_its_action) {
  Hosts hosts(1);
  const rapidjson::Document document = base::parseJson(hosts.one().get("/drover/openapi.json"));
  size_t routes = 0, described = 0;
  for (const proxy::Route& route : hosts.one().droverd->handlers.api.routes()) {
    std::string path(route.pattern);
    const bool isOurs = path.starts_with("/drover/") || path.ends_with("/clone");
    if (!isOurs || path.starts_with("/drover/v1/")) continue;
    if (const size_t dots = path.find("...}"); dots != path.npos) path.erase(dots, 3);
    const rapidjson::Value& operation = base::child(base::child(document["paths"], path.c_str()),
                                                    base::lowered(route.method).c_str());
    cr_expect(base::text(operation, "x-action") == route.action,
              "describe %s %s in proxy/api/api_description.cc", route.method.data(), path.c_str());
    routes++;
  }
  for (const auto& each : document["paths"].GetObject()) described += each.value.MemberCount();
  cr_expect_eq(described, routes, "the document has %zu of %zu routes", described, routes);
}

Test(route_matrix, holds_for_certificates) {
  checkMatrix(auth::Credential::Kind::certificate);
}

Test(route_matrix, holds_for_browser_sessions) {
  checkMatrix(auth::Credential::Kind::session);
}

Test(route_matrix, holds_for_tokens) {
  checkMatrix(auth::Credential::Kind::token);
}

Test(route_matrix, holds_for_unix_accounts) {
  checkMatrix(auth::Credential::Kind::unixAccount);
}

Test(route_matrix, an_anonymous_client_reaches_only_the_anonymous_routes) {
  MatrixClient client(auth::Credential::Kind::none);
  for (const MatrixRow& row : goldenRows()) {
    const int status =
        client.ask(row.method, row.path, row.method == "POST" ? "no JSON" : "").status;
    if (row.permission == "anonymous") {
      cr_expect_neq(status, 401, "%s", row.path.c_str());
    } else {
      cr_expect(status == 401 || status == 403, "%s: %d", row.path.c_str(), status);
    }
  }
  cr_expect_eq(client.probesAtEngine(), 0u);
}
