#include "access/allowlist/blanking.h"
#include "access/allowlist/exceptions.h"
#include "access/allowlist/queries.h"
#include "base/api_error.h"
#include "test/access/allowlist/checks.h"

using allowlist::Body;
using test::devRules;

Test(requests, networks_volumes_and_others_refuse_what_reaches_the_host) {
  const std::tuple<Body, std::string, std::string, std::string> cases[] = {
      {Body::network, R"({"Driver":"macvlan"})", "Driver", ""},
      {Body::network, R"({"Driver":"host"})", "Driver", ""},
      {Body::network, R"({"IPAM":{"Driver":"x"}})", "IPAM.Driver", ""},
      {Body::network, R"({"IPAM":{"Config":[{"Subnet":"192.168.1.0/24"}]}})",
       "IPAM.Config[0].Subnet", "subnet=192.168.0.0/16"},
      {Body::network, R"({"IPAM":{"Config":[{"Subnet":"10.192.0.0/9"}]}})", "IPAM.Config[0].Subnet",
       "subnet=10.0.0.0/8"},
      {Body::network, R"({"IPAM":{"Config":[{"Subnet":"fd00:1::/64"}]}})", "IPAM.Config[0].Subnet",
       "subnet=fd00::/8"},
      {Body::network, R"({"Options":{"com.docker.network.bridge.name":"eth0"}})",
       "Options.com.docker.network.bridge.name", ""},
      {Body::network, R"({"Options":{"encrypted":"false"}})", "Options.encrypted", ""},
      {Body::network, R"({"Labels":{"io.drover.network.id":"a"}})", "Labels.io.drover.network.id",
       ""},
      {Body::volume, R"({"driveropts":{"device":"/"}})", "DriverOpts", ""},
      {Body::volume, R"({"Driver":"sshfs:latest"})", "Driver", "volume-driver=sshfs"},
      {Body::exec, R"({"privileged":true})", "privileged", ""},
      {Body::commit, R"({"Labels":{"io.drover.system":"true"}})", "Labels.io.drover.system", ""},
      {Body::data, R"({"Driver":{"Name":"vault"}})", "Driver", ""},
      {Body::none, R"({"Binds":["/:/h"]})", "Binds", ""},
      {Body::none, "signal=KILL", "request body", ""},
  };
  for (const auto& [kind, body, field, exception] : cases) {
    test::expectRefused(allowlist::checkBody(kind, body, devRules()), field, body);
    if (!exception.empty())
      test::expectAllowed(allowlist::checkBody(kind, body, devRules({exception})), body);
  }
}

Test(requests, a_route_without_a_schema_passes_no_body_on) {
  for (const char* body : {"", "{}", "null", " \r\n", R"({"Binds":null})"}) {
    const allowlist::Verdict verdict = allowlist::checkBody(Body::none, body, devRules());
    cr_expect(verdict.isAllowed() && verdict.body.empty(), "%s", body);
  }
}

Test(requests, parameters_that_a_client_repeats_in_the_body_are_dropped) {
  const allowlist::Verdict verdict =
      allowlist::checkUnusedBody("stdin stream", R"({"stream":true,"hijack":true})", devRules());
  cr_expect(verdict.isAllowed() && verdict.body.empty());
  test::expectRefused(allowlist::checkUnusedBody("stream", R"({"Privileged":true})", devRules()),
                      "Privileged", "a start with a HostConfig");
}

Test(requests, queries_are_checked_and_written_anew) {
  const char* listed = "t fromSrc remote networkmode ps_args";
  const std::pair<std::string, std::string> refused[] = {
      {"checkpoint=a", "query.checkpoint"},
      {"%63groupparent=a", "query.cgroupparent"},
      {"fromSrc=-&fromSrc=http://a/", "query.fromSrc"},
      {"remote=http://a/", "query.remote"},
      {"networkmode=host", "query.networkmode"},
      {"ps_args=axe", "query.ps_args"},
      {"ps_args=-o+pid+e", "query.ps_args"},
      {"t=1;remote=a", "query"},
      {"t=%zz", "query"},
  };
  for (const auto& [query, field] : refused)
    test::expectRefused(allowlist::checkQuery(listed, query, devRules()), field, query);
  const allowlist::Verdict verdict = allowlist::checkQuery(
      listed, "%74=a+b&ulimits=null&a=False&b=&Image=web&remote=client-session&networkmode=back",
      devRules());
  cr_expect(verdict.body == "t=a%20b&remote=client-session&networkmode=back", "%s",
            verdict.body.c_str());
  cr_expect(test::referencesOf(verdict) == "network back");
}

Test(requests, exceptions_have_a_fixed_form) {
  for (const char* each :
       {"build", "external", "cloud-metadata", "gpus", "bind=/", "bind=/srv/a:ro", "volume=a_b",
        "network=host", "subnet=fd00::/8", "cap=NET_ADMIN", "device=/dev/fuse", "log-driver=syslog",
        "volume-driver=vieux/sshfs:latest", "runtime=runsc", "secret=db.password", "config=site"})
    cr_expect(allowlist::whyNoException(each).empty(), "%s", each);
  for (const char* each : {"", "privileged", "build=yes", "bind", "bind=srv", "bind=/srv/",
                           "bind=/a/../b", "bind=/a:rw", "subnet=10.0.0.1", "subnet=10.0.0.0/33",
                           "cap=", "volume=a b", "device=/dev/\n"})
    cr_expect(!allowlist::whyNoException(each).empty(), "%s", each);
  cr_expect(allowlist::hasException(devRules({"cap=cap_net_admin"}), "cap=NET_ADMIN"));
}

Test(requests, labels_with_requests_are_blanked_in_any_json) {
  cr_expect(
      allowlist::withBlankedLabels(
          R"([{"io.drover.host-config":"{\"LogConfig\":{\"Config\":{\"a\":\"x\"}}}","b":"c"}])") ==
      R"([{"io.drover.host-config":"{\"LogConfig\":{\"Config\":{\"a\":\"\"}}}","b":"c"}])");
  cr_expect(allowlist::withBlankedLabels(R"({"io.drover.host-config":"{\)") ==
            R"({"io.drover.host-config":"")");
}

Test(requests, blanking_keeps_names_labels_and_commands) {
  const std::pair<std::string, std::string> cases[] = {
      {R"({"Config":{"Env":["A=b=c","B"],"Cmd":["x"],"Labels":{"Data":"d"}},"Size":9007199254740993})",
       R"({"Config":{"Env":["A=","B"],"Cmd":["x"],"Labels":{"Data":"d"}},"Size":9007199254740993})"},
      {R"([{"PreviousSpec":{"ContainerSpec":{"Env":["A=b"]}}},{"Spec":{"Data":"eA=="}}])",
       R"([{"PreviousSpec":{"ContainerSpec":{"Env":["A="]}}},{"Spec":{"Data":""}}])"},
      {R"({"Driver":"local","Options":{"o":"password=x"}})",
       R"({"Driver":"local","Options":{"o":""}})"},
      {R"({"HostConfig":{"LogConfig":{"Type":"splunk","Config":{"Name":"x"}}}})",
       R"({"HostConfig":{"LogConfig":{"Type":"splunk","Config":{"Name":""}}}})"},
      {R"({"Name":"a","NewField":{"Name":"x","Count":1}})",
       R"({"Name":"a","NewField":{"Name":"","Count":1}})"},
      {R"({"Labels":{"io.drover.task.sidekicks":"{\"s\":{\"Image\":\"i\",\"Env\":[\"A=b\"]}}"}})",
       R"({"Labels":{"io.drover.task.sidekicks":"{\"s\":{\"Image\":\"i\",\"Env\":[\"A=\"]}}"}})"},
  };
  for (const auto& [given, shown] : cases)
    cr_expect(allowlist::blanked(given) == shown, "%s", given.c_str());
  cr_expect_throw(allowlist::blanked(R"({"Env":["A=b")"), base::ApiError);
}
