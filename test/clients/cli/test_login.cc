// The pure parts of `login`, and the headers and sizes that the commands of access control read.

#include <criterion/criterion.h>

#include "clients/cli/docker_config.h"
#include "clients/cli/login_contexts.h"
#include "clients/cli/login_link.h"

namespace {

const std::string someHash(64, 'a');

}  // namespace

Test(login_link, a_url_is_normalized) {
  for (const auto& [text, url] : {std::pair{"Example.com", "https://example.com"},
                                  {"https://example.com:443/drover/ui/#/x", "https://example.com"},
                                  {"10.0.0.1:8443/", "https://10.0.0.1:8443"},
                                  {"https://[FD00::1]:8443", "https://[fd00::1]:8443"}}) {
    cr_expect_eq(cli::parseLoginLink(text).server.url(), url, "%s", text);
    cr_expect_eq(cli::parseLoginLink(text).invitation, "");
  }
}

Test(login_link, a_link_has_a_token_and_a_hash) {
  const cli::LoginLink link =
      cli::parseLoginLink("https://h:1/drover/ui/invitation#token=T%2D1&ca=" + someHash);
  cr_expect(link.invitation == "T-1" && link.caHash == someHash && link.server.port == 1);
}

Test(login_link, malformed_urls_and_cut_links_are_refused) {
  for (const char* text :
       {"", "http://h", "tcp://h:2376", "https://", "h:", "h:0", "h:65536", "h:+1", "user@h", "a b",
        "[::1", "[h]", "[::1]x", "::1", "h\r\n", "h/drover/ui/invitation",
        "h/drover/ui/invitation#token=T", "h/#token=T&ca=abc"})
    cr_expect_throw(cli::parseLoginLink(text), cli::UsageError, "%s", text);
  cr_expect_throw(cli::parseLoginLink("h/" + std::string(5'000, 'x')), cli::UsageError);
}

Test(login_link, a_fingerprint_may_be_written_as_openssl_prints_it) {
  std::string pairs = "AA";
  for (int i = 1; i < 32; i++) pairs += ":AA";
  cr_expect(cli::parseFingerprint(pairs) == someHash);
  cr_expect(cli::parseFingerprint("SHA256:" + someHash) == someHash);
  cr_expect(!cli::parseFingerprint(someHash + "a") && !cli::parseFingerprint(std::string(64, 'g')));
}

Test(login_contexts, a_description_holds_the_login) {
  const cli::ContextLogin login{"https://h:1", "corp/a in b at https://c", "dev"};
  cr_expect(cli::parseLoginDescription(cli::describeLogin(login)) == login);
  for (const char* text : {"", "my cluster", "drover login: ", "drover login: a at https://h"})
    cr_expect(!cli::parseLoginDescription(text), "%s", text);
}

Test(login_contexts, only_a_login_to_the_same_server_and_environment_is_replaced) {
  const cli::DockerContexts all{{"drover-dev"},
                                {"drover-dev-2", cli::ContextLogin{"https://a", "anna", "dev"}}};
  cr_expect_eq(cli::contextNameFor(all, {"https://a", "ben", "dev"}), "drover-dev-2");
  cr_expect_eq(cli::contextNameFor(all, {"https://b", "anna", "dev"}), "drover-dev-3");
  cr_expect_eq(cli::contextNameFor(all, {"https://a", "anna", "prod"}), "drover-prod");
}

Test(certificate_files, a_response_cannot_choose_a_path_or_further_options) {
  auto read = [](const std::string& environment, const std::string& host) {
    return cli::clientCertificateOf({"", environment, "c", "", host, ""}, "key");
  };
  cr_expect_eq(read("dev", "tcp://[::1]:2376").host, "tcp://[::1]:2376");
  cr_expect_throw(read("..", "tcp://h:1"), std::runtime_error);
  cr_expect_throw(read("dev", "tcp://h:1,skip-tls-verify=true"), std::runtime_error);
  cr_expect_throw(read("dev", "ssh://h"), std::runtime_error);
}

Test(docker_config, custom_headers_are_one_csv_record) {
  cr_expect(cli::parseCustomHeaders(R"(A=1, B = 2=3,"C=x,""y""",D=)") ==
            (cli::Headers{{"A", "1"}, {"B", " 2=3"}, {"C", "x,\"y\""}, {"D", ""}}));
  for (const char* text : {"A", "=1", " =1", "A=1,", "A=\"1\"", "\"A=1", "\"A=1\"B=2"})
    cr_expect_throw(cli::parseCustomHeaders(text), std::runtime_error, "%s", text);
}
