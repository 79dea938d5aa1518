// Hooks that send mail. test_cluster_notifications.py sends their messages to a real server.

#include "workloads/hooks/mail.h"

#include <criterion/criterion.h>

#include <utility>

#include "test/workloads/hooks/requested_target.h"
#include "workloads/hooks/target.h"

namespace {

std::string mailConfigOf(const std::string& url, const std::string& text) {
  const hooks::Hook hook = hooks::parseHook("url=" + url + ",from=a@b,to=c@d,to=e@f").value();
  const hooks::Event event{"test", text, "node", "", "", 946'684'799};
  return mailConfig(hook, event, bodyFor(hook, event));
}

bool hasOption(const std::string& config, const std::string& line) {
  return ("\n" + config).contains("\n" + line + "\n");
}

}  // namespace

Test(mail, encryption_is_required_unless_the_url_says_plain) {
  cr_expect(hasOption(mailConfigOf("smtp://u:p@host:587", ""), "ssl-reqd"));
  cr_expect(hasOption(mailConfigOf("smtps://host/", ""), "ssl-reqd"));
  const std::string plain = mailConfigOf("plain-smtp://host", "");
  cr_expect(hasOption(plain, R"(url = "smtp://host")") && !hasOption(plain, "ssl-reqd"));
}

Test(mail, only_a_test_fails_for_one_rejected_recipient) {
  const hooks::Hook hook = hooks::parseHook("url=smtp://host,from=a@b,to=c@d,to=e@f").value();
  cr_expect(hasOption(mailConfig(hook, {"node-down", "text", "node"}, ""), "mail-rcpt-allowfails"));
  cr_expect(!hasOption(mailConfigOf("smtp://host", ""), "mail-rcpt-allowfails"));
}

Test(mail, the_subject_is_one_header_whatever_the_text_holds) {
  const std::pair<std::string, std::string> rows[] = {
      {"a\r\nBcc: x@y\n\"\\", R"([drover] a  Bcc: x@y \"\\)"},
      {"é", "=?utf-8?b?W2Ryb3Zlcl0gw6k=?="},
      {"=?", "=?utf-8?b?W2Ryb3Zlcl0gPT8=?="},
      {"a\xFF", "[drover] a"},
      {std::string(199, 'a') + "é", "[drover] " + std::string(199, 'a')}};
  for (const auto& [text, subject] : rows) {
    const std::string config = mailConfigOf("smtp://host", text);
    cr_expect(hasOption(config, "header = \"Subject: " + subject + "\""), "%s", config.c_str());
    cr_expect(hasOption(config, R"(header = "Date: Fri, 31 Dec 1999 23:59:59 +0000")"));
  }
}

Test(mail, bad_targets_are_refused_without_a_word_of_their_url) {
  const std::string server = R"("URL":"smtp://u:secret@host",)", sender = R"("From":"a@b",)",
                    to = R"("To":["c@d"])";
  std::string many = R"("To":["c@d")";
  for (int i = 0; i < 16; i++) many += R"(,"c@d")";
  const std::pair<std::string, const char*> rows[] = {
      {server + to, "from must"},
      {server + R"("From":"a@b\r\nBcc: x@y",)" + to, "from must"},
      {server + R"("From":"Ops <a@b>",)" + to, "from must"},
      {server + R"("From":")" + std::string(253, 'a') + "@b\"," + to, "from must"},
      {server + sender + R"("To":"c@d")", "To must"},
      {server + sender + R"("To":["c@d",5])", "To must"},
      {server + sender + R"("To":["c@d,e@f"])", "to must"},
      {server + sender + R"("To":["c@d>\r\nRCPT TO:<x@y"])", "to must"},
      {server + sender + many + "]", "to must"},
      {server + sender + R"("Format":"slack",)" + to, "format mail"},
      {R"("URL":"http://secret","Format":"mail")", "format mail"},
      {R"("URL":"http://secret",)" + to, "from and to"},
      {R"("URL":"smtp://u@example.com:secret@host",)" + sender + to, "the URL of"},
      {R"("URL":"smtp://secret:1/2@host",)" + sender + to, "the URL of"},
      {R"("URL":"plain-smtp://u:secret@host",)" + sender + to, "plain-smtp://"}};
  for (const auto& [members, complaint] : rows) {
    const auto target = requestedTarget(R"({"Name":"a",)" + members + "}");
    cr_expect_eq(target.status().code(), 400, "%s", members.c_str());
    cr_expect(target.why().starts_with(complaint), "%s: %s", members.c_str(), target.why().c_str());
    cr_expect(!target.why().contains("secret"), "%s", members.c_str());
  }
}

Test(mail, a_target_is_stored_whole_and_shown_without_its_credentials) {
  const hooks::Target target =
      requestedTarget(
          R"({"Name":"a","URL":"smtps://u%40x:secret@host:465","From":"a@b","To":["c@d"],"Events":["node-up"]})")
          .value();
  cr_expect(hooks::decodeTarget(encodeTarget(target)) == target);
  cr_expect_eq(base::encodeJson(hooks::shownTarget(target)),
               R"({"Name":"a","URL":"smtps://host","Format":"mail","From":"a@b","To":["c@d"],)"
               R"("Events":["node-up"]})");
  cr_expect(hooks::parseHook(textOf(hookOf(target))).value() == hookOf(target));
}
